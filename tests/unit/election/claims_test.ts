import assert from "node:assert/strict";
import { claimedHost, decodeClaim, encodeClaim } from "../../../src/election/claims.ts";
import { MemberFile } from "../../../src/election/failsafe/member_store.ts";
import { Signer } from "../../../src/election/failsafe/messages.ts";
import { decodeRecord, encodeRecord } from "../../../src/supervisor/release/session_record.ts";

const bytesOf = (text: string): Uint8Array => new TextEncoder().encode(text);
const textOf = (bytes: Uint8Array): string => new TextDecoder().decode(bytes);

/** As they are stored, without the optional fields. */
const STORED = {
  claim:
    '{"format":1,"participant":"[fd00::1]:8081","memberId":"h/p","bootId":"b","hasWatchdog":true,' +
    '"unreleased":{"reason":"busy","disks":[{"unit":"srv.mount","device":"sdb"}]},"wasOn":true,"settledBy":"off"}',
  session: '{"format":1,"quorum":"zk:2181","workloads":[],"claim":"/flink/c/masterd/claims/1"}\n',
  member:
    '{"format":1,"cluster":"/flink/c","seen":["/flink/c/masterd/claims/1"],"doubt":{"reason":"su","bootId":"b"}}',
};

Deno.test("the stored forms of claims open completely", async () => {
  const claim = decodeClaim(bytesOf(STORED.claim));
  assert.equal(claimedHost(claim), "fd00::1");
  assert.equal(textOf(encodeClaim(claim)), STORED.claim);
  assert.equal(textOf(encodeRecord(decodeRecord(bytesOf(STORED.session))!)), STORED.session);
  await using stack = new AsyncDisposableStack();
  const path = stack.adopt(await Deno.makeTempFile(), (path) => Deno.remove(path));
  await Deno.writeTextFile(path, STORED.member);
  const file = new MemberFile(path, "/flink/c");
  await file.write(file.read());
  assert.equal(await Deno.readTextFile(path), STORED.member);
});

Deno.test("an unreadable claim is not settled", () => {
  for (const text of ["", "[]", "null", "{", '{"participant":1,"settledBy":"yes"}']) {
    const claim = decodeClaim(bytesOf(text));
    assert.deepEqual([claimedHost(claim), claim.settledBy], ["unknown", undefined]);
  }
});

for (const secrets of [[], ["token"]]) {
  Deno.test(`with ${secrets.length} tokens, an answer holds only for its question, text and host`, () => {
    const signerOf = (memberId: string, keys: string[] = secrets): Signer =>
      new Signer(
        { participant: "a:1", memberId },
        { cluster: "/c", peers: { secrets: () => keys } },
      );
    const leader = signerOf("host/crashed");
    const question = leader.question();
    const answer = signerOf("host/restarted").answer(question, "anything");
    assert.ok(leader.isAnswer(answer, question, "anything"));
    assert.ok(!leader.isAnswer(answer, question, "nothing"));
    assert.ok(!leader.isAnswer(answer, leader.question(), "anything"));
    assert.ok(!leader.isAnswer({ signature: question.signatures[0] }, question, "nothing"));
    assert.equal(signerOf("new-host/first").answer(question, "nothing"), "other-host");
    assert.equal(signerOf("host/restarted", ["other"]).answer(question, "nothing"), undefined);
  });
}

Deno.test("the claim of 0.8.0 with a late reset promises earlier releases no reset", () => {
  const text =
    '{"format":1,"participant":"a:8081","memberId":"h/p","hasWatchdog":false,"resetWithinMs":27300}';
  assert.equal(decodeClaim(bytesOf(text)).resetWithinMs, 27_300);
  assert.equal(textOf(encodeClaim(decodeClaim(bytesOf(text)))), text);
});
