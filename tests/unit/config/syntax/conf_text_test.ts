import assert from "node:assert/strict";
import { undecodedAsLatin1 } from "../../../../src/base/text/text_file.ts";
import { decodeConfText } from "../../../../src/config/syntax/conf_text.ts";

const utf8 = (text: string) => new TextEncoder().encode(text);
const latin1 = (text: string) => Uint8Array.from(text, (unit) => unit.charCodeAt(0));
const utf16 = (text: string, isLittleEndian: boolean) => {
  const view = new DataView(new ArrayBuffer(2 * text.length));
  for (let index = 0; index < text.length; index++) {
    view.setUint16(2 * index, text.charCodeAt(index), isLittleEndian);
  }
  return new Uint8Array(view.buffer);
};

const CLEAN = "# é\na: x y\nb: é\n";

const SAVED_OTHERWISE: [string, Uint8Array][] = [
  ["UTF-8 with a byte order mark", utf8(`\ufeff${CLEAN}`)],
  ["UTF-16, little-endian, with its mark", utf16(`\ufeff${CLEAN}`, true)],
  ["UTF-16, big-endian, with its mark", utf16(`\ufeff${CLEAN}`, false)],
  ["UTF-16, little-endian, without a mark", utf16(CLEAN, true)],
  ["UTF-16, big-endian, without a mark", utf16(CLEAN, false)],
  ["CRLF", utf8(CLEAN.replaceAll("\n", "\r\n"))],
  ["CRLF that was converted twice", utf8(CLEAN.replaceAll("\n", "\r\r\n"))],
  ["CR only", utf8(CLEAN.replaceAll("\n", "\r"))],
  ["mixed line ends", utf8("# é\ra: x y\r\nb: é\n")],
  ["no-break spaces around keys and values", utf8("# é\na\u00a0:\u00a0x y\u00a0\nb:\u3000é\n")],
  ["a no-break space of Latin-1", latin1("# \xc3\xa9\na:\xa0x y\nb: \xc3\xa9\n")],
  ["zero-width characters", utf8("\u200e# é\na\u200b: x\ufeff y\nb: \u202aé\u202c\n")],
  ["form feeds", utf8("# é\n\fa: x y\nb:\fé\f\n")],
];

for (const [name, bytes] of SAVED_OTHERWISE) {
  Deno.test(`decodeConfText() reads ${name}`, () => {
    const lines = decodeConfText(bytes).split("\n").map((line) => line.trimEnd());
    assert.deepEqual(lines.map((line) => line.replace(" :", ":")), CLEAN.split("\n"));
  });
}

Deno.test("decodeConfText() keeps a no-break space between two words", () => {
  assert.equal(decodeConfText(utf8("a: 'x\u00a0y'\n")), "a: 'x\u00a0y'\n");
});

Deno.test("decodeConfText() marks bytes that are not UTF-8 and keeps the others", () => {
  const gbk = [0x23, 0xca, 0xfd, 0xbe, 0xdd, 0x0a];
  const text = decodeConfText(Uint8Array.from([...gbk, ...utf8("a: é💀\n")]));
  assert.match(text, /^#[^\n]+\na: é💀\n$/u);
  assert.deepEqual(text.split("\n").map((line) => line.isWellFormed()), [false, true, true]);
});

Deno.test("undecodedAsLatin1() returns the text that Java would read", () => {
  assert.equal(undecodedAsLatin1(decodeConfText(latin1("a=\xe9\xff"))), "a=éÿ");
  assert.equal(undecodedAsLatin1(decodeConfText(utf8("a=é💀"))), "a=é💀");
});
