# yaml-language-server: $schema=./windlass.schema.json
#
# Anomaly detection on a stream of transactions: consumers read them from Kafka and score them, Redis stores the shared
# results, and an API behind an ingress serves them.
#
#   windlass up FILE                       starts the environment `laptop` on this machine
#   windlass check FILE                    checks this file
#   windlass render FILE --env production  prints the Kubernetes objects
#
# For Kafka and Redis on one machine, see `windlass init --from programs-anomaly`.
#
# To adapt it, change registries, domains, contexts, the addresses of Kafka, and the sources of secrets. Omitted keys have
# defaults; an editor with YAML support completes and explains every key.
name: anomaly-detection

components:
  redis: # predictions, anomalies and labels that all replicas share, and the progress of the consumers
    kind: cache
    image: redis:8.2
    servicePrefix: redis-service
    replicas: 3 # a master, two replicas and their Sentinels; 1 for a single server
    password: { from: external, store: vault, key: anomaly-detection/redis, property: password } # for clients, probes and the exporter
    config:
      maxMemoryMiB: 2048 # the memory limit must be at least a quarter higher
    storage: { size: 10Gi }

  kafka:
    kind: broker
    form: external # existing brokers, such as those of Strimzi; or `brokers` of the stack
    bootstrap: [kafka-0.example.com:9092, kafka-1.example.com:9092, kafka-2.example.com:9092]
    topics:
      blockchain-transactions: { partitions: 8 }
      blockchain-transactions-dead-letter: { partitions: 1, retentionHours: 720 } # invalid messages, for manual inspection

  api:
    kind: detector
    role: api
    replicas: 3
    cache: redis
    sources: &sources
      - { kind: blocks, path: mainnet-sample } # real blocks bundled with Windlass, for training
      - { kind: kafka, component: kafka, topic: blockchain-transactions }
    config: &settings
      parallelScoring: true # all consumers share the scoring, and one of them also runs the rules
      buffer: { maxSize: 10000, ttlSeconds: 3600 }
    front: { name: anomaly-detection-api-service, port: 80 }
    autoscaling: { maxReplicas: 10, cpuPercent: 70, memoryPercent: 80 }
    pod: { labels: { component: api } } # for `kubectl logs -l component=api`

  consumer:
    kind: detector
    role: consumer
    replicas: 2
    cache: redis
    sources: *sources
    config: *settings
    autoscaling: { maxReplicas: 8, cpuPercent: 75, memoryPercent: 85, consumerLag: 1000 } # by the lag of scoring; at most one for each partition
    resources: { requests: { cpu: 500m, memory: 1Gi }, limits: { cpu: "2", memory: 4Gi } }
    pod: { labels: { component: consumer } }

  entry:
    kind: ingress
    class: traefik
    controller: { kind: traefik, namespace: traefik } # namespace of its pods
    host: anomalies.example.com
    tls: { issuer: letsencrypt } # a ClusterIssuer of cert-manager; or { secret: NAME }
    balancing: client-address # each client keeps its replica; or sticky (a cookie), ewma or round-robin
    rateLimitPerSecond: 100 # per client, like the connections
    connectionsPerClient: 50
    basicAuth: { from: external, store: vault, key: anomaly-detection/api-users, property: htpasswd } # or give the API `apiKeys`
    routes:
      - { component: api, port: api }

  monitoring:
    kind: monitoring
    alerts: # both secrets must exist in the namespace
      slack: { channel: "#anomaly-alerts", secret: { name: alerting, key: slack-webhook } }
      pagerduty: { secret: { name: alerting, key: pagerduty-key } } # critical alerts only

  watcher: # reports problems that last, and the alerts about the detector's `monitors` and `ownAddresses`
    kind: watcher
    enabled: false # each environment chooses
    notify:
      - kind: slack
        url: { from: existing, name: alerting, key: slack-webhook }
    heartbeat: { from: external, store: vault, key: anomaly-detection/watcher, property: heartbeat-url }
    # alerts: [{ component: api }] # adds the detector's alerts about strangers

