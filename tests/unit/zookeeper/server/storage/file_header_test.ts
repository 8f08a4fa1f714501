import assert from "node:assert/strict";
import {
  decodeFileHeader,
  encodeFileHeader,
  type FileHeader,
} from "../../../../../src/zookeeper/server/storage/file_header.ts";

const HEADER: FileHeader = {
  kind: "snapshot",
  databaseId: new Uint8Array(16).fill(5),
  zxid: 0x7fff_ffff_ffff_ffffn,
  previousChecksum: 0xffff_fffe,
};

Deno.test("a header can be encoded and decoded", () => {
  const { bytes, seed } = encodeFileHeader(HEADER);
  assert.deepEqual(decodeFileHeader(bytes), { ...HEADER, seed });
});

Deno.test("two headers of the same content have different seeds", () => {
  assert.notEqual(encodeFileHeader(HEADER).seed, encodeFileHeader(HEADER).seed);
});

Deno.test("a header with a wrong checksum is reported", () => {
  const { bytes } = encodeFileHeader(HEADER);
  assert.equal(decodeFileHeader(bytes.subarray(0, 63)), "the header is truncated");
  assert.equal(decodeFileHeader(new Uint8Array(64)), "this is not a file of masterd");
  for (let offset = 8; offset < bytes.length; offset++) {
    const damaged = bytes.slice();
    damaged[offset]! ^= 1;
    assert.equal(decodeFileHeader(damaged), "the checksum of the header is wrong");
  }
});
