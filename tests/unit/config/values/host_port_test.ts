import assert from "node:assert/strict";
import {
  formatHostPort,
  isIPv6,
  parseHost,
  parseHostPort,
  parseHostPorts,
  parsePort,
  splitHostPort,
} from "../../../../src/config/values/host_port.ts";
import {
  adviceOf,
  problemsOf,
  testAdvice,
  testProblems,
} from "../../../support/config_problems.ts";

const ADDRESSES: [string, string, number][] = [
  ["localhost:2181", "localhost", 2181],
  ["node-1.example.com:1", "node-1.example.com", 1],
  ["node_1:65535", "node_1", 65535],
  ["192.168.0.1:80", "192.168.0.1", 80],
  ["[::1]:2181", "::1", 2181],
  ["[2001:db8::1]:8081", "2001:db8::1", 8081],
  ["[::ffff:10.0.0.1]:8081", "::ffff:10.0.0.1", 8081],
];

for (const [text, host, port] of ADDRESSES) {
  Deno.test(`parseHostPort() reads ${text} and formatHostPort() writes it`, () => {
    assert.deepEqual(parseHostPort(text), { host, port });
    assert.equal(formatHostPort({ host, port }), text);
  });
}

Deno.test("parseHostPort() uses the default port", () => {
  assert.deepEqual(parseHostPort("h", { defaultPort: 2181 }), { host: "h", port: 2181 });
  assert.deepEqual(parseHostPort("[::1]", { defaultPort: 2181 }), { host: "::1", port: 2181 });
  assert.deepEqual(parseHostPort("h:1", { defaultPort: 2181 }), { host: "h", port: 1 });
});

Deno.test("splitHostPort() omits a missing port", () => {
  assert.deepEqual(splitHostPort("h"), { host: "h" });
});

testAdvice("parseHostPort() suggests", (text) => formatHostPort(parseHostPort(text)), [
  ["h", "h:8081"],
  ["h:", "h:8081"],
  ["h 8081", "h:8081"],
  ["h : 8081", "h:8081"],
  ["h/8081", "h:8081"],
  ["h：8081", "h:8081"],
  ["h:1:2", "h:1"],
  ["h.:1", "h:1"],
  [":8081", "localhost:8081"],
  ["http://h:8081/", "h:8081"],
  ["tcp://[::1]:8081/path", "[::1]:8081"],
  ["user@h:8081", "h:8081"],
  ["::1", "[::1]:8081"],
  ["::1:9000", "[::1]:9000"],
  ["::1 9000", "[::1]:9000"],
  ["[::1]", "[::1]:8081"],
  ["[::1]:", "[::1]:8081"],
  ["[::1]9000", "[::1]:9000"],
  ["2001:db8::1", "[2001:db8::1]:8081"],
  ["2001:db8::1:9000", "[2001:db8::1]:9000"],
  ["2001:db8:0:0:0:0:0:1:9000", "[2001:db8:0:0:0:0:0:1]:9000"],
  ["1:2:3:4:5:6:7:9000", "[1:2:3:4:5:6:7:9000]:8081"],
  ["::ffff:10.0.0.1:9000", "[::ffff:10.0.0.1]:9000"],
]);

Deno.test("parseHostPort() adds the default port to its suggestion", () => {
  assert.deepEqual(adviceOf(() => parseHostPort("::1", { defaultPort: 9000 })), ["[::1]:9000"]);
});

Deno.test("parseHostPorts() suggests commas, and a port for each host", () => {
  const parse = (text: string) => parseHostPorts(text, { suggestedPort: 9870 });
  assert.deepEqual(parse("a:1, [::1]:2"), [{ host: "a", port: 1 }, { host: "::1", port: 2 }]);
  for (const text of ["a:1;b", "a:1 b", "a 1|b", "http://a:1/,http://b/", "a:1,,b:9870,"]) {
    assert.deepEqual(adviceOf(() => parse(text)), ["a:1,b:9870"]);
  }
});

testProblems("parseHostPort() refuses", parseHostPort, [
  ["", /"" has no host; write for example localhost:8081/],
  ["h:abc", /"abc" is not a port; write a number from 0 to 65535/],
  ["h:-1", /"-1" is not a port/],
  ["h:65536", /port 65536 is out of range/],
  ["[::1", /is not an address; write host:port, or \[address\]:port for IPv6/],
  ["[fe80::1%eth0]:1", /has no IPv6 address/],
  ["300.1.1.1:1", /"300.1.1.1" is not an IPv4 address/],
  ["1.2.3:1", /is not an IPv4 address/],
  ["010.0.0.1:1", /is not an IPv4 address/],
  ["a..b:1", /is not a host/],
  ["-oProxyCommand=x:1", /is not a host/],
  ["-h:1", /is not a host/],
  ["h;reboot:1", /is not a host/],
  ["$(reboot):1", /is not a host/],
  ["`reboot`:1", /is not a host/],
  ["h&:1", /is not a host/],
  ["h|x:1", /is not a host/],
  ["h\\x:1", /is not a host/],
  ["*:1", /is not a host/],
  ["h'x:1", /is not a host/],
  ["höst:1", /is not a host/],
  [`${"a".repeat(254)}:1`, /has 254 characters; a host name has at most 253/],
]);

Deno.test("parseHost() accepts IPv6 with and without brackets", () => {
  assert.equal(parseHost("[::1]"), "::1");
  assert.equal(parseHost("::"), "::");
  assert.equal(parseHost("0.0.0.0"), "0.0.0.0");
});

testAdvice("parseHost() suggests", parseHost, [
  ["h:1", "h"],
  ["http://h:1/", "h"],
  ["h1,h2", "h1"],
  ["h.example.com.", "h.example.com"],
  ["[::1]:8081", "::1"],
  ["::1:8081", "::1"],
]);

Deno.test("parsePort() refuses 0 if others must know the port", () => {
  assert.equal(parsePort("0"), 0);
  assert.match(problemsOf(() => parsePort("0", { min: 1 })).join(), /from 1 to 65535/);
});

Deno.test("isIPv6() refuses text that a URL parser would accept", () => {
  assert.equal(isIPv6("::1"), true);
  assert.equal(isIPv6("1:2:3:4:5:6:7:8"), true);
  for (const text of ["", "h", "1", "::1]/[", "::g", "1::2::3", "1:2:3:4:5:6:7:8:9"]) {
    assert.equal(isIPv6(text), false, text);
  }
});