environments:
  production:
    target: { kubernetes: { context: production, namespace: blockchain-anomaly-detection } }
    registry: registry.example.com/anomaly # `deploy` builds the images of Windlass and pushes them there
    images: &released # by digest, so that exactly the tested images run; these digests are examples
      redis:8.2: "@sha256:34fb46c847bb9df96e5205a39d382f648a6e8dce1e014cd85b4ca6a88d88ed03"
      oliver006/redis_exporter:v1.80.0: "@sha256:6f03db2c8e83e7eef5f97fc80513a6144b9bac96783f2e248d62ca34310520d2"
      haproxy:3.2: "@sha256:1ec7a95ec8fd1f4d0c35f7a1eeb9b4e2ac8d9f7b6b9a35d2c8e2d6f9c0a4b713"
      restic/restic:0.18.1: "@sha256:5b2c0e7a91d34f68a0c7e1b9d24f8a63c5e09b7d1f4a28c6e3b5d7091a2c4e6f"
    preflight: { minNodes: 3, minNodeCpus: 4, minNodeMemoryGi: 8, minFreeStorageGi: 20 }
    overrides:
      components:
        redis: # labels cannot be computed again
          backup:
            method: snapshot
            copies: # encrypted, outside the cluster: they survive the loss of the namespace or of the region
              to: s3:https://s3.example.com/anomaly-copies
              password: { from: external, store: vault, key: anomaly-detection/copies, property: password }
              secrets:
                aws-access-key-id:
                  { from: external, store: vault, key: anomaly-detection/copies, property: access-key-id }
                aws-secret-access-key:
                  { from: external, store: vault, key: anomaly-detection/copies, property: secret-access-key }
        entry: { form: gateway }
        watcher: { enabled: true }

  staging:
    target: { kubernetes: { context: staging, namespace: blockchain-anomaly-detection-staging } }
    registry: registry.example.com/anomaly
    images:
      <<: *released
      apache/kafka:4.1.0: "@sha256:cbbf241eebedba6fd5e657b3c560fc9dd63c0d3e0de6f816be60e86157ec872c"
    preflight: { minNodes: 3, minNodeCpus: 2, minNodeMemoryGi: 4, minFreeStorageGi: 20 }
    overrides:
      components:
        redis:
          config: { maxMemoryMiB: 512 }
          resources: { requests: { memory: 640Mi }, limits: { memory: 768Mi } }
        kafka:
          form: brokers
          resources: { requests: { memory: 1Gi }, limits: { memory: 2Gi } }
          storage: { size: 10Gi }
        api: { replicas: 2, autoscaling: { maxReplicas: 4 } }
        consumer: { autoscaling: { maxReplicas: 4 } }
        entry: { host: anomalies.staging.example.com }

  test: # production at a small size, with its own broker, and without a secret store, receivers or copies
    target: { kubernetes: { context: c1, namespace: blockchain-anomaly-detection-test } }
    registry: localhost:5001
    images:
      redis:8.2: redis:7
    preflight: { minNodes: 3, minNodeCpus: 2, minNodeMemoryGi: 2, minFreeStorageGi: 1 }
    overrides:
      components:
        redis:
          replicas: 1
          backup: { method: snapshot }
          password: { from: literal, value: only-for-tests, test: true }
          config: { maxMemoryMiB: 64 }
          resources: { requests: { cpu: 10m, memory: 48Mi }, limits: { cpu: 500m, memory: 128Mi } }
          storage: { size: 1Gi }
        kafka:
          form: brokers
          replicas: 1
          env: { KAFKA_HEAP_OPTS: -Xms192m -Xmx192m }
          resources: { requests: { cpu: 50m, memory: 320Mi }, limits: { cpu: "1", memory: 640Mi } }
          storage: { size: 1Gi }
        api:
          replicas: 2
          autoscaling: { maxReplicas: 3 }
          resources: &small { requests: { cpu: 500m, memory: 384Mi }, limits: { cpu: "1", memory: 768Mi } }
        consumer:
          replicas: 1
          autoscaling: { maxReplicas: 4 }
          resources: *small
        entry:
          host: anomalies.test.example.com
          form: gateway
          basicAuth: { from: literal, value: "tester:{SHA}//lkd1GPL38JvMjE85VOw2cmiiI=", test: true } # password: only-for-tests
        monitoring: { alerts: null }
        watcher: { enabled: true, notify: [], heartbeat: null }

  laptop: # one detector on this machine, which replays a real theft; needs nothing but Windlass
    target: local
    tier: test
    overrides:
      components:
        api:
          role: all # also does the work of the consumers
          replicas: 1
          cache: null # uses its embedded store
          sources:
            - { kind: blocks, path: mainnet-sample }
            - { kind: blocks, path: nomad-sample } # the start of the Nomad bridge exploit, bundled with Windlass
          config: { parallelScoring: null }
        consumer: { enabled: false }
        redis: { enabled: false }
        kafka: { enabled: false }
        entry: { enabled: false }
        monitoring: { enabled: false }
