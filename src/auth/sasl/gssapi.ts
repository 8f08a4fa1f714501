/** Kerberos as a SASL mechanism (RFC 4752), without a security layer, which ZooKeeper does not have. */
import { Acceptor, Initiator } from "../kerberos/context.ts";
import type { KerberosLogin, KerberosService } from "../kerberos/login.ts";
import { type SaslClient, SaslError, type SaslServer } from "./mechanism.ts";

/** The bit for "no security layer", and a maximum message size of 0. */
const NO_LAYER = new Uint8Array([1, 0, 0, 0]);
/** The first byte of each token that establishes a context. */
const CONTEXT_TOKEN = 0x60;

/** Gets a ticket for the service; the login itself needs no KDC. */
export async function gssapiClient(
  login: KerberosLogin,
  service: KerberosService,
  { signal }: { signal: AbortSignal },
): Promise<SaslClient> {
  const context = new Initiator(login, service);
  const request = await context.step(new Uint8Array(), { signal });
  const disposed = new AbortController();
  return {
    async logIn(exchange) {
      const reply = await exchange(request).catch((error) => {
        // The server may have a new key, or only restart: ZooKeeper 3.5 closes the connection in both cases.
        context.renewTickets();
        throw error;
      });
      if (reply[0] !== CONTEXT_TOKEN) throw new SaslError("the server does not accept GSSAPI");
      const offer = await exchange(await context.step(reply, { signal: disposed.signal }));
      requireNoLayer(context.unwrap(offer));
      await exchange(context.wrap(NO_LAYER));
    },
    [Symbol.dispose]() {
      disposed.abort();
      context[Symbol.dispose]();
    },
  };
}

/** Checks one login. The user is the principal of the ticket; a request to act as another one is ignored. */
export async function* gssapiServer(
  login: KerberosLogin & { keytab: string },
  firstToken: Uint8Array,
  { signal }: { signal: AbortSignal },
): SaslServer {
  if (firstToken[0] !== CONTEXT_TOKEN) throw new SaslError("the client does not use GSSAPI");
  using context = new Acceptor(login);
  const reply = await context.step(firstToken, { signal });
  // Java's client does not ask for this proof of the server.
  if (reply.length > 0) yield reply;
  requireNoLayer(context.unwrap(yield context.wrap(NO_LAYER)));
  return { user: context.clientPrincipal };
}

function requireNoLayer([layers = 0]: Uint8Array): void {
  if ((layers & 1) === 0) throw new SaslError("the peer requires a SASL security layer");
}
