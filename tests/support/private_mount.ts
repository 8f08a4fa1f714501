const NAMESPACES = [["--mount"], ["--user", "--map-root-user", "--mount"]];

/** How this user can mount a private file system; undefined if this is not possible. */
const unshare = firstThatWorks();

/** Whether this user can mount file systems; the names of tests that need this say so. */
export const canMount = unshare !== undefined;

/** Command prefix that gives a process a small in-memory file system at a directory. */
export function smallFileSystem(directory: string, size: string): { prefix: string[] } {
  const mount = `mount -t tmpfs -o size=${size},mode=0700 tmpfs "$0" && exec "$@"`;
  return { prefix: [...unshare!, "sh", "-c", mount, directory] };
}

function firstThatWorks(): string[] | undefined {
  const script = "mount -t tmpfs tmpfs /mnt";
  return NAMESPACES.map((flags) => ["unshare", ...flags]).find(([program, ...args]) =>
    new Deno.Command(program!, { args: [...args, "sh", "-c", script], stderr: "null" })
      .outputSync().success
  );
}
