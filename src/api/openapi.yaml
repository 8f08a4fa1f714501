openapi: 3.1.0
info:
  title: masterd
  version: 0.10.0
  summary: The HTTP API of a master
  description: |
    A master listens on two ports. The web UI port (`conf/masters`, 8081 by default) provides the status for operators, load balancers,
    supervisors and Prometheus; requests that change something require a token. The RPC port (`high-availability.jobmanager.port`,
    `rpcPort` in the status) is for workers, and for commands and operators that use the state.

    `HEAD` is supported wherever `GET` is. Other methods get 405 with `Allow`, and unknown paths get 404. An error is a JSON object with
    `error`. Epochs and versions are strings of decimal digits, because they do not fit into JSON numbers. New versions may add fields;
    clients must ignore fields that they do not know.

    `security` names the role that a token needs; `operate` includes `read`. A missing or invalid token gets 401, another role 403.

    With `masterd.http.secure`, the RPC port answers only HTTPS, and the web UI port both HTTP and HTTPS. A token that comes over HTTP
    from another machine then gets 403 on all routes that have `security`.

    A text may quote what a check, hook or other program has printed, between U+27E6 and U+27E7. Without a token for the role `read`,
    each response has a reference such as `[hidden 5f0c21ab]` instead.

    Requests of Flink's client (`/v1/…`) get 404 with an error in Flink's format, `{"errors": ["…"]}`.

    Every response of the web UI port contains the role of its master in the header `Masterd-Role`. It is `leader` only if the master led
    before and after creating the response, so a proxy can forward only such responses.
servers:
  - url: "{scheme}://{host}:{webuiPort}"
    description: The web UI port of a master
    variables:
      scheme: { default: http, enum: [http, https] }
      host: { default: localhost }
      webuiPort: { default: "8081" }
tags:
  - name: role
    description: The role as a status code, for clients that do not read the body
  - name: status
    description: Reading requires a token if `masterd.anonymous-read` is false
  - name: workers
    description: On the RPC port; a token is required if `masterd.token-file` is set
  - name: state
    description: On the RPC port; the token of the leader's command, or one of `masterd.token-file`, is required
