# yaml-language-server: $schema=./windlass.schema.json
#
# The platform of Lucid: databases, a blockchain core, sessions and remote desktops, isolated payments in
# TRON, and one ingress. It starts in five phases, each ready before the next starts.
#
#   windlass up FILE                       starts the environment `laptop` on this machine
#   windlass check FILE                    checks this file
#   windlass render FILE --env production  prints the Kubernetes objects
#
# A component may call those in `needs`, which must be ready before it starts, and in `talksTo`; network policies deny
# everything else. To adapt it, change images, domains, contexts, and the sources of secrets. Omitted keys have defaults;
# an editor with YAML support completes and explains every key.
name: lucid
updateOrder: phases # the running services of a phase are updated together; without this, `needs` orders them too

components:
  # infrastructure

  mongodb:
    kind: database
    image: registry.example.com/lucid/lucid-mongodb:1.0.0
    ports: { mongodb: 27017 }
    dataPath: /data/db
    args: [--auth, --bind_ip_all]
    secrets:
      database-password: &database-password { from: external, store: vault, key: lucid/mongodb, property: password }
    storage: { size: 50Gi, class: fast } # defaults to the cluster's StorageClass
    backup: &backup { method: snapshot, schedule: "0 */6 * * *", recoveryPointHours: 12, recoveryTimeMinutes: 60 }
    pod: { priority: critical, user: 999 } # evicted last when the cluster is full

  redis:
    kind: cache
    image: redis:8.2
    replicas: 3 # a master, two replicas and their Sentinels
    password: &redis-password { from: external, store: vault, key: lucid/redis, property: password }
    config: { maxMemoryMiB: 1024, eviction: noeviction } # sessions are not a cache: nothing may be evicted
    resources: { requests: { memory: 1280Mi }, limits: { memory: 1536Mi } }
    backup: *backup
    pod: { priority: critical }

  elasticsearch:
    kind: database
    image: registry.example.com/lucid/lucid-elasticsearch:1.0.0
    ports: { http: 9200 }
    healthPath: /_cluster/health
    dataPath: /usr/share/elasticsearch/data
    env: { discovery.type: single-node }
    storage: { size: 50Gi, class: fast }
    backup: *backup
    pod:
      priority: high
      writable: { tmp: /tmp, logs: /usr/share/elasticsearch/logs } # the rest of the root is read-only

  # core

  auth:
    kind: service
    phase: core
    image: registry.example.com/lucid/lucid-auth:1.0.0
    ports: { http: 8089 }
    healthPath: /health
    needs: [mongodb, redis]
    secrets:
      database-password: *database-password
      redis-password: *redis-password
      jwt-key: { from: external, store: vault, key: lucid/jwt, property: key } # signs the tokens that api-gateway accepts
    replicas: 2

  api-gateway:
    kind: service
    phase: core
    image: registry.example.com/lucid/lucid-api-gateway:1.0.0
    ports: { http: 8080 }
    healthPath: /health
    checks: [{ get: /sessions }] # passes auth, session-api and session-storage; list requests that your clients send
    needs: [auth, redis]
    talksTo:
      [service-mesh-controller, blockchain-engine, session-api, rdp-server-manager, node-management, tron-gateway]
    secrets: { redis-password: *redis-password }
    metrics: { port: http }
    replicas: 3
    autoscaling: { maxReplicas: 6 }
    pod:
      priority: high
      sidecars: # additional containers; for a service mesh, set `mesh: istio` in an environment
        beta: { image: registry.example.com/lucid/beta-proxy:1.0.0, ports: { beta: 15001 } }

  blockchain-engine:
    kind: service
    phase: core
    image: registry.example.com/lucid/lucid-blockchain-engine:1.0.0
    ports: { http: 8084 }
    healthPath: /health
    needs: [mongodb, redis]
    secrets: { database-password: *database-password, redis-password: *redis-password }
    pod: { priority: high }

  session-anchoring:
    kind: service
    phase: core
    image: registry.example.com/lucid/lucid-session-anchoring:1.0.0
    ports: { http: 8085 }
    healthPath: /health
    needs: [blockchain-engine, mongodb]
    secrets: { database-password: *database-password }

  block-manager:
    kind: service
    phase: core
    image: registry.example.com/lucid/lucid-block-manager:1.0.0
    ports: { http: 8086 }
    healthPath: /health
    needs: [blockchain-engine, mongodb]
    secrets: { database-password: *database-password }

  data-chain:
    kind: service
    phase: core
    image: registry.example.com/lucid/lucid-data-chain:1.0.0
    ports: { http: 8087 }
    healthPath: /health
    needs: [blockchain-engine, mongodb]
    secrets: { database-password: *database-password }

  service-mesh-controller:
    kind: service
    phase: core
    image: registry.example.com/lucid/lucid-service-mesh-controller:1.0.0
    ports: { http: 8500 }
    healthPath: /health
    pod:
      rights: # to list the pods; all other pods have no token
        - { resources: [services, endpoints, pods], verbs: [get, list, watch] }

  # application: sessions

  session-api:
    kind: service
    image: registry.example.com/lucid/lucid-session-api:1.0.0
    ports: { http: 8113 }
    healthPath: /health
    needs: [auth, mongodb, redis]
    talksTo: [session-controller, session-storage]
    secrets: { database-password: *database-password, redis-password: *redis-password }
    replicas: 2

  session-storage:
    kind: service
    image: registry.example.com/lucid/lucid-session-storage:1.0.0
    ports: { http: 8020 }
    healthPath: /health
    needs: [mongodb]
    secrets: { database-password: *database-password }
    storage: { size: 100Gi, class: fast }
    backup: *backup

  chunk-processor:
    kind: service
    image: registry.example.com/lucid/lucid-chunk-processor:1.0.0
    ports: { http: 8010 }
    healthPath: /health
    needs: [session-storage, redis]
    secrets: { redis-password: *redis-password }

  session-pipeline:
    kind: service
    image: registry.example.com/lucid/lucid-session-pipeline:1.0.0
    ports: { http: 8083 }
    healthPath: /health
    needs: [chunk-processor, session-anchoring, redis]
    secrets: { redis-password: *redis-password }

  session-recorder:
    kind: service
    image: registry.example.com/lucid/lucid-session-recorder:1.0.0
    ports: { http: 8090 }
    healthPath: /health
    needs: [session-pipeline]

  # application: remote desktops

  rdp-server-manager:
    kind: service
    image: registry.example.com/lucid/lucid-rdp-server-manager:1.0.0
    ports: { http: 8090 }
    healthPath: /health
    needs: [auth, mongodb]
    talksTo: [rdp-xrdp, resource-monitor]
    secrets: { database-password: *database-password }

  rdp-xrdp:
    kind: service
    image: registry.example.com/lucid/lucid-rdp-xrdp:1.0.0
    ports: { rdp: 3389 }
    needs: [session-recorder]

  session-controller:
    kind: service
    image: registry.example.com/lucid/lucid-session-controller:1.0.0
    ports: { http: 8101 }
    healthPath: /health
    needs: [rdp-server-manager, redis]
    secrets: { redis-password: *redis-password }

  resource-monitor:
    kind: service
    image: registry.example.com/lucid/lucid-resource-monitor:1.0.0
    ports: { http: 8201 }
    healthPath: /health
    needs: [elasticsearch]
    talksTo: [rdp-xrdp]

  # application: nodes

  node-management:
    kind: service
    image: registry.example.com/lucid/lucid-node-management:1.0.0
    ports: { http: 8095 }
    healthPath: /health
    needs: [auth, blockchain-engine, mongodb]
    talksTo: [tron-gateway]
    secrets: { database-password: *database-password }

  # support

  admin-interface:
    kind: service
    phase: support
    image: registry.example.com/lucid/lucid-admin-interface:1.0.0
    ports: { http: 8083 }
    healthPath: /health
    checks: [{ get: /admin/sessions }]
    needs: [api-gateway, auth, elasticsearch]
    talksTo: [tron-gateway]

  # support: payments. Only tron-gateway accepts calls from other components, and only tron-client can reach the internet.

  tron-client:
    kind: service
    phase: support
    image: registry.example.com/lucid/lucid-tron-client:1.0.0
    ports: { http: 8091 }
    healthPath: /health
    secrets:
      tron-api-key: { from: external, store: vault, key: lucid/tron-api-key, property: key }
    egress:
      - { ports: [443], why: Nodes of the TRON network }

  tron-wallet-manager:
    kind: service
    phase: support
    image: registry.example.com/lucid/lucid-tron-wallet-manager:1.0.0
    ports: { http: 8093 }
    healthPath: /health
    needs: [tron-client, mongodb]
    secrets:
      database-password: *database-password
      tron-wallet-key: { from: external, store: vault, key: lucid/tron-wallet-key, property: key }

  tron-usdt-manager:
    kind: service
    phase: support
    image: registry.example.com/lucid/lucid-tron-usdt-manager:1.0.0
    ports: { http: 8094 }
    healthPath: /health
    needs: [tron-client, tron-wallet-manager]

  tron-staking:
    kind: service
    phase: support
    image: registry.example.com/lucid/lucid-tron-staking:1.0.0
    ports: { http: 8095 }
    healthPath: /health
    needs: [tron-client, tron-wallet-manager]

  tron-payout-router:
    kind: service
    phase: support
    image: registry.example.com/lucid/lucid-tron-payout-router:1.0.0
    ports: { http: 8092 }
    healthPath: /health
    needs: [tron-usdt-manager, tron-wallet-manager, mongodb]
    secrets: { database-password: *database-password }

  tron-monitor:
    kind: service
    phase: support
    image: registry.example.com/lucid/lucid-tron-monitor:1.0.0
    ports: { http: 8097 }
    healthPath: /health
    needs: [tron-client, mongodb]
    secrets: { database-password: *database-password }

  tron-gateway:
    kind: service
    phase: support
    image: registry.example.com/lucid/lucid-tron-gateway:1.0.0
    ports: { http: 8096 }
    healthPath: /health
    needs: [tron-payout-router, tron-staking, tron-usdt-manager, tron-monitor]
    replicas: 2

  monitoring:
    kind: monitoring
    alerts: # both secrets must exist in the namespace
      slack: { channel: "#lucid-alerts", secret: { name: alerting, key: slack-webhook } }
      pagerduty: { secret: { name: alerting, key: pagerduty-key } } # critical alerts only

  watcher: # sends a message when a problem lasts, and when it is over
    kind: watcher
    enabled: false # each environment chooses
    notify: [{ kind: slack, url: { from: existing, name: alerting, key: slack-webhook } }]
    heartbeat: { from: external, store: vault, key: lucid/watcher, property: heartbeat-url }

  # edge

  entry:
    kind: ingress
    class: traefik
    controller: { kind: traefik, namespace: traefik } # namespace of its pods
    host: lucid.example.com
    tls: { issuer: letsencrypt } # a ClusterIssuer of cert-manager; or { secret: NAME }
    rateLimitPerSecond: 100 # per client
    routes:
      - { component: api-gateway, port: http }
      - { path: /admin, component: admin-interface, port: http }

