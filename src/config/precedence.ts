import { formatPlace, type Problem, ProblemList } from "../base/config_error.ts";
import type { ParseContext } from "./key.ts";
import { lookUpKey } from "./key_lookup.ts";
import { KEYS } from "./keys.ts";
import { fromSecretFiles } from "./secret_sources.ts";
import type { GivenSetting, GivenSettings } from "./setting_resolver.ts";
import {
  type ConfigurationSource,
  CREDENTIALS,
  fromDynamicProperties,
  fromEnvironment,
  fromFallbacks,
  fromNamespaceOption,
  fromYarn,
  type MainFile,
} from "./sources.ts";

/**
 * Merges all sources. Later ones override earlier ones: environment variables of other programs, file,
 * files with secrets, environment variables of masterd and Flink, `-D`, explicit options.
 */
export async function mergeSources(
  { environment, dynamicProperties, zookeeperNamespace }: ConfigurationSource,
  mainFile: MainFile | undefined,
  { problems, warn, context }: {
    context: ParseContext;
    problems: ProblemList;
    warn: (problem: Problem) => void;
  },
): Promise<GivenSettings> {
  const merge = (...sources: (readonly GivenSetting[])[]) =>
    overlay(sources.map((settings) => classifySettings(settings, warn)));
  const lower = merge(fromYarn(environment), mainFile?.settings ?? []);
  const higher = merge(
    fromEnvironment(environment),
    fromDynamicProperties(dynamicProperties, problems),
    fromNamespaceOption(zookeeperNamespace, problems),
  );
  const directory = overlay([lower, higher]).known.get(KEYS.secretsDir.name)?.value.trim();
  // An invalid path is reported when the key is resolved.
  const secretsDir = directory &&
    new ProblemList().attempt({}, () => KEYS.secretsDir.parse(directory, context));
  const credentialsDir = environment.CREDENTIALS_DIRECTORY;
  const secrets = await fromSecretFiles({ secretsDir, credentialsDir }, { problems, warn });
  const merged = withBucketSettings(overlay([lower, merge(secrets), higher]), warn);
  return overlay([classifySettings(fromFallbacks(environment, merged.known), warn), merged]);
}

/** As in Hadoop, `fs.s3a.bucket.NAME.endpoint` overrides `fs.s3a.endpoint` if the storage is in that bucket. */
function withBucketSettings(given: GivenSettings, warn: (problem: Problem) => void): GivenSettings {
  const storageDir = given.known.get(KEYS.storageDir.name)?.value.trim() ?? "";
  const bucket = /^s3[ap]?:\/\/([^/]+)/i.exec(storageDir)?.[1];
  if (bucket === undefined) return given;
  const prefixes = ["s3", "s3a", "fs.s3a"].map((start) => `${start}.bucket.${bucket}.`);
  const withoutEffect = new Map(given.withoutEffect);
  const settings: GivenSetting[] = [];
  for (const [name, setting] of given.withoutEffect) {
    const prefix = prefixes.find((prefix) => name.startsWith(prefix));
    const key = prefix && `fs.s3a.${name.slice(prefix.length)}`;
    if (!key || lookUpKey(key).kind !== "known") continue;
    settings.push({ ...setting, key });
    withoutEffect.delete(name);
  }
  const own = classifySettings(settings, warn);
  const known = new Map(given.known);
  if (own.known.has(KEYS.s3AccessKey.name)) CREDENTIALS.forEach(({ name }) => known.delete(name));
  return overlay([{ ...given, known, withoutEffect }, own]);
}

/**
 * Maps the settings of one source to the current names of their keys. If a key is set several times, the newest name
 * has precedence, then the last line. Warns of deprecated, overridden and unknown keys.
 */
function classifySettings(
  settings: readonly GivenSetting[],
  warn: (problem: Problem) => void,
): GivenSettings {
  const known = new Map<string, GivenSetting & { rank: number }>();
  const withoutEffect = new Map<string, GivenSetting>();
  const unknown: UnknownKey[] = [];
  for (const setting of settings) {
    const meaning = lookUpKey(setting.key);
    if (meaning.kind === "without effect") withoutEffect.set(setting.key, setting);
    if (meaning.kind === "unknown") unknown.push({ ...setting, nearest: meaning.nearest });
    if (meaning.kind !== "known") continue;
    if (meaning.isDeprecated) warn(deprecated(setting, meaning.name));
    const ranked = { ...setting, rank: meaning.rank };
    const earlier = known.get(meaning.name);
    const [effective, ignored] = earlier !== undefined && earlier.rank < ranked.rank
      ? [earlier, ranked]
      : [ranked, earlier];
    if (ignored !== undefined && ignored.value !== effective.value) {
      warn(overridden(ignored, effective));
    }
    known.set(meaning.name, effective);
  }
  for (const warning of unknownKeyWarnings(unknown)) warn(warning);
  const misspelled = new Map(unknown.flatMap((setting) => {
    const meant = setting.nearest === undefined ? undefined : lookUpKey(setting.nearest);
    return meant?.kind === "known" ? [[meant.name, setting] as const] : [];
  }));
  return { known, withoutEffect, misspelled };
}

function overlay(sources: readonly GivenSettings[]): GivenSettings {
  return {
    known: new Map(sources.flatMap(({ known }) => [...known])),
    withoutEffect: new Map(sources.flatMap(({ withoutEffect }) => [...withoutEffect])),
    misspelled: new Map(sources.flatMap(({ misspelled }) => [...misspelled])),
  };
}

function deprecated({ key, place }: GivenSetting, name: string): Problem {
  return { ...place, key, message: `is deprecated; write ${name}` };
}

function overridden(ignored: GivenSetting, effective: GivenSetting): Problem {
  const place = formatPlace(effective.place);
  const message = `is ignored, because ${effective.key} is set at ${place}; remove one of the two`;
  return { ...ignored.place, key: ignored.key, message };
}

/** An unknown key, and the known key that is most similar to it. */
type UnknownKey = GivenSetting & { readonly nearest?: string };

const MAX_REPORTED = 20;

/** Returns a warning for each unknown key. If there are too many, it prefers misspelled keys and counts the others. */
function unknownKeyWarnings(unknown: readonly UnknownKey[]): Problem[] {
  if (unknown.length <= MAX_REPORTED) return unknown.map(warningOf);
  const isMisspelled = ({ nearest }: UnknownKey) => nearest !== undefined;
  const reported = [
    ...unknown.filter(isMisspelled),
    ...unknown.filter((key) => !isMisspelled(key)),
  ].slice(0, MAX_REPORTED);
  const others = unknown.length - reported.length;
  const message = `${others} more unknown keys are ignored`;
  return [...reported.map(warningOf), { file: unknown[0]!.place.file, message }];
}

/** For commands that apply a change. Other warnings would repeat at each call what the operator has accepted. */
export function misspellingWarnings({ misspelled }: GivenSettings): Problem[] {
  return unknownKeyWarnings([...misspelled].map(([nearest, setting]) => ({ ...setting, nearest })));
}

function warningOf({ key, place, nearest }: UnknownKey): Problem {
  const hint = nearest === undefined
    ? "check-config lists the known keys"
    : `did you mean ${nearest}?`;
  return { ...place, key, message: `unknown key, it is ignored; ${hint}` };
}
