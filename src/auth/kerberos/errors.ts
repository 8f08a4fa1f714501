export type KerberosErrorKind =
  | "missing-library"
  | "not-enabled"
  | "configuration"
  | "no-ticket"
  | "expired-ticket"
  | "unknown-principal"
  | "unknown-service"
  | "unreachable-kdc"
  | "clock-skew"
  | "wrong-keytab"
  | "failed";

const ADVICE: Readonly<Record<KerberosErrorKind, string>> = {
  "missing-library": "install MIT Kerberos: libgssapi-krb5-2 on Debian, krb5-libs on Red Hat",
  "not-enabled": "start it with the same login settings as the masters",
  "configuration":
    "check the realm and its KDC in /etc/krb5.conf, or set security.kerberos.krb5-conf.path",
  "no-ticket": "run kinit as the user of masterd, or set security.kerberos.login.keytab",
  "expired-ticket":
    "run kinit again, or set security.kerberos.login.keytab, so that masterd gets new tickets itself",
  "unknown-principal":
    "check security.kerberos.login.principal, and that the principal is neither locked nor expired",
  "unknown-service": "use the host name that the principal of the server contains",
  "unreachable-kdc": "check that the KDC in krb5.conf is running and reachable",
  "clock-skew": "synchronize the clocks of this host, the server and the KDC",
  "wrong-keytab":
    "check with klist -k that the keytab is readable and has the current key of the principal",
  "failed": "set KRB5_TRACE=/dev/stderr to see the details",
};

/** A failed Kerberos operation. The message consists of the problem and the advice. */
export class KerberosError extends Error {
  override readonly name = "KerberosError";

  constructor(readonly kind: KerberosErrorKind, readonly problem: string, options?: ErrorOptions) {
    super(`${problem}; ${ADVICE[kind]}`, options);
  }
}

/** The first code of MIT's error table. The next 127 are the error codes of RFC 4120. */
const KRB5 = -1765328384;

const KINDS: ReadonlyMap<number, KerberosErrorKind> = new Map([
  [KRB5 + 1, "unknown-principal"], // KRB5KDC_ERR_NAME_EXP
  [KRB5 + 6, "unknown-principal"], // KRB5KDC_ERR_C_PRINCIPAL_UNKNOWN
  [KRB5 + 7, "unknown-service"], // KRB5KDC_ERR_S_PRINCIPAL_UNKNOWN
  [KRB5 + 11, "clock-skew"], // KRB5KDC_ERR_NEVER_VALID
  [KRB5 + 18, "unknown-principal"], // KRB5KDC_ERR_CLIENT_REVOKED
  [KRB5 + 23, "wrong-keytab"], // KRB5KDC_ERR_KEY_EXP
  [KRB5 + 24, "wrong-keytab"], // KRB5KDC_ERR_PREAUTH_FAILED
  [KRB5 + 31, "wrong-keytab"], // KRB5KRB_AP_ERR_BAD_INTEGRITY
  [KRB5 + 32, "expired-ticket"], // KRB5KRB_AP_ERR_TKT_EXPIRED
  [KRB5 + 33, "clock-skew"], // KRB5KRB_AP_ERR_TKT_NYV
  [KRB5 + 35, "wrong-keytab"], // KRB5KRB_AP_ERR_NOT_US
  [KRB5 + 37, "clock-skew"], // KRB5KRB_AP_ERR_SKEW
  [KRB5 + 44, "wrong-keytab"], // KRB5KRB_AP_ERR_BADKEYVER
  [KRB5 + 45, "wrong-keytab"], // KRB5KRB_AP_ERR_NOKEY
  [KRB5 + 136, "configuration"], // KRB5_CONFIG_BADFORMAT
  [KRB5 + 141, "no-ticket"], // KRB5_CC_NOTFOUND
  [KRB5 + 148, "clock-skew"], // KRB5_KDCREP_SKEW
  [KRB5 + 154, "configuration"], // KRB5_REALM_UNKNOWN
  [KRB5 + 156, "unreachable-kdc"], // KRB5_KDC_UNREACH
  [KRB5 + 181, "wrong-keytab"], // KRB5_KT_NOTFOUND
  [KRB5 + 195, "no-ticket"], // KRB5_FCC_NOFILE
  [KRB5 + 220, "unreachable-kdc"], // KRB5_REALM_CANT_RESOLVE
  [KRB5 + 224, "configuration"], // KRB5_CONFIG_NODEFREALM
]);

const GSS_S_NO_CRED = 7 << 16;
const GSS_S_CREDENTIALS_EXPIRED = 11 << 16;

/** Classifies the status codes of a GSSAPI call. */
export function kindOf(major: number, minor: number): KerberosErrorKind {
  if (major === GSS_S_CREDENTIALS_EXPIRED) return "expired-ticket";
  return KINDS.get(minor) ?? (major === GSS_S_NO_CRED ? "no-ticket" : "failed");
}
