import assert from "node:assert/strict";
import { parseArgv } from "../../../../src/config/values/argv.ts";
import { detachingWarnings } from "../../../../src/supervisor/workload/detaching.ts";

function warnings(command: string, isSet = false): string {
  const options = { afterStop: { key: "after-stop", isSet }, userKey: "user" };
  return detachingWarnings(parseArgv(command), options).join("\n");
}

Deno.test("detachingWarnings() names the cause and the fix", () => {
  const cases = {
    "/usr/sbin/nginx -c my.conf": /background.*daemon off/,
    "env A=1 pg_ctl -D data start": /background.*postgres -D/,
    "systemctl start --wait app": /two hosts; set after-stop.*systemctl stop/,
    "sh -c 'cd /app && exec docker run --rm app'": /docker rm/,
    "sh -c 'mount /data; app'": /umount/,
    "sudo -u www nginx": /another user.*use user\nnginx moves/,
    "sudo -n systemctl start app": /another user.*\n.*systemctl stop/,
    "su - app -c server": /another user/,
  };
  for (const [command, expected] of Object.entries(cases)) {
    assert.match(warnings(command), expected);
  }
});

Deno.test("detachingWarnings() accepts commands that masterd can stop", () => {
  const commands = [
    "nginx -g 'daemon off;'",
    `sh -c "exec nginx -g 'pid a; daemon off;'"`,
    "app --proxy nginx --with sudo",
    "systemd-run --scope app",
    "/opt/app/bin/service start",
  ];
  for (const command of commands) assert.equal(warnings(command), "", command);
  assert.equal(warnings("systemctl start --wait app", true), "");
});
