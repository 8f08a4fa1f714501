import { defaulted, optional, type ParseContext } from "../key.ts";
import { resolvePath } from "../values/path_value.ts";
import { parseBoolean, parseText } from "../values/plain_values.ts";

/** Settings for TLS and SASL between masterd and ZooKeeper. */
export const ZOOKEEPER_SECURITY_KEYS = {
  zookeeperTls: defaulted({
    name: "masterd.zookeeper.tls.enabled",
    default: "false",
    description: "Whether connections to ZooKeeper use TLS. The quorum must name the TLS ports.",
    parse: parseBoolean,
  }),
  zookeeperCaFile: optional({
    name: "masterd.zookeeper.tls.ca-file",
    description: "PEM file with the CAs of the ZooKeeper servers. Default: the CAs of the host.",
    parse: parsePath,
  }),
  zookeeperCertFile: optional({
    name: "masterd.zookeeper.tls.cert-file",
    description: "PEM file with the client certificate for ZooKeeper.",
    parse: parsePath,
  }),
  zookeeperKeyFile: optional({
    name: "masterd.zookeeper.tls.key-file",
    description: "PEM file with the private key of the client certificate for ZooKeeper.",
    isSecretFile: true,
    parse: parsePath,
  }),
  zookeeperVerifyHostname: defaulted({
    name: "masterd.zookeeper.tls.verify-hostname",
    default: "true",
    description:
      "Whether the certificate of a ZooKeeper server must contain its name. If not, anyone with a certificate of the CA can pose as a server.",
    parse: parseBoolean,
  }),
  jaasFile: optional({
    name: "masterd.zookeeper.sasl.jaas-file",
    description:
      "JAAS file with the password or keytab for ZooKeeper. Default: java.security.auth.login.config in env.java.opts.",
    isSecretFile: true,
    parse: parsePath,
  }),
  saslRequired: optional({
    name: "masterd.zookeeper.sasl.required",
    description:
      "Whether masterd refuses to use ZooKeeper after a failed SASL login. Default: true with a jaas-file, or if creator ACLs need the login.",
    parse: parseBoolean,
  }),
  saslDisable: defaulted({
    name: "zookeeper.sasl.disable",
    default: "false",
    description: "Disables the SASL login to ZooKeeper.",
    parse: parseBoolean,
  }),
  saslServiceName: defaulted({
    name: "zookeeper.sasl.service-name",
    default: "zookeeper",
    description:
      "First part of the Kerberos principals of the ZooKeeper servers, or a whole principal that they share.",
    parse: parseText,
  }),
  saslContext: defaulted({
    name: "zookeeper.sasl.login-context-name",
    default: "Client",
    description:
      "Section of the JAAS file, or entry of security.kerberos.login.contexts, for ZooKeeper.",
    parse: parseText,
  }),
} as const;

function parsePath(text: string, context: ParseContext): string {
  return resolvePath(parseText(text), context);
}
