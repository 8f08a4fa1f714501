import type { Problem } from "../../config/config_error.ts";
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
    advice: "put a TLS proxy in front of it, and bind it to localhost (rest.bind-address)",
  },
  {
    keys: /^security\.ssl\.(?:internal\.)?enabled$/,
    gap: "connections between masters and workers are not encrypted",
    advice: "use a private network or a VPN between the hosts, and masterd.token-file to " +
      "authenticate calls",
  },
  {
    keys: /^(?:fs\.)?s3a?\.(?:sse\.|server-side-encryption|encryption\.)/,
    gap: "masterd does not ask the S3 server to encrypt the state that it stores",
    advice: "enable default encryption for the bucket",
  },
];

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