environments:
  production:
    target: { kubernetes: { context: production, namespace: lucid } }
    registry: registry.example.com/lucid # `deploy` builds the images of Windlass and pushes them there
    images: &released # by digest, so that exactly the tested images run; these digests are examples
      registry.example.com/lucid/lucid-mongodb:1.0.0: "@sha256:d81571cdb5d2cd0f2e5119989f8e11abf0d5aa2b07e95fd0684eefbad45feb35"
      registry.example.com/lucid/lucid-elasticsearch:1.0.0: "@sha256:c5cf2082b86a38b7fb0166d28b7a6d9d614d4c5719f491613eb5f90a2173114c"
      registry.example.com/lucid/lucid-auth:1.0.0: "@sha256:9b29c1e4beaebf75f30ad0785e03da3ab4e8f1506efa46ebce240db8f7932662"
      registry.example.com/lucid/lucid-api-gateway:1.0.0: "@sha256:6ce0ce2c7bbe31ffbba35e17d168bda05d7ff1a66af4dcd9e98074edff618266"
      registry.example.com/lucid/lucid-blockchain-engine:1.0.0: "@sha256:15115fc26fac7ebb11788197fbe311795d95202d917d5e45abe200947345c45b"
      registry.example.com/lucid/lucid-session-anchoring:1.0.0: "@sha256:79bd3d595e9c5b8e731edab92a7b293c7455a2854c63597eda4d65635fbb87e2"
      registry.example.com/lucid/lucid-block-manager:1.0.0: "@sha256:247b542457aa879fd49bfc0d47aaa0b3fb0899355a0ad1e0cb6e3ff18e5fd22e"
      registry.example.com/lucid/lucid-data-chain:1.0.0: "@sha256:7ae25708ab452eaacfe55710c8603bac8d345b482447e4e0418226ea6c3a0516"
      registry.example.com/lucid/lucid-service-mesh-controller:1.0.0: "@sha256:00c6cbdae98be91e11ec640927c322931bde9cf17ebec95d06c220b7adb6ad65"
      registry.example.com/lucid/lucid-session-api:1.0.0: "@sha256:d1d107c0c5b5ebe08f6934c27cd655bcf2eae40c089f8264b776502b6d36200a"
      registry.example.com/lucid/lucid-session-storage:1.0.0: "@sha256:9bd4d54541ea42d365ef601a318d74316d4f807fb8438427bf9d5cba40de15e6"
      registry.example.com/lucid/lucid-chunk-processor:1.0.0: "@sha256:30c397cd3f0b93a2403922c81173e743c7738fdf613d4c38410c6afefdc7d557"
      registry.example.com/lucid/lucid-session-pipeline:1.0.0: "@sha256:8889180ae7cff8c3ee0b4899920b6b80c294994409a766f8d1818db82b67512c"
      registry.example.com/lucid/lucid-session-recorder:1.0.0: "@sha256:570157f977861942e9bc7579ea34f3fda1b073f634d063b369b6b5acc7cde84f"
      registry.example.com/lucid/lucid-rdp-server-manager:1.0.0: "@sha256:b6f3c16ca2a5559207e40297a22cfb589dbc1257acdc5e8533f5e3fe796b3012"
      registry.example.com/lucid/lucid-rdp-xrdp:1.0.0: "@sha256:443b48112cc0cff49e4114233cf072f22f5ac1fb426000b0efd25d834b236409"
      registry.example.com/lucid/lucid-session-controller:1.0.0: "@sha256:9c72c8014edf020a9dee3a4cb7d82ada83546277ec18f89a055767b5ec86f903"
      registry.example.com/lucid/lucid-resource-monitor:1.0.0: "@sha256:32c7fafb2b5999900122afae484076c699dcc2c1da80541322eb844a71e1a4f7"
      registry.example.com/lucid/lucid-node-management:1.0.0: "@sha256:f88628674b4371cf5c1c1f98ebb342b2febc8f6dc11482085fc60f64478bada3"
      registry.example.com/lucid/lucid-admin-interface:1.0.0: "@sha256:e4aa27a7d7aa03aa0268a4cf94990d34e09549444bb4827c8959a96357982fb6"
      registry.example.com/lucid/lucid-tron-client:1.0.0: "@sha256:74e20277a49674183a10d7052d4a7db2f79ea4e78507691322b913ae6f4d5e24"
      registry.example.com/lucid/lucid-tron-wallet-manager:1.0.0: "@sha256:c84ea941b02c1b7e5a0571cf2f7f55fc395e8c3f4d68c3f806f2e587ff5c8618"
      registry.example.com/lucid/lucid-tron-usdt-manager:1.0.0: "@sha256:d0bf60bc10a91caa01658b5d04ad82c9ed25274ee79932b99a1bffafca2bc696"
      registry.example.com/lucid/lucid-tron-staking:1.0.0: "@sha256:b883ec8d9b12f35483011827fc338d3724c7c9e1fe1341637c6e09d8f9bee5de"
      registry.example.com/lucid/lucid-tron-payout-router:1.0.0: "@sha256:242bf5875eba9ffb703b3aca6126bf80426117e1c4f4e2d62c14ecd4d13d7173"
      registry.example.com/lucid/lucid-tron-monitor:1.0.0: "@sha256:da765d45849456002da0e450dda64542ff6905721f5ad482bdf8cf5412414d82"
      registry.example.com/lucid/lucid-tron-gateway:1.0.0: "@sha256:fefe79f2bf2ccfa49fb0037ad4bf1d368432f0d28cd7ad2130d11e58989892ec"
      registry.example.com/lucid/beta-proxy:1.0.0: "@sha256:72100493be3660e46e71d7e546d8fda172f2994163ee479011f7b045b6fbf2eb"
      redis:8.2: "@sha256:34fb46c847bb9df96e5205a39d382f648a6e8dce1e014cd85b4ca6a88d88ed03"
      oliver006/redis_exporter:v1.80.0: "@sha256:6f03db2c8e83e7eef5f97fc80513a6144b9bac96783f2e248d62ca34310520d2"
      haproxy:3.2: "@sha256:1ec7a95ec8fd1f4d0c35f7a1eeb9b4e2ac8d9f7b6b9a35d2c8e2d6f9c0a4b713"
      restic/restic:0.18.1: "@sha256:5b2c0e7a91d34f68a0c7e1b9d24f8a63c5e09b7d1f4a28c6e3b5d7091a2c4e6f"
    preflight: { minNodes: 3, minNodeCpus: 4, minNodeMemoryGi: 8, minFreeStorageGi: 200 }
    overrides:
      components:
        mongodb: &copied
          backup:
            copies: &copies # encrypted, outside the cluster: they survive the loss of the namespace or of the region
              to: s3:https://s3.example.com/lucid-copies
              password: { from: external, store: vault, key: lucid/copies, property: password }
              secrets:
                aws-access-key-id: { from: external, store: vault, key: lucid/copies, property: access-key-id }
                aws-secret-access-key: { from: external, store: vault, key: lucid/copies, property: secret-access-key }
              class: fast-temporary # like `fast`, but it deletes released volumes
        elasticsearch: *copied
        session-storage: *copied
        redis: { backup: { copies: { <<: *copies, class: null } } }
        entry: { form: gateway } # an Ingress cannot divide requests
        api-gateway: { rollout: { strategy: canary, steps: [5, 25, 50] } }
        admin-interface: { rollout: { strategy: blue-green, confirm: true } } # too few requests for a canary
        watcher: { enabled: true }

  staging:
    target: { kubernetes: { context: staging, namespace: lucid-staging } }
    registry: registry.example.com/lucid
    images: *released
    preflight: { minNodes: 3, minNodeCpus: 2, minNodeMemoryGi: 5, minFreeStorageGi: 40 }
    overrides:
      kinds: # for all components of a kind
        database:
          resources: { requests: { cpu: 250m, memory: 512Mi }, limits: { memory: 1Gi } }
          storage: { size: 10Gi }
      components:
        redis:
          config: { maxMemoryMiB: 256 }
          resources: { requests: { memory: 320Mi }, limits: { memory: 384Mi } }
        session-storage: { storage: { size: 10Gi } }
        entry: { host: lucid.staging.example.com }

  test: # production at a small size, with placeholders for Lucid's images, and without a secret store, receivers or copies
    target: { kubernetes: { context: c1, namespace: lucid-test } }
    registry: localhost:5001
    images:
      registry.example.com/lucid/*: node:24-bookworm-slim # runs the placeholder below
      redis:8.2: redis:7
    secrets: # by name, for every component that has them
      database-password: &only-for-tests { from: literal, value: only-for-tests, test: true }
      redis-password: *only-for-tests
      jwt-key: *only-for-tests
      tron-api-key: *only-for-tests
      tron-wallet-key: *only-for-tests
    preflight: { minNodes: 3, minNodeCpus: 2, minNodeMemoryGi: 2, minFreeStorageGi: 1 }
    overrides:
      kinds:
        service: &small
          replicas: 1
          resources: { requests: { cpu: 10m, memory: 32Mi }, limits: { cpu: 500m, memory: 128Mi } }
          args: &placeholder # answers with its name and version; passes /sessions on to the components that it may call
            - node
            - --eval
            - |
              const { env } = process
              const text = `${env.WINDLASS_NAME ?? env.HOSTNAME} is a placeholder, version ${env.VERSION ?? 1}\n`
              const calls = { // by the end of the path: the components to call, each with its path
                sessions: { AUTH: '/token', SESSION_API: '/session' },
                session: { SESSION_STORAGE: '/chunks' },
              }
              async function call([name, path]) {
                if (!env[`${name}_HOST`]) return ''
                const request = http.get({ host: env[`${name}_HOST`], port: env[`${name}_PORT`], path, agent: false })
                const [response] = await events.once(request, 'response')
                const body = (await response.toArray()).join('')
                if (response.statusCode >= 500) throw new Error(`${name} answers ${response.statusCode}`)
                return body
              }
              async function answer(path) {
                const end = path.split('/').at(-1)
                if (end === 'metrics') return ''
                if (env.BROKEN === path || (env.BROKEN === '1' && end !== 'health')) throw new Error('this version is broken')
                return text + (await Promise.all(Object.entries(calls[end] ?? {}).map(call))).join('')
              }
              async function respond(request, response) {
                response.setHeader('content-type', 'text/plain')
                try {
                  response.end(await answer(request.url))
                } catch (error) {
                  console.error(`${request.url}: ${error.message}`)
                  response.writeHead(500).end(`${error.message}\n`)
                }
              }
              const host = env.KUBERNETES_SERVICE_HOST ? undefined : '127.0.0.1'
              for (const [name, port] of Object.entries(env))
                if (/^WINDLASS_.+_PORT$/.test(name)) http.createServer(respond).listen(port, host)
              process.on('SIGTERM', () => process.exit())
              console.log(text.trim())
        database:
          <<: *small
          storage: { size: 1Gi, class: null }
      components:
        redis:
          replicas: 1
          password: *only-for-tests
          config: { maxMemoryMiB: 64 }
          resources: { requests: { cpu: 10m, memory: 48Mi }, limits: { cpu: 500m, memory: 128Mi } }
          storage: { size: 1Gi }
        api-gateway:
          replicas: 2
          resources: { requests: { cpu: 200m, memory: 96Mi } }
          pod: { sidecars: { beta: { args: *placeholder, env: { WINDLASS_BETA_PORT: "15001" } } } }
        session-storage: { storage: { size: 1Gi, class: null } }
        entry: { host: lucid.test.example.com, form: gateway }
        monitoring: { alerts: null }
        watcher: { enabled: true, notify: [], heartbeat: null }

  laptop: # placeholders for Lucid's images as processes on this machine; needs nothing but Windlass and Node.js
    target: local
    tier: test
    overrides:
      kinds:
        service: &process
          replicas: 1
          secrets: null
          args: null
          backup: null
          files: [] # no file in this directory is its code
          run: *placeholder
        database: *process
      components:
        # Each of these three has the port of another service, which only pods can share.
        rdp-server-manager: { ports: { http: 8190 } }
        admin-interface: { ports: { http: 8183 } }
        tron-staking: { ports: { http: 8195 } }
        # These ports are often taken on a developer's machine.
        mongodb: { ports: { mongodb: 8117 } }
        elasticsearch: { ports: { http: 8192 } }
        rdp-xrdp: { ports: { rdp: 8189 } }
        redis: { enabled: false }
        entry: { enabled: false }
        monitoring: { enabled: false }

# Input of `windlass ci github`: each image is built for two architectures, pushed, and deployed by digest.
# The databases are not listed, because a new digest would restart them: change theirs under `images` when you mean to.
ci:
  registry: registry.example.com/lucid
  images:
    lucid-auth: { context: images/auth }
    lucid-api-gateway: { context: images/api-gateway }
    beta-proxy: { context: images/beta-proxy }
    lucid-blockchain-engine: { context: images/blockchain-engine }
    lucid-session-anchoring: { context: images/session-anchoring }
    lucid-block-manager: { context: images/block-manager }
    lucid-data-chain: { context: images/data-chain }
    lucid-service-mesh-controller: { context: images/service-mesh-controller }
    lucid-session-api: { context: images/session-api }
    lucid-session-storage: { context: images/session-storage }
    lucid-chunk-processor: { context: images/chunk-processor }
    lucid-session-pipeline: { context: images/session-pipeline }
    lucid-session-recorder: { context: images/session-recorder }
    lucid-rdp-server-manager: { context: images/rdp-server-manager }
    lucid-rdp-xrdp: { context: images/rdp-xrdp }
    lucid-session-controller: { context: images/session-controller }
    lucid-resource-monitor: { context: images/resource-monitor }
    lucid-node-management: { context: images/node-management }
    lucid-admin-interface: { context: images/admin-interface }
    lucid-tron-client: { context: images/tron-client }
    lucid-tron-wallet-manager: { context: images/tron-wallet-manager }
    lucid-tron-usdt-manager: { context: images/tron-usdt-manager }
    lucid-tron-staking: { context: images/tron-staking }
    lucid-tron-payout-router: { context: images/tron-payout-router }
    lucid-tron-monitor: { context: images/tron-monitor }
    lucid-tron-gateway: { context: images/tron-gateway }
