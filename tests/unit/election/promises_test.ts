import assert from "node:assert/strict";
import type { FailsafeMember } from "../../../src/election/failsafe/member.ts";
import { type SignedRequest, Signer } from "../../../src/election/failsafe/messages.ts";
import { Promises } from "../../../src/election/failsafe/promises.ts";
import { testTimeout } from "../../support/test_timeout.ts";

const MEMBERS = ["a", "b", "c"].map((name) => ({
  participant: `${name}:1`,
  memberId: `${name}/p`,
}));

/** The leader a, whose requests stay unanswered until the test calls their entry in `replies`. */
function openLeader(): { promises: Promises; replies: (() => void)[]; extensions: number[] } {
  const [replies, extensions]: [(() => void)[], number[]] = [[], []];
  const scope = { cluster: "/c", peers: { secrets: () => ["key"] } };
  const send = (to: string, request: SignedRequest): Promise<unknown> => {
    const member = MEMBERS.find(({ participant }) => participant === to)!;
    const answer = new Signer(member, scope).open(request);
    return new Promise((resolve) => replies.push(() => resolve(answer)));
  };
  const own = { ...MEMBERS[0], ...scope, peers: { ...scope.peers, send } };
  const promises = new Promises({
    own: own as unknown as FailsafeMember,
    epoch: 1n,
    promiseMs: 600_000,
    marginMs: 0,
    onPromised: (until) => until > -Infinity && extensions.push(until),
  });
  promises.revise(MEMBERS);
  promises.settle(MEMBERS);
  return { promises, replies, extensions };
}

for (const held of [0, 1]) {
  Deno.test(`reply ${held} to an earlier record does not complete the promises for a later one`, async () => {
    const { promises, replies, extensions } = openLeader();
    const earlier = promises.request(testTimeout());
    // The later record frees the members from what they have promised.
    promises.revise(MEMBERS);
    const later = promises.request(testTimeout());
    assert.equal(replies.length, 4);
    for (const [index, reply] of replies.entries()) if (index !== 2 + held) reply();
    await earlier;
    await new Promise((resolve) => setTimeout(resolve));
    assert.deepEqual(extensions, []);
    replies[2 + held]!();
    await later;
    assert.equal(extensions.length, 1);
  });
}