paths:
  /:
    get:
      tags: [status]
      operationId: page
      summary: The web page; the files below /dashboard/ that it loads are not part of this API
      responses:
        "200": { $ref: "#/components/responses/Page" }
        "503": { $ref: "#/components/responses/Page" }
  /api/v1/status:
    get:
      tags: [status]
      operationId: status
      summary: The status of this master
      parameters:
        - name: configuration
          in: query
          description: With any value, adds the field `configuration`, for which the master reads its disk
          schema: { type: string }
      security: [{}, { token: [read] }, { tokenHeader: [read] }]
      responses:
        "200":
          description: The master is running
          content:
            application/json: { schema: { $ref: "#/components/schemas/Status" } }
        "401": { $ref: "#/components/responses/Error" }
        "403": { $ref: "#/components/responses/Error" }
        "503":
          description: The master is stopping
          content:
            application/json: { schema: { $ref: "#/components/schemas/Status" } }
  /api/v1/cluster:
    get:
      tags: [status]
      operationId: cluster
      summary: The status of the whole cluster; the same from every master
      parameters:
        - name: zookeeper
          in: query
          description: With any value, adds the field `zookeeper`
          schema: { type: string }
      security: [{}, { token: [read] }, { tokenHeader: [read] }]
      responses:
        "200":
          description: What this master knows about the cluster
          content:
            application/json: { schema: { $ref: "#/components/schemas/Cluster" } }
        "401": { $ref: "#/components/responses/Error" }
        "403": { $ref: "#/components/responses/Error" }
  /api/v1/events:
    get:
      tags: [status]
      operationId: events
      summary: Changes of the cluster as server-sent events
      description: |
        The event `cluster` has the response of `/api/v1/cluster`. It is sent at the start and after each change, at most four times a second;
        a change of leader is sent immediately. The event `lease` has the leader's lease, about once a second. The event `journal` has one
        entry of `/api/v1/journal`. A client that reconnects with `Last-Event-ID` gets the entries that it has missed (at most the last 1000;
        all stored ones if this master was restarted). A comment every 15 s keeps the connection alive. Streams of clients that do not read are closed.
      parameters:
        - name: Last-Event-ID
          in: header
          description: The ID of the last event that was received
          schema: { type: string }
      security: [{}, { token: [read] }, { tokenHeader: [read] }]
      responses:
        "200":
          description: A stream of events that does not end
          content:
            text/event-stream: { schema: { type: string } }
        "401": { $ref: "#/components/responses/Error" }
        "403": { $ref: "#/components/responses/Error" }
        "503": { $ref: "#/components/responses/Error" }
  /api/v1/journal:
    get:
      tags: [status]
      operationId: journal
      summary: The latest events that this master observed
      security: [{}, { token: [read] }, { tokenHeader: [read] }]
      responses:
        "200":
          description: All stored events, oldest first
          content:
            application/json: { schema: { $ref: "#/components/schemas/Journal" } }
        "401": { $ref: "#/components/responses/Error" }
        "403": { $ref: "#/components/responses/Error" }
  /api/v1/switchover:
    post:
      tags: [status]
      operationId: switchover
      summary: Transfers leadership to another master
      description: |
        Takes as long as the leader's command needs to stop and the next one needs to
        start, and at most 30 s until the target leads. Each master runs only one switchover at a time.
      security: [{ token: [operate] }, { tokenHeader: [operate] }]
      requestBody:
        required: false
        content:
          application/json:
            schema:
              type: object
              additionalProperties: false
              properties:
                to: {
                  type: string,
                  description: "`host:port` of a standby; by default, the next in the queue",
                }
                force: {
                  type: boolean,
                  description: "Accepts the loss of unsaved files and an outage if after-stop fails, like `masterd switchover --force`",
                }
                validate: { type: boolean, description: "`false` is like `--no-validate`" }
                epoch: {
                  type: string,
                  description: "The epoch of the leadership to end. If another one has begun, the request is refused, unless `to` leads",
                }
                ticket: {
                  type: string,
                  description: "From `/api/v1/switchover/ticket` of the same master. If it is used or has expired, the request is refused",
                }
      responses:
        "200": { $ref: "#/components/responses/Switchover" }
        "400": { $ref: "#/components/responses/Error" }
        "401": { $ref: "#/components/responses/Error" }
        "403": { $ref: "#/components/responses/Error" }
        "409": { $ref: "#/components/responses/Switchover" }
        "413": { $ref: "#/components/responses/Error" }
        "503": { $ref: "#/components/responses/Switchover" }
  /api/v1/switchover/ticket:
    post:
      tags: [status]
      operationId: switchoverTicket
      summary: Issues a ticket, which keeps a delayed or repeated request from starting a switchover
      description: A ticket is valid for one request to this master within 15 s.
      security: [{ token: [operate] }, { tokenHeader: [operate] }]
      responses:
        "200":
          description: The ticket
          content:
            application/json:
              schema:
                type: object
                required: [ticket]
                additionalProperties: false
                properties:
                  ticket: { type: string }
        "401": { $ref: "#/components/responses/Error" }
        "403": { $ref: "#/components/responses/Error" }
  /api/v1/program/{action}:
    parameters:
      - { name: action, in: path, required: true, schema: { enum: [reload, restart, stop, start] } }
    post:
      tags: [status]
      operationId: controlProgram
      summary: Reloads, restarts, stops or starts the leader's program
      description: |
        Like `masterd program`, on any master. Takes as long as the program needs to stop and to start.
      security: [{ token: [operate] }, { tokenHeader: [operate] }]
      requestBody:
        required: false
        content:
          application/json:
            schema:
              type: object
              additionalProperties: false
              properties:
                reason: { type: string, description: For the audit log }
                unit: { type: string, description: Like `masterd program stop --unit` }
                force: { type: boolean, description: Like `masterd program --force` }
                validate: { type: boolean, description: "`false` is like `--no-validate`" }
      responses:
        "200": { $ref: "#/components/responses/ProgramResult" }
        "400": { $ref: "#/components/responses/Error" }
        "401": { $ref: "#/components/responses/Error" }
        "403": { $ref: "#/components/responses/Error" }
        "404": { $ref: "#/components/responses/Error" }
        "409": { $ref: "#/components/responses/ProgramResult" }
        "413": { $ref: "#/components/responses/Error" }
        "502": { $ref: "#/components/responses/ProgramResult" }
        "503": { $ref: "#/components/responses/ProgramResult" }
  /api/v1/failsafe:
    get:
      tags: [status]
      operationId: failsafeState
      summary: Tells another master whether this one leads, and in which election
      description: Unlike the role, this includes the start and the stop of the command.
      security: [{}, { token: [read] }, { tokenHeader: [read] }]
      parameters:
        - name: files
          in: query
          description: Adds size, time and a keyed digest of the paths that have no save yet
          schema: { type: string }
      responses:
        "200":
          description: The answer
          content:
            application/json:
              schema:
                type: object
                required: [cluster, isLeading]
                additionalProperties: false
                properties:
                  cluster: { type: string, description: The path of the cluster in ZooKeeper }
                  isLeading: { type: boolean }
                  standing:
                    type: object
                    description: What it remembers of its election and the state; only for masterd itself
        "401": { $ref: "#/components/responses/Error" }
        "403": { $ref: "#/components/responses/Error" }
        "503": { $ref: "#/components/responses/Error" }
    post:
      tags: [status]
      operationId: failsafe
      summary: Asks a master for a promise not to take over
      description: Only for the leader in failsafe mode. Request and answer are signed with HMAC-SHA256.
      requestBody:
        required: true
        content:
          application/json:
            schema:
              type: object
              required: [payload, signatures]
              properties:
                payload: { type: string }
                signatures: { type: array, items: { type: string } }
      responses:
        "200":
          description: The master has promised
          content:
            application/json:
              schema:
                type: object
                required: [signature]
                additionalProperties: false
                properties:
                  signature: { type: string }
        "400": { $ref: "#/components/responses/Error" }
        "403": { $ref: "#/components/responses/Error" }
        "409": { $ref: "#/components/responses/Error" }
        "413": { $ref: "#/components/responses/Error" }
        "503": { $ref: "#/components/responses/Error" }
  /api/v1/holding:
    post:
      tags: [status]
      operationId: holding
      summary: Asks a former leader what it still holds
      description: Only for settling its claim. Request and answer are signed with HMAC-SHA256.
      requestBody:
        required: true
        content:
          application/json:
            schema:
              type: object
              required: [payload, signatures]
              properties:
                payload: { type: string }
                signatures: { type: array, items: { type: string } }
      responses:
        "200":
          description: The answer
          content:
            application/json:
              schema:
                type: object
                required: [holding, signature]
                additionalProperties: false
                properties:
                  holding: { enum: [nothing, no-disk, anything] }
                  signature: { type: string }
        "400": { $ref: "#/components/responses/Error" }
        "403": { $ref: "#/components/responses/Error" }
        "409": { $ref: "#/components/responses/Error" }
        "413": { $ref: "#/components/responses/Error" }
        "503": { $ref: "#/components/responses/Error" }
  /api/v1/takeover:
    post:
      tags: [status]
      operationId: takeover
      summary: Lets this master lead without ZooKeeper
      description: Only for `masterd takeover --force`, which proves with a file that it runs on this host.
      requestBody:
        required: true
        content:
          application/json:
            schema:
              type: object
              required: [secret, by]
              properties:
                secret: { type: string }
                by: { type: string, description: The user for the audit log }
      responses:
        "200":
          description: The master starts the service
          content:
            application/json:
              schema: { type: object, additionalProperties: false }
        "400": { $ref: "#/components/responses/Error" }
        "403": { $ref: "#/components/responses/Error" }
        "409": { $ref: "#/components/responses/Error" }
        "413": { $ref: "#/components/responses/Error" }
  /api/v1/promote-replica:
    post:
      tags: [status]
      operationId: promoteReplica
      summary: Lets this master lead with a DRBD replica that may be stale
      description: Only for `masterd promote-replica --force`, which proves with a file that it runs on this host.
      requestBody:
        required: true
        content:
          application/json:
            schema:
              type: object
              required: [secret, by]
              properties:
                secret: { type: string }
                by: { type: string, description: The user for the audit log }
      responses:
        "200":
          description: The master joins the election
          content:
            application/json:
              schema: { type: object, additionalProperties: false }
        "400": { $ref: "#/components/responses/Error" }
        "403": { $ref: "#/components/responses/Error" }
        "409": { $ref: "#/components/responses/Error" }
        "413": { $ref: "#/components/responses/Error" }
  /leader:
    get:
      tags: [role]
      operationId: leader
      summary: Whether this master is the leader
      responses:
        "200": { $ref: "#/components/responses/Role" }
        "503": { $ref: "#/components/responses/Role" }
  /standby:
    get:
      tags: [role]
      operationId: standby
      summary: Whether this master is a ready standby, which is connected and has no defect
      responses:
        "200": { $ref: "#/components/responses/Role" }
        "503": { $ref: "#/components/responses/Role" }
  /live:
    get:
      tags: [role]
      operationId: live
      summary: Whether the process responds
      responses:
        "200":
          description: It responds
          content:
            application/json:
              schema:
                type: object
                required: [live]
                additionalProperties: false
                properties:
                  live: { const: true }
  /ready:
    get:
      tags: [role]
      operationId: ready
      summary: Whether this master is the leader or a ready standby
      responses:
        "200": { $ref: "#/components/responses/Readiness" }
        "503": { $ref: "#/components/responses/Readiness" }
  /metrics:
    get:
      tags: [status]
      operationId: metrics
      summary: Metrics for Prometheus
      security: [{}, { token: [read] }, { tokenHeader: [read] }]
      responses:
        "200":
          description: Prometheus's text format
          content:
            text/plain: { schema: { type: string } }
        "401": { $ref: "#/components/responses/Error" }
        "403": { $ref: "#/components/responses/Error" }
  /findings/{name}:
    parameters: [{ name: name, in: path, required: true, schema: { type: string } }]
    get:
      tags: [status]
      operationId: finding
      summary: The meaning and the remedy of a finding, whether or not the cluster has it now
      responses:
        "200":
          description: Its entry in the manual; HTML if the header `Accept` names it
          content:
            text/plain: { schema: { type: string } }
            text/html: { schema: { type: string } }
        "404": { $ref: "#/components/responses/Error" }
  /api/v1/openapi.yaml:
    get:
      tags: [status]
      operationId: openapi
      summary: The OpenAPI description of all routes, in the version of this master
      responses:
        "200":
          description: OpenAPI 3.1
          content:
            application/yaml: { schema: { type: string } }
  /rpc/v1/workers:
    servers: &rpc
      - url: "{scheme}://{host}:{rpcPort}"
        description: The RPC port of the leader
        variables:
          scheme: { default: http, enum: [http, https] }
          host: { default: localhost }
          rpcPort: { default: "50000" }
    post:
      tags: [workers]
      operationId: registerWorker
      summary: Registers a worker with the leader
      security: [{}, { token: [worker] }, { tokenHeader: [worker] }]
      requestBody:
        required: true
        content:
          application/json: { schema: { $ref: "#/components/schemas/WorkerRegistration" } }
      responses:
        "200":
          description: The worker is registered until it sends no heartbeat for `heartbeat.timeout`
          content:
            application/json:
              schema:
                type: object
                required: [heartbeatIntervalMs]
                additionalProperties: false
                properties:
                  heartbeatIntervalMs: { type: integer }
        "400": { $ref: "#/components/responses/Error" }
        "401": { $ref: "#/components/responses/Error" }
        "403": { $ref: "#/components/responses/Error" }
        "409": { $ref: "#/components/responses/Refused" }
        "413": { $ref: "#/components/responses/Error" }
        "503": { $ref: "#/components/responses/Error" }
  /rpc/v1/workers/{id}/heartbeat:
    servers: *rpc
    parameters: [{ $ref: "#/components/parameters/WorkerId" }]
    put:
      tags: [workers]
      operationId: heartbeat
      summary: Sends a heartbeat of a worker
      security: [{}, { token: [worker] }, { tokenHeader: [worker] }]
      requestBody:
        required: true
        content:
          application/json:
            schema:
              type: object
              required: [leaderSessionId]
              properties:
                leaderSessionId: { type: string }
                unapplied: { $ref: "#/components/schemas/Unapplied" }
      responses:
        "204": { description: The worker stays registered }
        "400": { $ref: "#/components/responses/Error" }
        "401": { $ref: "#/components/responses/Error" }
        "403": { $ref: "#/components/responses/Error" }
        "404": { $ref: "#/components/responses/Error" }
        "409": { $ref: "#/components/responses/Refused" }
  /rpc/v1/workers/{id}:
    servers: *rpc
    parameters: [{ $ref: "#/components/parameters/WorkerId" }]
    delete:
      tags: [workers]
      operationId: unregisterWorker
      summary: Unregisters a worker
      security: [{}, { token: [worker] }, { tokenHeader: [worker] }]
      parameters:
        - name: leaderSessionId
          in: query
          required: true
          schema: { type: string }
      responses:
        "204": { description: The worker is no longer registered }
        "400": { $ref: "#/components/responses/Error" }
        "401": { $ref: "#/components/responses/Error" }
        "403": { $ref: "#/components/responses/Error" }
        "404": { $ref: "#/components/responses/Error" }
        "409": { $ref: "#/components/responses/Refused" }
  /rpc/v1/leaderships/{leaderSessionId}/state:
    servers: *rpc
    parameters: [{ $ref: "#/components/parameters/LeaderSessionId" }]
    get:
      tags: [state]
      operationId: listEntries
      summary: Lists the entries
      security: [{ token: [read] }, { tokenHeader: [read] }]
      responses:
        "200":
          description: All readable entries, and the broken ones
          content:
            application/json: { schema: { $ref: "#/components/schemas/StateListing" } }
        "401": { $ref: "#/components/responses/Error" }
        "403": { $ref: "#/components/responses/Error" }
        "404": { $ref: "#/components/responses/Error" }
        "409": { $ref: "#/components/responses/StateError" }
        "503": { $ref: "#/components/responses/StateError" }
    post:
      tags: [state]
      operationId: collectGarbage
      summary: Deletes blobs that no entry refers to
      security: [{ token: [operate] }, { tokenHeader: [operate] }]
      requestBody:
        required: true
        content:
          application/json:
            schema:
              type: object
              required: [collect]
              properties:
                collect:
                  type: object
                  properties:
                    graceMs: {
                      type: integer,
                      minimum: 0,
                      description: How long a blob must have been unreferenced; the default is masterd.state.collect-grace,
                    }
                    dryRun: { type: boolean, default: false, description: Deletes nothing }
      responses:
        "200":
          description: The blobs that were deleted, or would be
          content:
            application/json: { schema: { $ref: "#/components/schemas/StateCollection" } }
        "400": { $ref: "#/components/responses/Error" }
        "401": { $ref: "#/components/responses/Error" }
        "403": { $ref: "#/components/responses/Error" }
        "409": { $ref: "#/components/responses/StateError" }
        "503": { $ref: "#/components/responses/StateError" }
  /rpc/v1/leaderships/{leaderSessionId}/state/{name}:
    servers: *rpc
    parameters:
      - $ref: "#/components/parameters/LeaderSessionId"
      - name: name
        in: path
        required: true
        description: The name of the entry
        schema: { type: string, pattern: "^[A-Za-z0-9][A-Za-z0-9._-]{0,199}$" }
    get:
      tags: [state]
      operationId: readEntry
      summary: The content of an entry, or its versions
      security: [{ token: [read] }, { tokenHeader: [read] }]
      parameters:
        - name: version
          in: query
          description: The version to read; the newest by default
          schema: { type: string, pattern: "^\\d{1,19}$" }
        - name: history
          in: query
          description: "With `true`, returns the stored versions instead of the content"
          schema: { const: "true" }
        - name: wait
          in: query
          description: Maximum number of seconds to wait for a version that is not in If-None-Match, or for the entry to exist
          schema: { type: integer, minimum: 0, maximum: 60 }
        - name: If-None-Match
          in: header
          description: Versions that the client already has
          schema: { type: string }
      responses:
        "200":
          description: The content; with `history`, the versions
          headers:
            ETag: { description: The version in quotes, schema: { type: string } }
            Masterd-Epoch: {
              description: Epoch of the leader that wrote it,
              schema: { type: string },
            }
            Repr-Digest: { description: SHA-256 of the content, schema: { type: string } }
          content:
            application/octet-stream: { schema: { type: string, format: binary } }
            application/json: { schema: { $ref: "#/components/schemas/StateHistory" } }
        "304": { description: The client already has this version }
        "400": { $ref: "#/components/responses/StateError" }
        "401": { $ref: "#/components/responses/Error" }
        "403": { $ref: "#/components/responses/Error" }
        "404": { $ref: "#/components/responses/StateError" }
        "409": { $ref: "#/components/responses/StateError" }
        "500": { $ref: "#/components/responses/StateError" }
        "503": { $ref: "#/components/responses/StateError" }
    put:
      tags: [state]
      operationId: writeEntry
      summary: Creates an entry, or a new version of it
      security: [{ token: [operate] }, { tokenHeader: [operate] }]
      parameters:
        - $ref: "#/components/parameters/IfMatch"
        - name: If-None-Match
          in: header
          description: "With `*`, writes only if the entry does not exist"
          schema: { const: "*" }
      requestBody:
        required: true
        description: The whole content, at most masterd.state.max-size bytes
        content:
          application/octet-stream: { schema: { type: string, format: binary } }
      responses:
        "200":
          description: The new version is durable
          content:
            application/json: { schema: { $ref: "#/components/schemas/StateEntry" } }
        "201":
          description: The new entry is durable
          content:
            application/json: { schema: { $ref: "#/components/schemas/StateEntry" } }
        "400": { $ref: "#/components/responses/StateError" }
        "401": { $ref: "#/components/responses/Error" }
        "403": { $ref: "#/components/responses/Error" }
        "408": { $ref: "#/components/responses/Error" }
        "409": { $ref: "#/components/responses/StateError" }
        "411": { $ref: "#/components/responses/Error" }
        "412": { $ref: "#/components/responses/StateError" }
        "413": { $ref: "#/components/responses/StateError" }
        "503": { $ref: "#/components/responses/StateError" }
        "507": { $ref: "#/components/responses/StateError" }
    delete:
      tags: [state]
      operationId: deleteEntry
      summary: Deletes an entry with all its versions
      security: [{ token: [operate] }, { tokenHeader: [operate] }]
      parameters: [{ $ref: "#/components/parameters/IfMatch" }]
      responses:
        "204": { description: The entry is deleted }
        "400": { $ref: "#/components/responses/StateError" }
        "401": { $ref: "#/components/responses/Error" }
        "403": { $ref: "#/components/responses/Error" }
        "404": { $ref: "#/components/responses/StateError" }
        "409": { $ref: "#/components/responses/StateError" }
        "412": { $ref: "#/components/responses/StateError" }
        "503": { $ref: "#/components/responses/StateError" }
