/** The C interface of MIT's GSSAPI library (RFC 2744), for 64-bit Linux. */
import { KerberosError, kindOf } from "./errors.ts";

const LIBRARY = "libgssapi_krb5.so.2";

/** An address of our memory, an opaque handle of the library, and a number. */
const [REF, HANDLE, INT] = ["buffer", "u64", "u32"] as const;

// Calls that can wait for a KDC, DNS or a file run on another thread, or they would delay the renewal of the lease.
const SYMBOLS = {
  gss_acquire_cred_from: {
    parameters: [REF, HANDLE, INT, REF, INT, REF, REF, REF, REF],
    result: INT,
    nonblocking: true,
  },
  gss_init_sec_context: {
    parameters: [REF, HANDLE, REF, HANDLE, REF, INT, INT, REF, REF, REF, REF, REF, REF],
    result: INT,
    nonblocking: true,
  },
  gss_accept_sec_context: {
    parameters: [REF, REF, HANDLE, REF, REF, REF, REF, REF, REF, REF, REF],
    result: INT,
    nonblocking: true,
  },
  gss_import_name: { parameters: [REF, REF, REF, REF], result: INT },
  gss_display_name: { parameters: [REF, HANDLE, REF, REF], result: INT },
  gss_display_status: { parameters: [REF, INT, INT, REF, REF, REF], result: INT },
  gss_inquire_context: {
    parameters: [REF, HANDLE, REF, REF, REF, REF, REF, REF, REF],
    result: INT,
  },
  gss_wrap: { parameters: [REF, HANDLE, INT, INT, REF, REF, REF], result: INT },
  gss_unwrap: { parameters: [REF, HANDLE, REF, REF, REF, REF], result: INT },
  gss_release_buffer: { parameters: [REF, REF], result: INT },
  gss_release_name: { parameters: [REF, REF], result: INT },
  gss_release_cred: { parameters: [REF, REF], result: INT },
  gss_delete_sec_context: { parameters: [REF, REF, REF], result: INT },
  krb5_init_context: { parameters: [REF], result: INT },
  krb5_free_context: { parameters: [HANDLE], result: "void" },
  krb5_cc_resolve: { parameters: [HANDLE, REF, REF], result: INT },
  krb5_cc_destroy: { parameters: [HANDLE, HANDLE], result: INT },
} as const;

/** 1.2.840.113554.1.2.2 */
export const KRB5_OID: Uint8Array = Uint8Array.fromHex("2a864886f712010202");
export const PRINCIPAL_NAME_OID: Uint8Array = Uint8Array.fromHex("2a864886f71201020201");
export const HOST_BASED_NAME_OID: Uint8Array = Uint8Array.fromHex("2a864886f71201020104");

const ERROR_BITS = 0xffff0000;
const [GSS_C_GSS_CODE, GSS_C_MECH_CODE] = [1, 2];
const GSS_S_FAILURE = 13 << 16;

type Library = Deno.DynamicLibrary<typeof SYMBOLS>;

/** A C structure whose fields all take 8 bytes. */
export type Struct = BigUint64Array<ArrayBuffer>;

let library: Library | undefined;

/** Loads the library at its first use. It stays loaded, because it holds the tickets. */
export function gssapi(): Library["symbols"] {
  try {
    library ??= Deno.dlopen(LIBRARY, SYMBOLS);
    return library.symbols;
  } catch (cause) {
    if (cause instanceof Deno.errors.NotCapable) {
      throw new KerberosError("not-enabled", "This process was started without Kerberos", {
        cause,
      });
    }
    throw new KerberosError("missing-library", `Cannot load ${LIBRARY}`, { cause });
  }
}

/** Makes the library read this file before others. GSSAPI has no parameter for it. */
export function useKrb5Conf(path: string | undefined): void {
  const paths = Deno.env.get("KRB5_CONFIG")?.split(":") ?? [];
  if (path === undefined || paths.includes(path)) return;
  Deno.env.set("KRB5_CONFIG", [path, ...paths].join(":"));
}

