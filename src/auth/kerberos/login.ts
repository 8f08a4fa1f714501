/** Where a client gets its tickets. Plain data, so that it can be passed to other processes. */
export interface KerberosLogin {
  /** If it is not set, the ticket cache of the user is used. */
  readonly keytab?: string;
  /** Default: the first principal of the keytab, or that of the ticket cache. */
  readonly principal?: string;
  /** Default: `KRB5_CONFIG`, or /etc/krb5.conf. */
  readonly krb5Conf?: string;
}

/** A service on a host, such as `HTTP` on `nn1.example`, or its full principal. */
export type KerberosService =
  | { readonly name: string; readonly host: string }
  | { readonly principal: string };
