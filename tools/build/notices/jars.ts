/** The jars of third_party/zookeeper/pom.xml as components. */
import { execFileSync } from "node:child_process";
import { join } from "node:path";
import type { LicensedComponent } from "./sources.ts";

const ROOT = join(import.meta.dirname!, "../../..");
const APACHE = ["Apache-2.0", "The Apache Software Foundation"] as const;

/** By group ID. Most jars contain no license file, and inherit these facts from a parent POM. */
const PUBLISHERS: Readonly<Record<string, readonly [license: string, author: string]>> = {
  "commons-cli": APACHE,
  "commons-io": APACHE,
  "io.dropwizard.metrics": ["Apache-2.0", "Coda Hale, Yammer and the Dropwizard Team"],
  "io.netty": ["Apache-2.0", "The Netty Project"],
  "org.apache.zookeeper": APACHE,
  "org.slf4j": ["MIT", "QOS.ch"],
  "org.xerial.snappy": ["Apache-2.0", "Taro L. Saito"],
};

export function pinnedJars(): { group: string; purl: string; file: string }[] {
  const pom = Deno.readTextFileSync(join(ROOT, "third_party/zookeeper/pom.xml"));
  const valueOf = (tag: string, text: string): string =>
    new RegExp(`<${tag}>(.*?)</`).exec(text)![1]!
      .replace(/\$\{(\w+)\}/, (_, property) => valueOf(property, pom));
  return pom.match(/<artifactItem>.*?<\/artifactItem>/gs)!.map((item) => {
    const [group, name, version] = ["groupId", "artifactId", "version"].map((tag) =>
      valueOf(tag, item)
    );
    return {
      group: group!,
      purl: `pkg:maven/${group}/${name}@${version}`,
      file: `${name}-${version}.jar`,
    };
  });
}

/** Needs Maven and unzip. */
export function jarComponents(): LicensedComponent[] {
  const run = (program: string, ...args: string[]) =>
    execFileSync(program, args, { encoding: "utf8" });
  const directory = run(join(ROOT, "tools/build/zookeeper_jars.sh")).trim();
  return pinnedJars().map(({ group, purl, file }) => {
    if (!PUBLISHERS[group]) {
      throw new Error(`Add the license of ${group} to ${import.meta.filename}`);
    }
    const [license, author] = PUBLISHERS[group];
    const jar = join(directory, file);
    const names = run("unzip", "-Z1", jar).match(/^META-INF\/(LICENSE|NOTICE).*/gm) ?? [];
    const texts = names.map((name) => run("unzip", "-p", jar, name));
    return { purl, license, runtimes: [], authors: [author], texts };
  });
}
