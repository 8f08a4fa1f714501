import assert from "node:assert/strict";
import { decodeRecord, encodeRecord } from "../../../../src/supervisor/release/session_record.ts";

const RECORD = {
  quorum: "zk1:2181,[::1]:2182/flink",
  sessions: [{ id: -0x7ffe_0000_0000_0001n, password: new Uint8Array(16).fill(0xfe) }],
  workloads: [
    { id: "ab-1_2", cgroup: "/sys/fs/cgroup/masterd-ab-1_2" },
    { id: "x", cgroup: undefined },
  ],
};

function changed(change: (fields: Record<string, unknown>) => void): Uint8Array {
  const fields = JSON.parse(new TextDecoder().decode(encodeRecord(RECORD)));
  change(fields);
  return bytesOf(`${JSON.stringify(fields)}\n`);
}

function bytesOf(text: string): Uint8Array {
  return new TextEncoder().encode(text);
}

Deno.test("encodeRecord() writes the bytes that other versions of masterd read", () => {
  assert.equal(
    new TextDecoder().decode(encodeRecord(RECORD)),
    '{"format":1,"quorum":"zk1:2181,[::1]:2182/flink","sessionId":"0x8001ffffffffffff",' +
      '"password":"/v7+/v7+/v7+/v7+/v7+/g==",' +
      '"workloads":[{"id":"ab-1_2","cgroup":"/sys/fs/cgroup/masterd-ab-1_2"},{"id":"x"}]}\n',
  );
});

Deno.test("decodeRecord() reads what encodeRecord() wrote, including session IDs above 2^63", () => {
  assert.deepEqual(decodeRecord(encodeRecord(RECORD)), RECORD);
});

Deno.test("a record names a watchdog, but no other file", () => {
  const line = '{"format":1,"quorum":"zk1:2181","workloads":[],"watchdog":"/dev/watchdog1"}\n';
  assert.deepEqual(encodeRecord(decodeRecord(bytesOf(line))!), bytesOf(line));
  assert.equal(decodeRecord(bytesOf(line.replace("watchdog1", "null")))!.watchdog, undefined);
});

Deno.test("encodeRecord() adds the sessions of the command after that of the daemon", () => {
  const sessions = [1n, 2n, 3n].map((id) => ({ id, password: new Uint8Array(16) }));
  const record = { quorum: "zk1:2181", sessions, workloads: [] };
  const password = "AAAAAAAAAAAAAAAAAAAAAA==";
  assert.equal(
    new TextDecoder().decode(encodeRecord(record)),
    `{"format":1,"quorum":"zk1:2181","sessionId":"0x1","password":"${password}","moreSessions":[` +
      `{"sessionId":"0x2","password":"${password}"},{"sessionId":"0x3","password":"${password}"}],` +
      `"workloads":[]}\n`,
  );
  assert.deepEqual(decodeRecord(encodeRecord(record)), record);
});

Deno.test("a record can contain a command without a session, and is never too long", () => {
  const record = { quorum: "zk1:2181", sessions: [], workloads: [{ id: "x", cgroup: undefined }] };
  assert.deepEqual(decodeRecord(encodeRecord(record)), record);
  const sessions = Array.from({ length: 2000 }, (_, index) => ({
    id: -1n - BigInt(index),
    password: new Uint8Array(16),
  }));
  assert.equal(decodeRecord(encodeRecord({ ...record, sessions }))?.sessions.length, 500);
});

Deno.test("decodeRecord() ignores the rest of a longer record that was not truncated yet", () => {
  const text = new TextDecoder().decode(encodeRecord(RECORD));
  assert.deepEqual(decodeRecord(bytesOf(`${text}":[]}\n`)), RECORD);
});

Deno.test("decodeRecord() recognizes an empty file", () => {
  assert.equal(decodeRecord(bytesOf("")), undefined);
  assert.equal(decodeRecord(bytesOf("\n")), undefined);
  assert.equal(decodeRecord(bytesOf("\nformat...")), undefined);
});

Deno.test("decodeRecord() refuses every truncated record", () => {
  const bytes = encodeRecord(RECORD);
  for (let length = 1; length < bytes.length; length++) {
    assert.throws(() => decodeRecord(bytes.subarray(0, length)), SyntaxError);
  }
});