/** Allocates outside of V8's heap, where the garbage collector does not move it. */
export function struct(...fields: readonly bigint[]): Struct {
  const memory = new BigUint64Array(new ArrayBuffer(8 * fields.length));
  memory.set(fields);
  return memory;
}

/** The arguments and results of some calls. Keeps their memory alive until it is disposed. */
export class CallScope implements Disposable {
  /** The minor status, which is the first argument of each call. */
  readonly status: Int32Array<ArrayBuffer> = new Int32Array(new ArrayBuffer(4));
  readonly #memory: ArrayBufferView[] = [];
  readonly #releases: Array<() => void> = [];

  /** A number and an address: the layout of buffers, OIDs and sets. */
  counted(count: number, items: ArrayBufferView<ArrayBuffer>): Struct {
    return this.#keep(struct(BigInt(count), this.#address(items)));
  }

  /** A `gss_buffer_t` or `gss_OID`. */
  bytes(bytes: Uint8Array): Struct {
    return this.counted(bytes.length, terminated(bytes));
  }

  /** A `gss_key_value_set_desc`. */
  keyValues(entries: Readonly<Record<string, string>>): Struct {
    const addresses = Object.entries(entries).flat().map((text) => this.#address(cString(text)));
    return this.counted(addresses.length / 2, struct(...addresses));
  }

  /** Space for a result that the library allocates. */
  result(type: "buffer" | "name" | "cred"): Struct {
    const result = struct(0n, 0n);
    const release = gssapi()[`gss_release_${type}`];
    this.#releases.push(() => release(this.status, result));
    return result;
  }

  importName(text: string, type: Uint8Array): bigint {
    const name = this.result("name");
    const input = this.bytes(new TextEncoder().encode(text));
    const major = gssapi().gss_import_name(this.status, input, this.bytes(type), name);
    this.check(major, `read the Kerberos name ${JSON.stringify(text)}`);
    return name[0]!;
  }

  /** Throws a KerberosError if the last call failed. */
  check(major: number, act: string): void {
    if ((major & ERROR_BITS) === 0) return;
    const minor = this.status[0]!;
    const kind = kindOf(major, minor);
    const reason = major === GSS_S_FAILURE || minor < 0
      ? this.#describe(minor >>> 0, GSS_C_MECH_CODE)
      : this.#describe(major, GSS_C_GSS_CODE);
    throw new KerberosError(kind, `Cannot ${act}: ${reason}`);
  }

  [Symbol.dispose](): void {
    for (const release of this.#releases.splice(0)) release();
    this.#memory.length = 0;
  }

  #describe(code: number, type: number): string {
    const text = this.result("buffer");
    gssapi().gss_display_status(this.status, code, type, null, struct(0n), text);
    return new TextDecoder().decode(contentOf(text)) || `error ${code}`;
  }

  #address(memory: ArrayBufferView<ArrayBuffer>): bigint {
    return Deno.UnsafePointer.value(Deno.UnsafePointer.of(this.#keep(memory)));
  }

  #keep<T extends ArrayBufferView>(memory: T): T {
    this.#memory.push(memory);
    return memory;
  }
}

/** Copies the content of a buffer that the library has filled. */
export function contentOf([length = 0n, address = 0n]: Struct): Uint8Array {
  const content = new Uint8Array(Number(length));
  const pointer = Deno.UnsafePointer.create(address);
  if (pointer !== null && length > 0n) Deno.UnsafePointerView.copyInto(pointer, content);
  return content;
}

export function destroyTicketCache(name: string): void {
  const [context, cache] = [struct(0n), struct(0n)];
  if (gssapi().krb5_init_context(context) !== 0) return;
  if (gssapi().krb5_cc_resolve(context[0]!, cString(name), cache) === 0) {
    gssapi().krb5_cc_destroy(context[0]!, cache[0]!);
  }
  gssapi().krb5_free_context(context[0]!);
}

function cString(text: string): Uint8Array<ArrayBuffer> {
  return terminated(new TextEncoder().encode(text));
}

function terminated(bytes: Uint8Array): Uint8Array<ArrayBuffer> {
  const copy = new Uint8Array(new ArrayBuffer(bytes.length + 1));
  copy.set(bytes);
  return copy;
}
