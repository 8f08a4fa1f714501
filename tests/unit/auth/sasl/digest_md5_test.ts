import assert from "node:assert/strict";
import { digestClient, digestServer } from "../../../../src/auth/sasl/digest_md5.ts";

const PASSWORDS = new Map([['b"ob', "пароль"]]);

/** Returns the response of the client. */
async function logIn(user: string, password: string): Promise<Uint8Array> {
  const server = digestServer(PASSWORDS);
  let response: Uint8Array | undefined;
  await digestClient(user, password).logIn(async (token) => {
    const { done, value } = await server.next(response = token);
    return done ? value.lastToken! : value;
  });
  return response!;
}

Deno.test("digestServer() refuses wrong passwords, unknown users, and the response to another challenge", async () => {
  await assert.rejects(logIn('b"ob', "other"), /wrong user or password/);
  await assert.rejects(logIn("eve", ""), /wrong user or password/);
  const server = digestServer(PASSWORDS);
  await server.next();
  await assert.rejects(server.next(await logIn('b"ob', "пароль")), /wrong user or password/);
});

Deno.test("digestClient() refuses a server without SASL, and one that does not know the password", async () => {
  const logInWith = (reply: string) =>
    digestClient("bob", "secret").logIn(() => Promise.resolve(new TextEncoder().encode(reply)));
  await assert.rejects(logInWith(""), /does not offer DIGEST-MD5/);
  await assert.rejects(logInWith('nonce="a",rspauth=0'), /does not know this password/);
});