for (
  const [what, bytes, message] of [
    ["bytes that are no text", new Uint8Array([0xff, 0xfe, 0x0a]), /^it is not JSON$/],
    ["another file", bytesOf("root:x:0:0:root:/root:/bin/bash\n"), /^it is not JSON$/],
    ["a document that is no object", bytesOf("7\n"), /^it is not JSON$/],
    ["null", bytesOf("null\n"), /^it is not JSON$/],
    ["a list", bytesOf("[]\n"), /^it is not of format 1$/],
    ["a newer format", changed((fields) => fields.format = 2), /^it is not of format 1$/],
    ["no quorum", changed((fields) => delete fields.quorum), /^it has no quorum$/],
    ["a wrong quorum", changed((fields) => fields.quorum = "a:b:c"), /^its quorum cannot be read$/],
    ["no session", changed((fields) => fields.sessionId = 7), /^it has no session id$/],
    ["a long id", changed((fields) => fields.sessionId = `0x1${"0".repeat(16)}`), /no session id$/],
    ["session 0", changed((fields) => fields.sessionId = "0x0"), /^its session id is 0$/],
    ["a session that is null", changed((fields) => fields.moreSessions = [null]), /no session id$/],
    ["a wrong list", changed((fields) => fields.moreSessions = {}), /^it has no list of sessions$/],
    ["no password", changed((fields) => fields.password = null), /^it has no session password/],
    [
      "a short password",
      changed((fields) => fields.password = "AAAA"),
      /^it has no session password/,
    ],
    ["no workloads", changed((fields) => fields.workloads = {}), /^it has no list of workloads$/],
    [
      "a null workload",
      changed((fields) => fields.workloads = [null]),
      /^it has an invalid workload/,
    ],
    [
      "a pattern",
      changed((fields) => fields.workloads = [{ id: ".*" }]),
      /^it has an invalid workload/,
    ],
    [
      "a foreign cgroup",
      changed((fields) => fields.workloads = [{ id: "a", cgroup: 1 }]),
      /^it has an invalid workload/,
    ],
    ["a huge file", new Uint8Array(64 * 1024 + 1).fill(0x20), /^it is too long$/],
  ] as const
) {
  Deno.test(`decodeRecord() refuses ${what}`, () => {
    assert.throws(
      () => decodeRecord(bytes),
      (error) => error instanceof SyntaxError && message.test(error.message),
    );
  });
}

Deno.test("a record with virtual IP addresses keeps its format", () => {
  const stored =
    '{"format":1,"quorum":"a:1","workloads":[],"virtualIps":"10.0.0.9/24 on eth0,fd00::9/64 on eth1"}\n';
  const record = decodeRecord(bytesOf(stored))!;
  assert.deepEqual(record.virtualIps?.[1], {
    address: "fd00::9",
    prefixLength: 64,
    device: "eth1",
  });
  assert.deepEqual(encodeRecord(record), bytesOf(stored));
  assert.throws(() => decodeRecord(changed((fields) => fields.virtualIps = "all")), SyntaxError);
});

Deno.test("a record can have a link-local address several times", () => {
  const stored = bytesOf(
    '{"format":1,"quorum":"a:1","workloads":[],"virtualIps":"fe80::1/64 on eth0,fe80::1/64 on br0,fe80::1/64 on br0"}\n',
  );
  assert.deepEqual(encodeRecord(decodeRecord(stored)!), stored);
});

Deno.test("a stored record with access settings is read and written unchanged", () => {
  const stored = new TextEncoder().encode(
    '{"format":1,"quorum":"zk:2281","workloads":[],"access":{"tls":{"caFile":"/ca.pem"},' +
      '"sasl":{"jaasFile":"/jaas.conf","context":"Client","serviceName":"zookeeper","isRequired":true}}}\n',
  );
  const record = decodeRecord(stored)!;
  assert.equal(record.access?.tls?.caFile, "/ca.pem");
  assert.equal(record.access?.sasl?.jaasFile, "/jaas.conf");
  assert.deepEqual(encodeRecord(record), stored);
});

Deno.test("a stored record with the place of its daemon is read and written unchanged", () => {
  const stored = '{"format":1,"quorum":"zk1:2181","workloads":[],"place":{"namespaces":' +
    '"net:[4026531840] pid:[4026531836] cgroup:[4026531835]","cgroup":"/sys/fs/cgroup/a.service"}}\n';
  const record = decodeRecord(bytesOf(stored))!;
  assert.equal(record.place?.cgroup, "/sys/fs/cgroup/a.service");
  assert.deepEqual(encodeRecord(record), bytesOf(stored));
});

Deno.test("a stored record of a leader is read and written unchanged", () => {
  const stored = '{"format":1,"quorum":"zk1:2181","workloads":[],"terms":["/1"],"isLeader":true}\n';
  const record = decodeRecord(bytesOf(stored))!;
  assert.equal(record.isLeader, true);
  assert.deepEqual(encodeRecord(record), bytesOf(stored));
});

Deno.test("a stored record with its locked file is read and written unchanged", () => {
  const stored =
    '{"format":1,"quorum":"zk1:2181","workloads":[],"lock":{"bootId":"1a","inode":7}}\n';
  const record = decodeRecord(bytesOf(stored))!;
  assert.deepEqual(record.lock, { bootId: "1a", inode: 7 });
  assert.deepEqual(encodeRecord(record), bytesOf(stored));
});
