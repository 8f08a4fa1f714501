import type { Problem } from "../../base/config_error.ts";
import type { LoadedConfiguration } from "../../config/read_configuration.ts";

interface Protection {
  readonly keys: RegExp;
  /** What remains unprotected. */
  readonly gap: string;
  readonly advice: string;
}

/** Keys of Flink for protection that masterd does not provide. */
const PROTECTIONS: readonly Protection[] = [
  {
    keys: /^security\.ssl\.rest\.(?:authentication-)?enabled$/,
    gap: "the HTTP port of each master (web page, status, API) is not encrypted",
    advice: pemAdvice("rest"),
  },
  {
    keys: /^security\.ssl\.(?:internal\.)?enabled$/,
    gap: "connections between masters and workers are not encrypted",
    advice: pemAdvice("internal"),
  },
  {
    keys: /^(?:fs\.)?s3a?\.(?:sse\.|server-side-encryption|encryption\.)/,
    gap: "it does not ask the S3 server to encrypt the state in this way",
    advice:
      "set s3.encryption.algorithm for an s3:// storageDir, or enable default encryption for the bucket",
  },
];

/** What daemons and `check-config` say about the settings alone. */
export function settingWarnings(loaded: LoadedConfiguration): Problem[] {
  return [...loaded.warnings, ...checkProtection(loaded)];
}

/** Warns about settings for protection that masterd does not provide. */
export function checkProtection(
  { settings, places }: Pick<LoadedConfiguration, "settings" | "places">,
): Problem[] {
  return settings.filter(({ hasEffect }) => !hasEffect).flatMap(({ key, value }) => {
    if (/^(?:false|none)?$/i.test(value.trim())) return [];
    const protection = PROTECTIONS.find(({ keys }) => keys.test(key));
    if (protection === undefined) return [];
    const message = `has no effect in masterd: ${protection.gap}; ${protection.advice}`;
    return [{ ...places.get(key), key, message }];
  });
}

function pemAdvice(port: string): string {
  return `set masterd.${port}.tls.cert-file, .key-file and .ca-file, because masterd reads PEM ` +
    "files instead of keystores (docs/security.md#flinks-keystores)";
}
