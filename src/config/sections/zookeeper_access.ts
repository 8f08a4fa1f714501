import type { AccessSettings, SaslSettings } from "../../zookeeper/access/settings.ts";
import { checkAuthorization } from "../values/authorization.ts";
import type { ZooKeeperConfiguration } from "../configuration.ts";
import type { KerberosConfiguration } from "./kerberos.ts";
import { KEYS } from "../keys.ts";
import type { SettingResolver } from "../setting_resolver.ts";

/** masterd's own keys for TLS and SASL. */
export const TLS_OR_SASL_KEY = /^masterd\.zookeeper\.(?:tls|sasl)\./;

/** Resolves TLS, the identities, and the ACL of new nodes. */
export function resolveAccess(
  resolver: SettingResolver,
  { isZooKeeper, kerberos }: { isZooKeeper: boolean; kerberos: KerberosConfiguration },
): Pick<ZooKeeperConfiguration, "acl" | keyof AccessSettings> {
  const acl = resolver.get(KEYS.acl);
  const authorization = [
    ...resolver.get(KEYS.authorization) ?? [],
    ...resolver.entries(
      KEYS.authorization,
      (scheme, credential) => checkAuthorization({ scheme, credential }),
    ),
  ];
  const tls = resolveTls(resolver);
  // With this ACL, ZooKeeper rejects the first create request of a session that is not authenticated.
  const needsIdentity = acl === "creator" && !resolver.isSet(KEYS.authorization);
  const sasl = resolveSasl(resolver, { kerberos, needsIdentity });
  if (isZooKeeper && needsIdentity && sasl === undefined) {
    if (tls?.certFile === undefined) {
      resolver.addProblem(
        KEYS.acl,
        `"creator" requires an identity; set ${KEYS.authorization.name}, for example digest:user:password, ` +
          "or configure a SASL login",
      );
    } else {
      resolver.warn(
        KEYS.acl,
        '"creator" gives access only to the subject of the client certificate; use the same subject on all hosts',
      );
    }
  }
  return { acl, authorization, ...tls && { tls }, ...sasl && { sasl } };
}

function resolveTls(resolver: SettingResolver): AccessSettings["tls"] {
  const pair = [KEYS.zookeeperCertFile, KEYS.zookeeperKeyFile] as const;
  if (!resolver.get(KEYS.zookeeperTls)) {
    resolver.warnOfUnused([KEYS.zookeeperCaFile, ...pair], `${KEYS.zookeeperTls.name}: true`);
    return undefined;
  }
  const caFile = resolver.get(KEYS.zookeeperCaFile);
  const [certFile, keyFile] = pair.map((key) => resolver.get(key));
  if ((certFile === undefined) !== (keyFile === undefined)) {
    resolver.addConflict(pair, "a client certificate needs cert-file and key-file; set both");
  }
  const verifiesHostName = resolver.get(KEYS.zookeeperVerifyHostname);
  if (!verifiesHostName) {
    resolver.warn(
      KEYS.zookeeperVerifyHostname,
      "lets anyone with a certificate of the CA pose as a ZooKeeper server; add the names of the servers to their certificates",
    );
  }
  return { caFile, certFile, keyFile, verifiesHostName };
}

function resolveSasl(
  resolver: SettingResolver,
  { kerberos, needsIdentity }: { kerberos: KerberosConfiguration; needsIdentity: boolean },
): SaslSettings | undefined {
  const isDisabled = resolver.get(KEYS.saslDisable);
  const serviceName = resolver.get(KEYS.saslServiceName);
  const context = resolver.get(KEYS.saslContext);
  const ownFile = resolver.get(KEYS.jaasFile);
  const isRequired = resolver.get(KEYS.saslRequired);
  const jaasFile = ownFile ?? jaasFileOfFlink(resolver);
  const login = kerberos.contexts.includes(context) ? kerberos.login : undefined;
  if (isDisabled) resolver.warnOfUnused([KEYS.jaasFile], `${KEYS.saslDisable.name}: false`);
  if (isDisabled || (jaasFile ?? login) === undefined) {
    if (isRequired) {
      resolver.addProblem(
        KEYS.saslRequired,
        `needs a login; set ${KEYS.jaasFile.name} or ${KEYS.kerberosContexts.name}: ${context}, ` +
          `and do not set ${KEYS.saslDisable.name}`,
      );
    }
    return undefined;
  }
  return {
    jaasFile,
    context,
    kerberos: login,
    krb5Conf: resolver.settings().find(({ key }) => key === KEYS.krb5Conf.name)?.value,
    serviceName,
    // Flink, too, continues without a login if that fails.
    isRequired: isRequired ?? (ownFile !== undefined || needsIdentity),
  };
}

function jaasFileOfFlink(resolver: SettingResolver): string | undefined {
  const options = resolver.settings()
    .filter(({ key }) => /^env\.java\.opts(?:\.all|\.jobmanager)?$/.test(key))
    .map(({ value }) => value).join(" ");
  return /-Djava\.security\.auth\.login\.config==?["']?(?:file:)?(\/[^\s"']+)/.exec(options)?.[1];
}
