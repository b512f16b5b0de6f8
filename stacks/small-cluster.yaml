# yaml-language-server: $schema=./windlass.schema.json
#
# A chain and its detector, on this machine and in a small cluster such as kind or k3s. The cluster needs only a default
# storage class, and a registry that this machine can push to.
#
#   windlass up FILE                      runs it on this machine
#   windlass deploy FILE --env cluster    builds and pushes the images, deploys and verifies
name: small

components:
  node:
    kind: chain
    replicas: 3 # the minimum that tolerates the loss of one
    ports: { p2p: 30303, rpc: 8545, ws: 8546 }
    config: { mining: { maxHashesPerSecond: 2000 } } # limits the CPU time of a node
    consensus:
      blockTimeSeconds: 2
      initialDifficultyHexDigits: 3.4
      developmentAccounts: 10 # funded accounts with public keys: only for tests
      alloc: # the first account of the mnemonic `test … junk`, which is public too; on this machine `up` funds it anyway
        "0xf39Fd6e51aad88F6F4ce6aB8827279cffFb92266": "10000000000000000000000"

  detector:
    kind: detector
    sources:
      - { kind: blocks, path: mainnet-sample } # real blocks bundled with Windlass, for training
      - { kind: node, component: node }
    config:
      traceSuspects: true # asks the node for the traces and balances of a few suspect transactions

environments:
  local:
    target: local

  cluster:
    target: { kubernetes: { context: kind-kind, namespace: small } } # `kubectl config get-contexts` lists yours
    registry: localhost:5001 # as in the guide of kind; the machines of the cluster must pull from the same name
    tier: test
    preflight: { minNodes: 1, minNodeCpus: 2, minNodeMemoryGi: 2, minFreeStorageGi: 5 }
    overrides:
      components:
        node:
          resources: { requests: { cpu: 50m, memory: 192Mi }, limits: { cpu: "1", memory: 512Mi } }
          storage: { size: 1Gi }
        detector:
          resources: { requests: { cpu: 50m, memory: 192Mi }, limits: { cpu: "1", memory: 768Mi } }
          storage: { size: 1Gi }
