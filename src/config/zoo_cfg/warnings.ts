import type { Problem } from "../../base/config_error.ts";
import { SECRET_NAME } from "../secrets.ts";
import {
  commentIn,
  parseJavaProperties,
  type Property,
  withoutComment,
} from "./java_properties.ts";
import { nearest } from "../../base/text/edit_distance.ts";
import { splitList } from "../values/plain_values.ts";
import {
  isZooKey,
  ZOO_BOOLEANS,
  ZOO_INTEGERS,
  ZOO_KEY_OF_MANUAL_NAME,
  ZOO_KEYS,
} from "./known_settings.ts";

/** Settings for which parseZooCfg() reports a comment after the value as an error. */
const PARSED =
  /^(?:server\..*|(?:secureC|c)lientPort(?:Address)?|tickTime|initLimit|syncLimit|dynamicConfigFile|autopurge\.purgeInterval)$/;
const WORDS = "4lw.commands.whitelist";
const SUPER_DIGEST = "DigestAuthenticationProvider.superDigest";
// From the class FourLetterCommands of ZooKeeper 3.4 to 3.10.
const KNOWN_WORDS: ReadonlySet<string> = new Set(
  ("conf cons crst dirs dump envi gtmk hash icfg isro lsnp mntr ruok srst srvr stat stmk wchc " +
    "wchp wchs").split(" "),
);

/**
 * Finds probable mistakes in zoo.cfg, for Apache ZooKeeper and for the embedded server. Takes the text, because it
 * must also work for a file with errors.
 */
export function reviewZooCfg({ file, text }: { file: string; text: string }): Problem[] {
  const properties = parseJavaProperties(text);
  return properties.flatMap((property, index) => {
    const { key, line } = property;
    const messages = [
      misspelling(property),
      repetition(property, properties.slice(0, index)),
      comment(property),
      semicolon(property),
      ...unknownWords(property),
      unusableDigest(property),
    ];
    return messages.filter((message) => message !== undefined)
      .map((message) => ({ file, line, key, message }));
  });
}

/** Suggests a correction for an unknown key; undefined if the key is known or no known key is similar. */
export function suggestedZooKey(
  { key, value }: Pick<Property, "key" | "value">,
): string | undefined {
  if (isZooKey(key)) return undefined;
  const withoutPrefix = key.replace(/^zookeeper\./i, "");
  if (withoutPrefix !== key) return suggestedZooKey({ key: withoutPrefix, value }) ?? withoutPrefix;
  const [, serverId] = /^servers?[\W_]*(\d{1,3})\W*$/i.exec(key) ?? [];
  if (serverId !== undefined) return `server.${serverId}`;
  // A blank ends a key: `server 1=host` sets `server`.
  const [, valueId] = /^(\d{1,3})\s*[=:]/.exec(value) ?? [];
  if (/^server$/i.test(key) && valueId !== undefined) return `server.${valueId}`;
  const [, exported] = /^([\w.]+)=/.exec(value) ?? [];
  if (key === "export" && exported !== undefined) return exported;
  return ZOO_KEY_OF_MANUAL_NAME.get(key) ?? nearest(key, ZOO_KEYS);
}

function misspelling(property: Property): string | undefined {
  const suggestion = suggestedZooKey(property);
  if (suggestion === undefined) return undefined;
  const isOnlyCase = suggestion.toLowerCase() === property.key.toLowerCase();
  const reason = isOnlyCase ? "keys of zoo.cfg are case-sensitive" : "ZooKeeper has no such key";
  return `has no effect, because ${reason}; write ${suggestion}`;
}

function repetition({ key }: Property, before: readonly Property[]): string | undefined {
  const earlier = before.findLast((other) => other.key === key);
  // Two servers with the same ID are reported as an error.
  if (earlier === undefined || key.startsWith("server.")) return undefined;
  return `replaces the value of line ${earlier.line}; remove one of the two lines`;
}

function comment({ key, value }: Property): string | undefined {
  const found = commentIn(value);
  const isError = PARSED.test(key) || ZOO_INTEGERS.has(key) || ZOO_BOOLEANS.has(key);
  if (found === undefined || isError || SECRET_NAME.test(key)) return undefined;
  return `${JSON.stringify(found)} is part of the value, because a comment needs its own line; ` +
    `write ${key}=${withoutComment(value)}`;
}

function semicolon({ key, value }: Property): string | undefined {
  if (!/^data(?:Log)?Dir$/.test(key) || !value.endsWith(";")) return undefined;
  return `";" is part of the value; write ${key}=${value.replace(/;+$/, "")}`;
}

function unknownWords({ key, value }: Property): string[] {
  if (key !== WORDS) return [];
  return splitList(withoutComment(value))
    .filter((word) => word !== "*" && !KNOWN_WORDS.has(word))
    .map((word) =>
      `${JSON.stringify(word)} is not a four-letter word of ZooKeeper; write them with commas ` +
      "between them, for example srvr,ruok, or * for all"
    );
}

// The warning does not contain the value, because it can be a secret.
function unusableDigest({ key, value }: Property): string | undefined {
  if (key !== SUPER_DIGEST || /^[^:]+:[A-Za-z0-9+/]{27,}={0,2}$/.test(value)) return undefined;
  return "is not user:digest, so nobody can authenticate with it; the digest of a password is " +
    "what `printf %s user:password | openssl dgst -sha1 -binary | base64` prints";
}
