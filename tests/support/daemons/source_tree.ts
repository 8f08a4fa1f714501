export { fromFileUrl };

const root = new URL("../../../", import.meta.url);

/** The entry point of masterd: its source, or the bundle created by tools/test/suite.sh. */
export const main = new URL(Deno.env.get("MASTERD_MAIN") ?? "main.ts", root);

/** The permissions of the built program. */
export const permissions: readonly string[] = readPermissions();

function readPermissions(): string[] {
  const script = fromFileUrl(new URL("tools/permissions.sh", root));
  const { code, stdout, stderr } = new Deno.Command(script).outputSync();
  if (code !== 0) throw new Error(`Cannot read the permissions: ${decode(stderr)}`);
  return decode(stdout).trim().split("\n");
}

function fromFileUrl(url: URL): string {
  return decodeURIComponent(url.pathname);
}

function decode(bytes: Uint8Array): string {
  return new TextDecoder().decode(bytes);
}
