import { unitDirectory } from "../../os/systemd/boot.ts";
import { quoted } from "../../base/text/shell_word.ts";
import { HEADER } from "./unit_file.ts";

const REFUSAL = "[ERROR] That version has no install-units, so it cannot control the units of " +
  "this host. Run masterd stop-cluster, masterd stop-zookeeper-quorum if ZooKeeper has units, " +
  "masterd remove-units and masterd start-cluster; then repeat this command.";

/**
 * A step of a deployment that fails if install-units has written units for the installation, and the version in
 * `directory` is older than that command. Its scripts would start a second daemon next to each unit.
 */
export function requireUnitSupport(directory: string): string {
  const [system, user] = [unitDirectory("system", {}), `~${unitDirectory("user", {})}`];
  return `for unit in {${system},${user}}/masterd*.service; do
  grep -qs ${quoted(`^${HEADER}`)} "$unit" || continue
  owner=$(sed -n 's/%%/%/g; s/^WorkingDirectory=//p' "$unit")
  [[ $owner -ef $home ]] || continue
  ${quoted(directory)}/masterd install-units --help &>/dev/null && break
  echo ${quoted(REFUSAL)} >&2
  exit 1
done`;
}

const STOP_REFUSAL = "[ERROR] The program is stopped, and that version would start it. " +
  "Run masterd program start first.";

/** A step of a deployment that fails if the version in `directory` ignores `masterd program stop`. */
export function requireStopSupport(directory: string): string {
  return `if ! ${quoted(directory)}/masterd program --help &>/dev/null; then
  echo ${quoted(STOP_REFUSAL)} >&2
  exit 1
fi`;
}
