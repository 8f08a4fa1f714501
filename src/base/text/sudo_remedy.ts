import { shortText } from "./printable.ts";

/** What to do if `sudo -n` has refused with this error, which is quoted. `rule` is what sudoers must allow. */
export function sudoRemedy(error = "", rule = "sudo"): string {
  const step = /\btty\b/.test(error)
    ? "turn off requiretty for this user in sudoers"
    : `allow ${rule} without a password`;
  const said = shortText(error.replace(/\s+/g, " ").trim());
  return `log in as root, or ${step}${said && ` (${said})`}`;
}
