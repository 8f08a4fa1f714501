import { XMLParser } from "fast-xml-parser";

/** An XML element with its direct text. Attributes and namespaces are ignored. */
export class XmlElement {
  readonly name: string;
  readonly text: string;
  readonly children: readonly XmlElement[];

  constructor(name: string, { text, children }: { text: string; children: XmlElement[] }) {
    this.name = name;
    this.text = text;
    this.children = children;
  }

  all(name: string): XmlElement[] {
    return this.children.filter((child) => child.name === name);
  }

  /** Returns the text of the first child with this name. */
  textOf(name: string): string | undefined {
    return this.children.find((child) => child.name === name)?.text;
  }
}

/** The text is not valid XML, or uses unsupported features. */
export class XmlError extends Error {
  override readonly name = "XmlError";
}

const ENTITIES: ReadonlyMap<string, string> = new Map([
  ["amp", "&"],
  ["lt", "<"],
  ["gt", ">"],
  ["quot", '"'],
  ["apos", "'"],
]);

// With `preserveOrder`, one element has the same form as several. Entities are decoded here, because
// the parser would also expand those that the document defines.
const PARSER = new XMLParser({
  preserveOrder: true,
  ignoreAttributes: true,
  ignoreDeclaration: true,
  ignorePiTags: true,
  removeNSPrefix: true,
  parseTagValue: false,
  processEntities: false,
  trimValues: false,
  cdataPropName: "#cdata",
});

/**
 * Parses a document, and returns its root element. Rejects document types, because they can define
 * entities.
 * @throws {XmlError}
 */
export function parseXml(text: string): XmlElement {
  if (/<!DOCTYPE/i.test(text)) throw new XmlError("The document contains a document type");
  const roots = elementsOf(parse(text.trim()));
  const [root] = roots;
  if (root === undefined || roots.length > 1) {
    throw new XmlError("The document does not have exactly one root element");
  }
  return root;
}

function parse(text: string): unknown {
  try {
    return PARSER.parse(text, true);
  } catch (cause) {
    throw new XmlError("The document is not valid XML", { cause });
  }
}

type Node = Record<string, unknown>;

function elementsOf(nodes: unknown): XmlElement[] {
  return asNodes(nodes).flatMap((node) => {
    const name = Object.keys(node).find((key) => !key.startsWith("#") && !key.startsWith(":"));
    if (name === undefined) return [];
    const children = node[name];
    return [new XmlElement(name, { text: textIn(children), children: elementsOf(children) })];
  });
}

function textIn(nodes: unknown): string {
  return asNodes(nodes).map((node) => {
    if (typeof node["#text"] === "string") return decodeEntities(node["#text"]);
    const [content] = asNodes(node["#cdata"]);
    return typeof content?.["#text"] === "string" ? content["#text"] : "";
  }).join("");
}

function asNodes(nodes: unknown): Node[] {
  return Array.isArray(nodes) ? nodes : [];
}

function decodeEntities(text: string): string {
  return text.replace(
    /&(?:#(\d{1,7})|#x([\da-f]{1,6})|(\w{1,8}));/gi,
    (all, decimal, hex, name) => {
      if (name !== undefined) return ENTITIES.get(name) ?? all;
      const code = decimal === undefined ? parseInt(hex, 16) : Number(decimal);
      return code <= 0x10ffff ? String.fromCodePoint(code) : all;
    },
  );
}
