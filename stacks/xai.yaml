# yaml-language-server: $schema=./windlass.schema.json
#
# A proof-of-work chain on Kubernetes: three to ten nodes, an ingress with TLS for JSON-RPC and WebSocket, volumes with
# backups, and monitoring.
#
#   windlass up FILE                       starts the environment `laptop` on this machine
#   windlass check FILE                    checks this file
#   windlass render FILE --env production  prints the Kubernetes objects
#
# To adapt it, change registries, domains, contexts, the chain id, and the sources of secrets. Omitted keys have defaults; an
# editor with YAML support completes and explains every key.
name: xai-blockchain

components:
  node: # the StatefulSet xai-blockchain-node: 1 to 2 CPUs, 2Gi to 4Gi and a volume of 100Gi for each node
    kind: chain
    replicas: 3 # the minimum that tolerates the loss of one
    servicePrefix: xai-blockchain # the Services xai-blockchain-rpc, -ws, -p2p, -metrics and -headless
    loadBalancers: { p2p: true } # anyone with the same genesis may join as a peer
    config: # of a single node; changes are rolled out one node at a time
      maxPeers: 50
      rateLimitPerSecond: 2000 # for all clients together; the ingress limits each of them
      allowedOrigins: [https://wallet.example.com]
    consensus: # of all nodes; changes are scheduled at a height, under `upgrades`
      chainId: 92001 # must be unique: wallets identify the network by it
      initialDifficultyHexDigits: 4
      blockTimeSeconds: 12
    autoscaling: # by CPU, memory, peers, sync lag and pending transactions
      maxReplicas: 10
    keys: { from: external, store: vault, key: xai-blockchain/node-keys, property: key } # one per node, created by `windlass keys`
    storage:
      size: 100Gi
      class: fast # defaults to the cluster's StorageClass; or set a provisioner to create one
    backup:
      method: snapshot # made by the cluster's storage; or `archive`, written by a program
      schedule: "0 */6 * * *"
      keep: 28
      recoveryPointHours: 12 # maximum data loss; below, the maximum duration of a restore
      recoveryTimeMinutes: 60
    pod:
      priority: critical # nodes are evicted last when the cluster is full
      labels: { component: node } # for `kubectl logs -l component=node`
    patches: # the load balancer accepts peers on 8545 as well as 30303
      - kind: Service
        name: xai-blockchain-p2p
        merge: { spec: { ports: [{ name: p2p-direct, port: 8545, targetPort: p2p, protocol: TCP, appProtocol: tcp }] } }

  entry:
    kind: ingress
    class: traefik
    controller: { kind: traefik, namespace: traefik } # namespace of its pods
    host: rpc.example.com
    tls: { issuer: letsencrypt } # a ClusterIssuer of cert-manager; or { secret: NAME }
    rateLimitPerSecond: 100 # per client
    origins: [https://wallet.example.com]
    basicAuth: { from: external, store: vault, key: xai-blockchain/rpc-users, property: htpasswd } # if omitted, anyone may call
    routes:
      - { component: node, port: rpc }
      - { path: /ws, component: node, port: ws }

  monitoring:
    kind: monitoring
    alerts: # both secrets must exist in the namespace
      slack: { channel: "#xai-alerts", secret: { name: alerting, key: slack-webhook } }
      pagerduty: { secret: { name: alerting, key: pagerduty-key } } # critical alerts only

  watcher: # sends a message when a problem lasts, and when it is over
    kind: watcher
    enabled: false # each environment chooses
    notify: [{ kind: slack, url: { from: existing, name: alerting, key: slack-webhook } }]
    heartbeat: { from: external, store: vault, key: xai-blockchain/watcher, property: heartbeat-url }

environments:
  production:
    target: { kubernetes: { context: production, namespace: xai-blockchain } }
    registry: registry.example.com/xai # `deploy` builds the images of Windlass and pushes them there
    images: &released # by digest, so that exactly the tested images run; these digests are examples
      restic/restic:0.18.1: "@sha256:5b2c0e7a91d34f68a0c7e1b9d24f8a63c5e09b7d1f4a28c6e3b5d7091a2c4e6f"
    preflight: { minNodes: 3, minNodeCpus: 4, minNodeMemoryGi: 8, minFreeStorageGi: 200 }
    overrides:
      components:
        node:
          backup:
            copies: # encrypted, outside the cluster: they survive the loss of the namespace or of the region
              to: s3:https://s3.example.com/xai-copies
              password: { from: external, store: vault, key: xai-blockchain/copies, property: password }
              secrets:
                aws-access-key-id: { from: external, store: vault, key: xai-blockchain/copies, property: access-key-id }
                aws-secret-access-key:
                  { from: external, store: vault, key: xai-blockchain/copies, property: secret-access-key }
              class: fast-temporary # like `fast`, but it deletes released volumes
        entry: { form: gateway } # nodes need no `rollout`: one with a new image must answer like an old one
        watcher: { enabled: true }

  staging:
    target: { kubernetes: { context: staging, namespace: xai-blockchain-staging } }
    registry: registry.example.com/xai
    images: *released
    preflight: { minNodes: 3, minNodeCpus: 2, minNodeMemoryGi: 4, minFreeStorageGi: 60 }
    overrides:
      components:
        node:
          consensus: { chainId: 92002 } # so that transactions signed here are invalid in production
          autoscaling: { maxReplicas: 5 }
          resources: { requests: { cpu: 500m, memory: 1Gi } }
          storage: { size: 20Gi }
        entry: # uses the Gateway API, which has no limits or passwords; staging is not reachable from outside
          host: rpc.staging.example.com
          form: gateway
          class: envoy
          controller:
            { kind: nginx, namespace: envoy-gateway-system, labels: { app.kubernetes.io/managed-by: envoy-gateway } }
          basicAuth: null

  test: # production at a small size, without a secret store, receivers of alerts or copies outside the cluster
    target: { kubernetes: { context: c1, namespace: xai-blockchain-test } }
    registry: localhost:5001
    preflight: { minNodes: 3, minNodeCpus: 2, minNodeMemoryGi: 2, minFreeStorageGi: 1 }
    overrides:
      components:
        node:
          config: { mining: { maxHashesPerSecond: 2000 } } # limits the CPU time of a node
          consensus: { chainId: 92003, blockTimeSeconds: 2, initialDifficultyHexDigits: 3.4, developmentAccounts: 10 }
          autoscaling: { maxReplicas: 5 }
          keys: null # each node creates its own
          resources: { requests: { cpu: 500m, memory: 448Mi }, limits: { cpu: "1", memory: 512Mi } }
          storage: { size: 1Gi, class: null }
        entry: { host: rpc.test.example.com, form: gateway, basicAuth: null }
        monitoring: { alerts: null }
        watcher: { enabled: true, notify: [], heartbeat: null }

  laptop: # three nodes on this machine; needs nothing but Windlass
    target: local
    tier: test
    overrides:
      components:
        node:
          ports: { p2p: 30303, rpc: 8545, ws: 8546 } # tools look for JSON-RPC on 8545
          config: { mining: { maxHashesPerSecond: 2000 } }
          consensus:
            chainId: 92004
            blockTimeSeconds: 2
            initialDifficultyHexDigits: 3.4
            developmentAccounts: 10 # funded accounts with public keys
          keys: null
          backup: null
        entry: { enabled: false }
        monitoring: { enabled: false }