components:
  securitySchemes:
    token: { type: http, scheme: bearer }
    tokenHeader:
      type: apiKey
      in: header
      name: Masterd-Token
      description: For clients behind a proxy that uses `Authorization`. An invalid token gets 403 instead of 401
  parameters:
    WorkerId:
      name: id
      in: path
      required: true
      schema: { $ref: "#/components/schemas/Name" }
    LeaderSessionId:
      name: leaderSessionId
      in: path
      required: true
      description: The leadership that the client expects, or `current` for any
      schema: { type: string }
    IfMatch:
      name: If-Match
      in: header
      description: The expected current version, in quotes; `*` for any. Otherwise the request fails with 412
      schema: { type: string }
  responses:
    Page:
      description: An HTML page; 503 while the master is stopping
      content:
        text/html: { schema: { type: string } }
    Role:
      description: The master has this role (200) or not (503); both responses name the leader
      content:
        application/json: { schema: { $ref: "#/components/schemas/Role" } }
    Readiness:
      description: The master is ready (200) or not (503)
      content:
        application/json: { schema: { $ref: "#/components/schemas/Readiness" } }
    Switchover:
      description: "`done` (200), `refused` without any change (409), or `undone` if it has failed or its outcome is unknown (503)"
      content:
        application/json: { schema: { $ref: "#/components/schemas/Switchover" } }
    ProgramResult:
      description: "`done` (200), `refused` (409), `failed` (502), or `not-completed` if the outcome is unknown (503)"
      content:
        application/json:
          schema:
            type: object
            required: [outcome, message]
            additionalProperties: false
            properties:
              outcome: { enum: [done, refused, failed, not-completed] }
              message: { type: string }
    Error:
      description: The error
      content:
        application/json: { schema: { $ref: "#/components/schemas/Error" } }
    Refused:
      description: This master does not hold the requested leadership
      content:
        application/json: { schema: { $ref: "#/components/schemas/Refusal" } }
    StateError:
      description: The error and its kind
      content:
        application/json: { schema: { $ref: "#/components/schemas/StateError" } }
  schemas:
    Digits: { type: string, pattern: "^\\d+$" }
    Role:
      type: object
      required: [role, leader]
      additionalProperties: false
      properties:
        role: { $ref: "#/components/schemas/RoleName" }
        leader:
          anyOf: [{ $ref: "#/components/schemas/Leader" }, { type: "null" }]
        stateAccess: { $ref: "#/components/schemas/StateAccess" }
        cannotLead: { $ref: "#/components/schemas/CannotLead" }
    Readiness:
      type: object
      required: [ready, role, connection]
      additionalProperties: false
      properties:
        ready: { type: boolean }
        cannotLead: { $ref: "#/components/schemas/CannotLead" }
        role: { $ref: "#/components/schemas/RoleName" }
        connection: { type: string }
    Cluster:
      type: object
      required:
        [
          clusterId,
          answeredBy,
          now,
          leader,
          masters,
          lease,
          workers,
          workersCount,
          state,
          command,
          hasLeaderAnswered,
          history,
          paused,
          service,
          failover,
          verdict,
          findings,
          switchover,
        ]
      additionalProperties: false
      properties:
        clusterId: { type: string }
        zookeeper:
          type: [object, "null"]
          description: Only for `masterd status` without ZooKeeper's key; its content can change
        answeredBy:
          type: object
          required: [host, port]
          additionalProperties: false
          properties:
            host: { type: string }
            port: { type: integer }
        now: { $ref: "#/components/schemas/Time" }
        leader:
          anyOf: [{ $ref: "#/components/schemas/ClusterLeader" }, { type: "null" }]
        masters:
          type: array
          items: { $ref: "#/components/schemas/ClusterMaster" }
        lease:
          description: Null while the leader does not respond, or if leadership has no time limit
          anyOf: [{ $ref: "#/components/schemas/Lease" }, { type: "null" }]
        workers:
          type: array
          maxItems: 200
          items: { $ref: "#/components/schemas/Worker" }
        workersCount: {
          type: [integer, "null"],
          description: Null while the leader does not respond,
        }
        state:
          anyOf: [{ $ref: "#/components/schemas/State" }, { type: "null" }]
        command:
          anyOf: [{ $ref: "#/components/schemas/Command" }, { type: "null" }]
        hasLeaderAnswered:
          type: boolean
          description: "If false, workers, state and command are unknown"
        history:
          description: Newest first
          type: array
          maxItems: 50
          items: { $ref: "#/components/schemas/Leadership" }
        paused:
          anyOf: [{ $ref: "#/components/schemas/Pause" }, { type: "null" }]
        program: { $ref: "#/components/schemas/Program" }
        units: { $ref: "#/components/schemas/Units" }
        virtualIps: { $ref: "#/components/schemas/VirtualIps" }
        notes:
          type: array
          description: The ZooKeeper servers that can lose writes, and what to do; absent if there are none
          items: { type: string }
        servers:
          type: array
          description: The ZooKeeper servers; absent while unknown
          items:
            type: object
            required: [name, state]
            additionalProperties: false
            properties:
              name: { type: string }
              state: { type: string, description: As in `masterd quorum-status` }
              isWitness: { const: true, description: Its host is in conf/witnesses }
        service: { $ref: "#/components/schemas/Service" }
        failover: { $ref: "#/components/schemas/Failover" }
        verdict: { $ref: "#/components/schemas/Verdict" }
        cause: { $ref: "#/components/schemas/Verdict" }
        findings:
          type: array
          description: All findings, the most severe first; without problems, one that is `ok`
          items: { $ref: "#/components/schemas/Verdict" }
        switchover: {
          type: boolean,
          description: Whether this master accepts `POST /api/v1/switchover`,
        }
    ClusterLeader:
      type: object
      required: [address, host, port, epoch, leaderSessionId, since]
      additionalProperties: false
      properties:
        address: { type: string }
        host: { type: [string, "null"], description: Null if the leader is not masterd }
        port: { type: [integer, "null"] }
        epoch: { type: [string, "null"] }
        leaderSessionId: { type: string }
        since: { type: [string, "null"], format: date-time }
        serviceAddress: { type: string, description: "`host:port` of the leader's program" }
    ClusterMaster:
      type: object
      required: [
        host,
        port,
        role,
        place,
        epoch,
        isSelf,
        isRegistered,
        connection,
        pid,
        version,
        startedAt,
      ]
      additionalProperties: false
      properties:
        host: { type: string }
        port: { type: integer }
        role: { enum: [leader, standby, starting, stopping, unknown] }
        place: {
          type: [integer, "null"],
          description: "Position in the queue for leadership, 0 for the leader",
        }
        epoch: { type: [string, "null"] }
        url: { type: string, description: "Its page, at `masterd.rest.public-url` if that is set" }
        isSelf: { type: boolean }
        isRegistered: { type: boolean }
        isSilent: { type: boolean, description: It has a session but does not answer }
        isStarting: { type: boolean, description: It was elected and starts its command }
        units: { $ref: "#/components/schemas/Units" }
        unitStep: { $ref: "#/components/schemas/UnitStep" }
        priority: { type: integer, description: Absent if it is 0 or unknown }
        maintenance: { $ref: "#/components/schemas/Maintenance" }
        connection: { type: [string, "null"] }
        pid: { type: [integer, "null"] }
        version: { type: [string, "null"] }
        startedAt: { type: [string, "null"], format: date-time }
    Lease:
      type: object
      required: [leftMs, lengthMs]
      additionalProperties: false
      properties:
        leftMs: { type: number }
        lengthMs: { type: number }
    Leadership:
      type: object
      required: [epoch, host, port, publishedAt, endedAt, gapMs, cause]
      additionalProperties: false
      properties:
        epoch: { $ref: "#/components/schemas/Digits" }
        host: { type: string }
        port: { type: integer }
        publishedAt: { $ref: "#/components/schemas/Time" }
        endedAt: { type: [string, "null"], format: date-time }
        gapMs: {
          type: [number, "null"],
          description: The time without service before it; null if unknown,
        }
        cause:
          enum:
            - first
            - switchover
            - stopped
            - crashed
            - expired
            - zookeeper unavailable
            - command failed
            - failback
            - maintenance
            - rolling restart
            - drill
            - host check failed
            - address failed
            - storage failed
            - host unfit
            - forced takeover ended
            - unknown
        maxGapMs:
          type: number
          description: An upper bound by the clocks of two hosts, if `gapMs` is null or lacks a part
        stoppedAt:
          type: string
          description: When the program was stopped, if that stop continues in its oldest outage
        failedTarget:
          type: string
          description: The master to which a switchover should have led before it, if that has failed
        afterStop:
          enum: [succeeded, failed, unconfirmed]
          description: The state of its after-stop hook when another master could take over
        fencings:
          type: array
          description: The fencings after its end, newest first
          items:
            type: object
            required: [host, proof, by, at]
            properties:
              host: { type: string }
              proof: { enum: ["off", operator, watchdog] }
              by: { type: string, description: The master that has relied on it }
              at: { type: string }
        isForced: { type: boolean, description: "It began with `takeover --force`" }
        outages:
          type: array
          description: The outages within it, newest first; absent if they were not recorded
          items: { $ref: "#/components/schemas/Outage" }
        omitted:
          type: object
          description: The failed leaderships immediately before it that have no entry
          required: [from, count, servedMs]
          additionalProperties: false
          properties:
            from: { $ref: "#/components/schemas/Time" }
            count: { type: integer }
            servedMs: { type: number }
    Outage:
      type: object
      required: [from, until, downMs, count, cause]
      additionalProperties: false
      properties:
        from: { $ref: "#/components/schemas/Time" }
        until:
          type: [string, "null"]
          format: date-time
          description: Null if the service has not returned in this leadership
        downMs: { type: [number, "null"], description: The time without service }
        count: { type: integer, description: The number of outages that this entry combines }
        failedTarget: {
          type: string,
          description: The master to which a cancelled move should have led,
        }
        cause:
          enum:
            - command failed
            - command stopped
            - move cancelled
            - host check failed
            - address failed
            - zookeeper unavailable
            - various
            - unknown
    Pause:
      type: object
      required: [since, by, reason]
      additionalProperties: false
      properties:
        since: { $ref: "#/components/schemas/Time" }
        by: { type: string }
        reason: { type: [string, "null"] }
    Verdict:
      type: object
      required: [severity, sentence, advice]
      additionalProperties: false
      properties:
        name: { type: string, description: The name of the finding }
        severity: { enum: [ok, warning, critical] }
        sentence: { type: string }
        advice: { type: [string, "null"] }
        consequences:
          type: array
          description: The findings that this one causes; absent if there are none
          items: { $ref: "#/components/schemas/Verdict" }
    Failover:
      type: object
      description: Whether the service would survive the loss of its leader's host
      required: [state, masters, sentence, advice]
      additionalProperties: false
      properties:
        state: { enum: [ready, planned, unprotected, impossible, unknown] }
        masters:
          type: array
          description: The masters that could take over; empty unless the state is `ready`
          items: { type: string }
        sentence: { type: string }
        advice: { type: [string, "null"], description: How to end planned work }
    Service:
      type: object
      description: What clients get
      required: [state, master, addresses, since, sentence]
      additionalProperties: false
      properties:
        state: { enum: [up, degraded, down, unknown] }
        master: { type: [string, "null"], description: "`host:port` of the master that serves" }
        addresses:
          type: array
          items: { type: string }
          description: The virtual IP addresses that it holds, or else the address that it publishes
        since: { type: [string, "null"], format: date-time, description: Since when it is down }
        sentence: { type: string }
    JournalEvent:
      type: object
      description: Further fields describe it in more detail
      required: [at, kind, message]
      properties:
        at: { $ref: "#/components/schemas/Time" }
        kind: {
          enum: [
            role,
            leader,
            connection,
            worker,
            state,
            command,
            switchover,
            pause,
            audit,
            rejection,
          ],
        }
        message: { type: string }
    Journal:
      type: object
      required: [boot, events]
      additionalProperties: false
      properties:
        boot: { type: string, description: Changes with each start of the master }
        events:
          type: array
          maxItems: 1000
          items:
            allOf:
              - $ref: "#/components/schemas/JournalEvent"
              - type: object
                required: [id]
                properties:
                  id: { type: string, description: "`boot.number`" }
    WorkerRegistration:
      type: object
      required: [workerId, host, pid, leaderSessionId]
      properties:
        workerId: { $ref: "#/components/schemas/Name" }
        host: { $ref: "#/components/schemas/Name" }
        pid: { type: integer, minimum: 1 }
        leaderSessionId: { $ref: "#/components/schemas/Name" }
    StateVersion:
      type: object
      required: [version, length, sha256, epoch, writtenAt]
      properties:
        version: { $ref: "#/components/schemas/Digits" }
        length: { type: integer }
        sha256: { type: string, pattern: "^[0-9a-f]{64}$" }
        epoch: { $ref: "#/components/schemas/Digits" }
        writtenAt: { $ref: "#/components/schemas/Time" }
    StateEntry:
      allOf:
        - $ref: "#/components/schemas/StateVersion"
        - type: object
          required: [name]
          properties:
            name: { type: string }
    StateListing:
      type: object
      required: [entries, broken]
      additionalProperties: false
      properties:
        entries:
          type: array
          items: { $ref: "#/components/schemas/StateEntry" }
        broken:
          type: array
          items: { $ref: "#/components/schemas/BrokenEntry" }
    StateHistory:
      type: object
      required: [versions]
      additionalProperties: false
      properties:
        versions:
          type: array
          items: { $ref: "#/components/schemas/StateVersion" }
    StateCollection:
      type: object
      required: [removed, waiting, finishedDeletions]
      additionalProperties: false
      properties:
        removed:
          type: array
          items: { $ref: "#/components/schemas/Blob" }
        waiting:
          type: array
          items: { $ref: "#/components/schemas/Blob" }
        finishedDeletions:
          type: array
          items: { type: string }
    Blob:
      type: object
      required: [name, length]
      additionalProperties: false
      properties:
        name: { type: string }
        length: { type: integer }
    Switchover:
      type: object
      required: [outcome, message]
      additionalProperties: false
      properties:
        outcome:
          enum: [done, refused, undone]
          description: "`undone`: the switchover failed, or its outcome is unknown; the message names the leader, if known"
        message: { type: string }
    Error:
      type: object
      required: [error]
      properties:
        error: { type: string }
    Refusal:
      type: object
      required: [error]
      additionalProperties: false
      properties:
        error: { type: string }
        leaderSessionId: {
          type: string,
          description: "The leadership that this master holds, if any",
        }
    StateError:
      type: object
      required: [error]
      properties:
        error: { type: string }
        kind:
          enum:
            [
              invalid-name,
              not-found,
              version-mismatch,
              not-leading,
              unknown-outcome,
              broken,
              too-large,
              wrong-storage,
              storage,
              unavailable,
            ]
        version: {
          type: [string, "null"],
          description: "With version-mismatch: the current version",
        }
        leader:
          description: "With not-leading: the leader; null if none is known"
          anyOf: [{ $ref: "#/components/schemas/LeaderPlace" }, { type: "null" }]
        reason: { type: string }
    LeaderPlace:
      type: object
      required: [address, rpcUrl, leaderSessionId]
      additionalProperties: false
      properties:
        address: { type: string }
        rpcUrl: { type: [string, "null"] }
        leaderSessionId: { type: string }
