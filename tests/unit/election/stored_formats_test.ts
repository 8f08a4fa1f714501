/** These documents are stored, and other masters read them: their bytes must not change. */
import assert from "node:assert/strict";
import { encodeHistory } from "../../../src/election/history.ts";
import { encodeDetails } from "../../../src/election/leader_format.ts";
import { encodeMaintenance } from "../../../src/election/maintenance.ts";
import { encodePause } from "../../../src/election/pause.ts";
import { encodeRecord } from "../../../src/election/program/records.ts";
import { encodeRegistration } from "../../../src/election/registration.ts";
import { encodeReady, encodeRequest } from "../../../src/election/switchover/documents.ts";
import { encodeMoves } from "../../../src/election/move_record.ts";

const DOCUMENTS: Readonly<Record<string, [written: Uint8Array, stored: string]>> = {
  registration: [
    encodeRegistration({
      participant: "a:8081",
      version: "0.1.0",
      process: { pid: 7, startedAt: "now" },
    }),
    '{"participant":"a:8081","version":"0.1.0","pid":7,"startedAt":"now"}',
  ],
  "leader with a service address": [
    encodeDetails({
      leaderSessionId: "i",
      details: {
        host: "a",
        webuiPort: 1,
        rpcPort: 2,
        serviceAddress: "a:7000",
        epoch: 3n,
        version: "v",
      },
    }),
    '{"leaderSessionId":"i","host":"a","webuiPort":1,"rpcPort":2,"serviceAddress":"a:7000","epoch":"3","version":"v"}',
  ],
  "switchover request": [
    encodeRequest({
      id: "i",
      target: { participant: "b:8081", latchName: "n" },
      from: "a:8081",
      timeoutMs: 30_000,
    }),
    '{"format":1,"id":"i","target":{"participant":"b:8081","latchName":"n"},"from":"a:8081",' +
    '"timeoutMs":30000}',
  ],
  "switchover confirmation": [encodeReady("x"), '{"format":1,"id":"x"}'],
  "leader details": [
    encodeDetails({
      leaderSessionId: "u",
      details: { host: "a", webuiPort: 8081, rpcPort: 6123, epoch: 7n, version: "0.1.0" },
    }),
    '{"leaderSessionId":"u","host":"a","webuiPort":8081,"rpcPort":6123,"epoch":"7",' +
    '"version":"0.1.0"}',
  ],
  pause: [
    encodePause({ since: "s", by: "u@h", reason: null, id: "i" }),
    '{"format":1,"since":"s","by":"u@h","reason":null,"id":"i"}',
  ],
  maintenance: [
    encodeMaintenance([{ name: "a", since: "s", by: "u@h", reason: null }]),
    '{"format":1,"hosts":[{"name":"a","since":"s","by":"u@h","reason":null}]}',
  ],
  "registration with the boot of its host": [
    encodeRegistration({
      participant: "a:8081",
      version: "0.1.0",
      process: { pid: 7, startedAt: "now", bootId: "1a" },
    }),
    '{"participant":"a:8081","version":"0.1.0","pid":7,"startedAt":"now","bootId":"1a"}',
  ],
  "registration of a leader that stops": [
    encodeRegistration({
      participant: "a:8081",
      version: "0.7.0",
      leaseMs: 4000,
      isStopping: true,
    }),
    '{"participant":"a:8081","version":"0.7.0","leaseMs":4000,"isStopping":true}',
  ],
  "confirmation with a report of the leader": [
    encodeReady("i", { problem: "p", isCancelled: true }),
    '{"format":1,"id":"i","hold":{"problem":"p","isCancelled":true}}',
  ],
  "request for the program": [
    encodeRecord({ action: "reload", sessions: ["17"], isForced: false }),
    '{"format":1,"action":"reload","sessions":["17"],"isForced":false}',
  ],
  "request without validation": [
    encodeRecord({ action: "restart", sessions: [], isForced: false, skipsValidation: true }),
    '{"format":1,"action":"restart","sessions":[],"isForced":false,"skipsValidation":true}',
  ],
  "request to read the last save": [
    encodeRecord({ action: "read-save", sessions: ["17"], isForced: false }),
    '{"format":1,"action":"read-save","sessions":["17"],"isForced":false}',
  ],
  "reply with output": [
    encodeRecord({
      hasCommand: true,
      validationMs: 30_000,
      replies: [{
        id: "i",
        session: "17",
        outcome: "refused",
        message: "m",
        output: ["o"],
        isLeader: true,
      }],
    }),
    '{"format":1,"hasCommand":true,"validationMs":30000,"replies":[{"id":"i",' +
    '"session":"17","outcome":"refused","message":"m","output":["o"],"isLeader":true}]}',
  ],
  "replies about the program": [
    encodeRecord({
      hasCommand: true,
      replies: [{ id: "i", session: "17", outcome: "done", message: "m", isLeader: true }],
    }),
    '{"format":1,"hasCommand":true,"replies":[{"id":"i","session":"17","outcome":"done",' +
    '"message":"m","isLeader":true}]}',
  ],
  "record of moves": [
    encodeMoves({ attempts: ["a:8081"], moves: 2, tried: ["b:8081"], reason: "r" }),
    '{"format":1,"attempts":["a:8081"],"moves":2,"tried":["b:8081"],"reason":"r"}',
  ],
  history: [
    encodeHistory([{
      epoch: "7",
      host: "a",
      port: 8081,
      publishedAt: "2026-01-01T00:00:00.000Z",
      endedAt: null,
      ending: null,
      gapMs: 12,
      cause: "crashed",
      process: { pid: 1, startedAt: "2", sessionId: "0x3" },
    }]),
    '{"format":1,"leaderships":[{"epoch":"7","host":"a","port":8081,' +
    '"publishedAt":"2026-01-01T00:00:00.000Z","endedAt":null,"ending":null,"gapMs":12,' +
    '"cause":"crashed","process":{"pid":1,"startedAt":"2","sessionId":"0x3"}}]}',
  ],
};

for (const [name, [written, stored]] of Object.entries(DOCUMENTS)) {
  Deno.test(`the ${name} in ZooKeeper keeps its format`, () => {
    assert.equal(new TextDecoder().decode(written), stored);
  });
}
