import assert from "node:assert/strict";
import { closeSession, parseConnectString } from "#zookeeper";
import { RawZooKeeper } from "../../support/raw_zookeeper.ts";
import { TcpProxy } from "../../support/tcp_proxy.ts";
import { testTimeout } from "../../support/test_timeout.ts";
import { apacheTest } from "../../support/zookeeper_kind.ts";
import { ZooKeeperServer } from "../../support/zookeeper_server.ts";

apacheTest("closeSession() tries only once if the servers require SASL", async () => {
  await using server = await ZooKeeperServer.start({
    settings: {
      "authProvider.1": "org.apache.zookeeper.server.auth.SASLAuthenticationProvider",
      sessionRequireClientSASLAuth: "true",
    },
  });
  await using proxy = TcpProxy.start({ target: server.address });
  const { client, session } = await RawZooKeeper.open(server.port);
  using _client = client;
  const { servers } = parseConnectString(proxy.address);
  const credentials = { id: session.sessionId, password: session.password! };
  // Each attempt prolongs the session, because the server resumes it before it rejects the request to close it.
  await assert.rejects(
    closeSession(servers, credentials, { timeoutMs: 2000, signal: testTimeout() }),
    /SessionClosedRequireSaslAuth/,
  );
  assert.equal(proxy.acceptedCount, 1);
});
