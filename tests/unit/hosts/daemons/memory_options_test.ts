import assert from "node:assert/strict";
import { memoryOptions } from "../../../../src/hosts/daemons/java_command.ts";

Deno.test("memoryOptions() trims Java's native heap, unless that would hide a misspelled option", () => {
  for (const environment of [{}, { ZK_HEAP: "64", JVMFLAGS: "-Da=b -Xms16m" }]) {
    assert.match(memoryOptions(environment).join(), /IgnoreUnrecognized.*TrimNativeHeap/);
  }
  for (const JVMFLAGS of ["-Da=b -XX:+Typo", "-Xtypo", "@options"]) {
    assert.doesNotMatch(memoryOptions({ JVMFLAGS }).join(), /Ignore|Unlock|Trim/, JVMFLAGS);
  }
});

Deno.test("memoryOptions() leaves the young generation to the operator's size or collector", () => {
  assert.match(memoryOptions({}).join(), /NewRatio/);
  for (const JAVA_TOOL_OPTIONS of ["-Xmn8m", "-XX:NewRatio=2", "-XX:+UseG1GC"]) {
    assert.doesNotMatch(memoryOptions({ JAVA_TOOL_OPTIONS }).join(), /NewRatio/);
  }
});
