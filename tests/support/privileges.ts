import { fileURLToPath } from "node:url";

// Hides the cgroup directories from this process.
const WITHOUT_CGROUP = `
while read -r _ _ _ _ mount rest; do
  case $rest in *' - cgroup2 '*) umount --lazy "$mount" ;; esac
done </proc/self/mountinfo
exec "$@"
`;
const canHide = new Deno.Command("unshare", { args: ["--mount", "true"], stderr: "null" })
  .outputSync().success;

/** Command prefix that hides cgroups from a process, as most users cannot write them. */
export const withoutCgroup: readonly string[] = canHide
  ? ["unshare", "--mount", "sh", "-c", WITHOUT_CGROUP, "sh"]
  : [];

const DROP_RIGHTS = ["setpriv", "--reuid=65534", "--regid=65534", "--clear-groups"];

// The project may be in a directory that other users cannot read, such as /root: a private mount
// replaces that directory with one that contains only the project.
const WITH_PROJECT = `
project=$1 && shift
first=\${project#/} && first=/\${first%%/*}
kept=$(mktemp -d) && mount --bind "$project" "$kept"
mount -t tmpfs -o mode=755 tmpfs "$first"
mkdir -p "$project" && mount --move "$kept" "$project" && rmdir "$kept"
exec "$@"
`;

/** Command prefix that removes all privileges from a process, if this process has any. */
export const asNobody: readonly string[] = dropRights();

function dropRights(): readonly string[] {
  if (Deno.uid() !== 0) return [];
  const project = fileURLToPath(new URL("../..", import.meta.url)).replace(/\/$/, "");
  const [program, ...args] = [...DROP_RIGHTS, "test", "-r", `${project}/main.ts`];
  if (new Deno.Command(program!, { args }).outputSync().success) return DROP_RIGHTS;
  if (!canHide) return [];
  return ["unshare", "--mount", "sh", "-e", "-c", WITH_PROJECT, "sh", project, ...DROP_RIGHTS];
}
