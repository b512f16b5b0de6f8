# yaml-language-server: $schema=./windlass.schema.json
#
# Four validators of CometBFT on this machine, with its example application. It needs `cometbft` on the PATH:
#
#   go install github.com/cometbft/cometbft/cmd/cometbft@v1.0.1
#   windlass up FILE      starts them
#   windlass deploy FILE  after a change, replaces one at a time while the others make blocks
#
# For a chain of your own, replace `run`; for a cluster, add an `image` and `pod.command`.
name: cometbft

components:
  keys: # creates the keys and the genesis, once
    kind: job
    phase: infrastructure
    run:
      - sh
      - -ec
      - |
        cd "$WINDLASS_DATA_DIR"
        [ ! -d net ] || exit 0
        rm -rf new
        cometbft testnet --v 4 --o new --populate-persistent-peers=false
        for home in new/node*; do cometbft show-node-id --home "$home" >"$home/id"; done
        mv new net

  node:
    kind: chain
    client: custom
    facts: cometbft # how to ask a node, and the quorum: more than two thirds of the voting power
    replicas: 4 # the fewest validators of equal power that can spare one
    blockSeconds: 1
    lastVote: data/priv_validator_state.json # a node does not start while this file is missing or older
    ports: { rpc: 26657, p2p: 26656 } # of node-0; each further node adds 10
    needs: [keys]
    args: [--proxy_app, kvstore, --p2p.pex=false]
    run:
      - sh
      - -ec
      - |
        net=$WINDLASS_DATA_DIR/../keys-0/net number=0 peers=
        [ -d "$WINDLASS_DATA_DIR/config" ] || cp -r "$net/node${WINDLASS_NAME##*-}/." "$WINDLASS_DATA_DIR"
        for address in $(echo "$WINDLASS_PEERS" | tr , ' '); do
          peers=$peers,$(cat "$net/node$number/id")@$address number=$((number + 1))
        done
        exec cometbft start --home "$WINDLASS_DATA_DIR" --p2p.persistent_peers "${peers#,}" \
          --p2p.laddr "tcp://127.0.0.1:$WINDLASS_P2P_PORT" --rpc.laddr "tcp://127.0.0.1:$WINDLASS_RPC_PORT" "$@"
      - start

environments:
  local:
    target: local
