# yaml-language-server: $schema=./windlass.schema.json
#
# Anomaly detection on one machine, with Redis, Kafka and Prometheus as containers. Docker or Podman runs them. The
# transactions of a chain go through Kafka to the detector, which keeps what it finds in Redis.
#
#   windlass up FILE           starts them
#   http://127.0.0.1:9091      the page of Prometheus
name: programs-anomaly

components:
  node:
    kind: chain
    replicas: 1 # enough to try things out
    ports: { p2p: 30303, rpc: 8545, ws: 8546 }
    consensus: { blockTimeSeconds: 2, initialDifficultyHexDigits: 4, developmentAccounts: 10 }

  traffic:
    kind: service
    image: builtin:traffic
    needs: [node]

  redis:
    kind: database
    image: docker.io/library/redis:8
    args: [--protected-mode, "no", --dir, /data, --appendonly, "yes"] # so that a crash keeps the alerts
    ports: { redis: 6379 }

  kafka:
    kind: database
    image: docker.io/apache/kafka:4.1.0
    dataPath: /var/lib/kafka/data
    ports: { kafka: 9092, containers: 19092 } # Kafka tells its clients where to connect, and containers need another name
    env:
      KAFKA_ADVERTISED_LISTENERS: PROGRAMS://localhost:9092,CONTAINERS://host.docker.internal:19092,BROKER://localhost:9094
      KAFKA_LISTENERS: PROGRAMS://:9092,CONTAINERS://:19092,CONTROLLER://:9093,BROKER://:9094
      KAFKA_LISTENER_SECURITY_PROTOCOL_MAP: PROGRAMS:PLAINTEXT,CONTAINERS:PLAINTEXT,CONTROLLER:PLAINTEXT,BROKER:PLAINTEXT
      KAFKA_INTER_BROKER_LISTENER_NAME: BROKER # inside its container, where `--free-ports` moves nothing
      KAFKA_CONTROLLER_LISTENER_NAMES: CONTROLLER
      KAFKA_CONTROLLER_QUORUM_VOTERS: 1@localhost:9093
      KAFKA_PROCESS_ROLES: broker,controller
      KAFKA_NODE_ID: "1"
      KAFKA_OFFSETS_TOPIC_REPLICATION_FACTOR: "1"
      KAFKA_TRANSACTION_STATE_LOG_REPLICATION_FACTOR: "1"
      KAFKA_TRANSACTION_STATE_LOG_MIN_ISR: "1"
      KAFKA_LOG_DIRS: /var/lib/kafka/data

  export: # writes each transaction of the chain to the topic `transactions`
    kind: service
    image: docker.io/blockchainetl/ethereum-etl:2
    args:
      - stream
      - --entity-types=transaction
      - --provider-uri=http://$(NODE_HOST):$(NODE_PORT)
      - --output=kafka/host.docker.internal:19092
      - --last-synced-block-file=/data/last-block
      - --period-seconds=2
    needs: [node, kafka]

  detector:
    kind: detector
    cache: redis
    config: { parallelScoring: true } # scoring and the rules read the topic in a consumer group each
    sources:
      - { kind: blocks, path: mainnet-sample } # to train on
      - { kind: kafka, component: kafka, topic: transactions }

  prometheus:
    kind: service
    phase: support
    image: docker.io/prom/prometheus:v3.5.0
    args: [--config.file=$(WINDLASS_CONFIG_FILE), --storage.tsdb.path=/prometheus, "--web.listen-address=:9091"]
    ports: { http: 9091 }
    healthPath: /-/ready
    checks: [{ get: "/api/v1/query?query=up", expect: { field: status, equals: success } }]
    talksTo: [node, detector] # reaches them as host.docker.internal
    config:
      global: { scrape_interval: 5s }
      scrape_configs:
        - { job_name: node, static_configs: [{ targets: ["host.docker.internal:9090"] }] }
        - {
            job_name: detector,
            metrics_path: /api/metrics,
            static_configs: [{ targets: ["host.docker.internal:8000"] }],
          }

environments:
  local:
    target: local
