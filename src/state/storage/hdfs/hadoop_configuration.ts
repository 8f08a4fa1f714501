import { join } from "node:path";
import { StorageError } from "../errors.ts";
import { type ConfigurationProperty, readConfigurationFile } from "./configuration_file.ts";

/** In Hadoop's order: a later file overrides properties of an earlier one, except final ones. */
const FILES = ["core-site.xml", "hdfs-site.xml"];

// Hadoop has the same limit.
const MAX_REPLACEMENTS = 20;

/** Returns the value of an environment variable. */
type ReadVariable = (name: string) => string | undefined;

/** The merged properties of core-site.xml and hdfs-site.xml. */
export class HadoopConfiguration {
  readonly #readVariable: ReadVariable;
  readonly #properties = new Map<string, ConfigurationProperty>();
  readonly #files: readonly { path: string; exists: boolean }[];

  /**
   * Reads the files in a directory. One of them may be missing.
   * @throws {StorageError} `misconfigured`
   */
  static async read(
    directory: string,
    readVariable: ReadVariable = (name) => Deno.env.get(name),
  ): Promise<HadoopConfiguration> {
    const files = await Promise.all(FILES.map(async (name) => {
      const path = join(directory, name);
      return { path, properties: await readConfigurationFile(path) };
    }));
    if (files.every((file) => file.properties === undefined)) {
      throw new StorageError(
        "misconfigured",
        `Cannot use Hadoop's configuration in ${directory}: there is neither ${
          FILES.join(" nor ")
        }; ` +
          "the directory is that of masterd.storage.hdfs.conf-dir, HADOOP_CONF_DIR or env.hadoop.conf.dir",
      );
    }
    return new HadoopConfiguration(files, readVariable);
  }

  private constructor(
    files: readonly { path: string; properties?: ConfigurationProperty[] }[],
    readVariable: ReadVariable,
  ) {
    this.#readVariable = readVariable;
    this.#files = files.map(({ path, properties }) => ({
      path,
      exists: properties !== undefined,
    }));
    for (const property of files.flatMap((file) => file.properties ?? [])) this.#add(property);
  }

  /** The paths of the files, for messages. */
  get description(): string {
    return this.#files
      .map(({ path, exists }) => exists ? path : `${path} (no such file)`)
      .join(" and ");
  }

  /** Returns a property with `${other.property}` and `${env.NAME:-default}` expanded. */
  get(name: string): string | undefined {
    const value = this.#properties.get(name)?.value;
    return value === undefined ? undefined : this.#expand(value);
  }

  /** Returns the elements of a comma-separated property. */
  list(name: string): string[] {
    return (this.get(name) ?? "").split(",").map((word) => word.trim()).filter((word) => word);
  }

  names(): Iterable<string> {
    return this.#properties.keys();
  }

  /** Returns the file that contains the property. */
  fileOf(name: string): string | undefined {
    return this.#properties.get(name)?.file;
  }

  #add(property: ConfigurationProperty): void {
    if (!this.#properties.get(property.name)?.isFinal) {
      this.#properties.set(property.name, property);
    }
  }

  /** References to undefined properties remain unchanged, as in Hadoop. */
  #expand(value: string): string {
    let expanded = value;
    for (let count = 0; count < MAX_REPLACEMENTS; count++) {
      const next = expanded.replace(
        /\$\{([^${}\s]+)\}/g,
        (reference, name) => this.#variable(name) ?? this.#properties.get(name)?.value ?? reference,
      );
      if (next === expanded) break;
      expanded = next;
    }
    return expanded;
  }

  /** `env.NAME-default` applies to unset variables, `env.NAME:-default` also to empty ones. */
  #variable(reference: string): string | undefined {
    const [, name, colon, otherwise] = /^env\.(\w+)(?:(:?)-(.*))?$/.exec(reference) ?? [];
    if (name === undefined) return undefined;
    const value = this.#readVariable(name);
    return colon === ":" ? value || otherwise : value ?? otherwise;
  }
}
