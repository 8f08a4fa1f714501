/** The key and the certificate that masterd.http.secure needs, by their names in conf. */
export async function clusterKeyFiles(): Promise<Record<string, string>> {
  const { newCertificate, newKey } = await import("../../../src/hosts/secure/new_key.ts");
  const key = await newKey();
  return { "zookeeper.pem": key, "cluster.crt": await newCertificate(key) };
}

/** The block of docs/security.md that contains this word. */
export function httpsExample(word: string): string {
  const page = Deno.readTextFileSync(new URL("../../../docs/security.md", import.meta.url));
  return [...page.matchAll(/^```\w+\n([^`]*)```/gm)].find(([text]) => text.includes(word))![1]!;
}
