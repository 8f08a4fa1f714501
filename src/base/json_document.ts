/** A JSON object with unchecked fields: another program or version may have written it. */
export type JsonObject = Readonly<Record<string, unknown>>;

export function encodeJson(value: unknown): Uint8Array<ArrayBuffer> {
  return new TextEncoder().encode(JSON.stringify(value));
}

/** Undefined unless it is JSON in UTF-8. The error is dropped: it quotes the input, which may be a secret. */
export function parseJson(input: string | Uint8Array): unknown {
  try {
    const text = typeof input === "string"
      ? input
      : new TextDecoder("utf-8", { fatal: true }).decode(input);
    return JSON.parse(text);
  } catch {
    return undefined;
  }
}

/** The fields of a JSON object, in which invalid UTF-8 is replaced; an empty object for anything else. */
export function parseObject(bytes: Uint8Array): Record<string, unknown> {
  return fields(parseJson(new TextDecoder().decode(bytes)));
}

/** Returns the value if it is an object but not an array, and undefined otherwise. */
export function asObject(value: unknown): JsonObject | undefined {
  const isObject = typeof value === "object" && value !== null && !Array.isArray(value);
  return isObject ? value as JsonObject : undefined;
}

/** The fields of an object; an empty object for any other value. */
export function fields(value: unknown): Record<string, unknown> {
  return typeof value === "object" && value !== null ? value as Record<string, unknown> : {};
}
