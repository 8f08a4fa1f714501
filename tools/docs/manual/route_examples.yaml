# An example for each operation of openapi.yaml, for docs/reference/http-api.md. A test compares them with the schemas. They are
# not part of openapi.yaml, because every master keeps that file in memory.

leader:
  status: 200
  response:
    role: leader
    leader: &leader
      address: http://host1:8081
      leaderSessionId: 6f1c0a52-8d3e-4b7a-9c41-2e5d7b90a3f8
      epoch: &epoch "4294967311"
      own: true
      leaseLeftMs: 2400
standby: { status: 200 }
live: { status: 200, response: { live: true } }
ready: { status: 200, response: { ready: true, role: leader, connection: connected } }

page: { status: 200 }
status:
  status: 200
  response:
    node:
      host: host1
      webuiPort: 8081
      rpcPort: 50000
      pid: 812
      version: 0.10.0
      startedAt: "2026-03-02T08:00:00.000Z"
      now: &now "2026-03-02T09:30:00.000Z"
      clockStepMs: 0
    clusterId: /shop
    role: leader
    leader: *leader
    connection: { kind: connected }
    workers: []
    command: { kind: running, pid: 840 }
    state: { kind: healthy, entries: 1, broken: [], brokenCount: 0 }
    fitness: { kind: able }
cluster: { status: 200 }
events:
  status: 200
  response: |
    …
    event: lease
    data: {"leftMs":2400,"lengthMs":2700}
    …
journal:
  status: 200
  response:
    boot: 5d1e9c07
    events:
      - {
          id: 5d1e9c07.3,
          at: "2026-03-02T08:00:01.000Z",
          kind: role,
          message: won leadership,
          epoch: *epoch,
        }
metrics:
  status: 200
  response: |
    …
    # TYPE masterd_ready gauge
    masterd_ready 1
    …
finding:
  target: /findings/paused
  status: 200
  response: |
    paused

    Severity: warning. Tolerated: it does not block operations.
    …
openapi: { status: 200 }

switchover:
  request: { to: "host2:8081" }
  status: 200
  response:
    outcome: done
    message: "switched over from host1:8081 (epoch 4294967311) to host2:8081 (epoch 4294967315): …"
switchoverTicket:
  status: 200
  response: { ticket: 0f8f3c1e-5b0a-4a57-9d55-6f1f2c7b9e10 }
controlProgram:
  target: /api/v1/program/restart
  request: { reason: new certificate }
  status: 200
  response: { outcome: done, message: "host1:8081: the program is running (PID 907)" }

writeEntry:
  target: &entryPath /rpc/v1/leaderships/current/state/offset
  request: "1042"
  status: 201
  response: &entry
    name: offset
    version: "4294967402"
    length: 4
    sha256: 216da54b5931a6d37cca8e29953361fe02c680bbd8b482343f508e32e8e9cc3b
    epoch: *epoch
    writtenAt: *now
readEntry: { target: *entryPath, status: 200, response: "1042" }
deleteEntry: { target: *entryPath, status: 204 }
listEntries:
  target: /rpc/v1/leaderships/current/state
  status: 200
  response: { entries: [*entry], broken: [] }
collectGarbage:
  target: /rpc/v1/leaderships/current/state
  request: { collect: { dryRun: true } }
  status: 200
  response: { removed: [], waiting: [], finishedDeletions: [] }

# Only masterd calls these routes.
failsafeState: null
failsafe: null
holding: null
takeover: null
promoteReplica: null
registerWorker: null
heartbeat: null
unregisterWorker: null
