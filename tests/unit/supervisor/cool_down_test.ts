import assert from "node:assert/strict";
import { CoolDown } from "../../../src/supervisor/cool_down.ts";

Deno.test("CoolDown doubles each time the command gives up in a row, up to ten times (T28)", () => {
  const coolDown = new CoolDown(60);
  assert.deepEqual(Array.from({ length: 6 }, () => coolDown.giveUp()), [
    60,
    120,
    240,
    480,
    600,
    600,
  ]);
});

Deno.test("CoolDown starts again after the command was stable", () => {
  const coolDown = new CoolDown(60);
  coolDown.giveUp();
  coolDown.giveUp();
  coolDown.reset();
  assert.equal(coolDown.giveUp(), 60);
});

Deno.test("CoolDown stays finite however often the command gives up", () => {
  const coolDown = new CoolDown(60);
  for (let giveUps = 0; giveUps < 2000; giveUps++) coolDown.giveUp();
  assert.equal(coolDown.giveUp(), 600);
});
