# shellcheck shell=bash disable=SC2154
# Installs and starts what the suites need. `.ci/run` reads this file, and sets `work`, `shared`, `servers` and `started`.

# Programs that check what is rendered, and a browser for the web page; tests use those that they find.
tools() (
  mkdir -p "$work/tools" && cd "$work" &&
    if [ -d "$shared" ]; then
      "$shared/tools/unpack" "$work/tools" >/dev/null
    else
      micromamba create -y -q -p "$work/linters" -c conda-forge kubernetes-helm=3 actionlint && cp linters/bin/{helm,actionlint} tools/
    fi &&
    apt-get update -qq && apt-get install -y -qq --no-install-recommends chromium haproxy iproute2 jq lz4 openssl zstd >/dev/null &&
    { command -v kubectl >/dev/null || apt-get install -y -qq kubernetes-client >/dev/null; } &&
    apt-get download -qq prometheus caddy &&
    dpkg-deb --extract caddy_*.deb caddy && mv caddy/usr/bin/caddy tools/ &&
    dpkg-deb --extract prometheus_*.deb prometheus && mv prometheus/usr/bin/promtool tools/ &&
    # The version of restic that the pods of users run.
    micromamba create -y -q -p "$work/conda" -c conda-forge restic=0.18.1 shellcheck docker-compose && cp conda/bin/{restic,docker-compose} tools/ &&
    ln -s "$work/conda/bin/shellcheck" tools/
)

# What Podman needs to run containers in a sandbox, as root.
containers=$work/containers.conf
printf '[containers]\ndefault_ulimits = ["nofile=1024:1024", "nproc=1024:1024"]\n[engine]\nruntime = "runc"\n' >"$containers"

chains() {
  local bin
  bin=$("$servers/chains" "$@") && export PATH=$bin:$PATH
}
prepare_geth() { command -v geth || chains geth; }
prepare_score() { command -v kube-score || GOBIN=$work/tools go install github.com/zegl/kube-score/cmd/kube-score@v1.20.0; }
prepare_cometbft() { chains cometbft; }
prepare_litecoin() { chains litecoind; }
prepare_minid() { chains minid; }

# Lodestar 1.5.1 needs Node.js 20.
prepare_lodestar() {
  local node
  [ ! -x "${LODESTAR_HOME:-$work/lodestar}/node_modules/.bin/lodestar" ] || return 0
  export LODESTAR_HOME=$work/lodestar
  mkdir -p "$LODESTAR_HOME" && cp "$servers"/lodestar/package*.json "$LODESTAR_HOME" || return
  for node in $(type -ap node); do [[ $("$node" --version) != v20.* ]] || ln -sfn "$node" "$LODESTAR_HOME/node"; done
  (cd "$LODESTAR_HOME" && [ -x node ] && PATH=$PWD:$PATH npm install --silent --ignore-scripts --prefer-offline --no-audit &&
    PATH=$PWD:$PATH npm rebuild --silent snappy)
}

# The other tests have Debian's Caddy, which is years older than the one that users download.
prepare_caddy() { micromamba create -y -q -p "$work/newest-caddy" -c conda-forge caddy && on_newest_caddy caddy version; }

# conda-forge has no mongosh.
prepare_databases() {
  # PostgreSQL does not run as root, so another user must reach its programs.
  chmod go+x "$work" &&
    micromamba create -y -q -p "$work/mongodb" -c conda-forge mongodb mongo-tools &&
    micromamba create -y -q -p "$work/postgresql" -c conda-forge postgresql &&
    micromamba create -y -q -p "$work/older-postgresql" -c conda-forge postgresql=13 &&
    export OLDER_POSTGRES=$work/older-postgresql/bin &&
    npm install --silent --ignore-scripts --no-audit --prefix "$work/mongosh" mongosh@2 &&
    ln -sf "$work"/mongodb/bin/mongo* "$work/mongosh/node_modules/.bin/mongosh" \
      "$work"/postgresql/bin/{initdb,pg*,postgres,psql,vacuumdb} "$work/tools"
}

# The stored data of 0.6.0 has the files of this major version.
prepare_postgres() { ls /usr/lib/postgresql/15/bin/postgres || apt-get install -y -qq --no-install-recommends postgresql-15 >/dev/null; }

# That of 0.7.0 has a cache.
prepare_redis() { command -v redis-server || apt-get install -y -qq --no-install-recommends redis-server >/dev/null; }

prepare_cases() { ls -d "$RPC_CONFORMANCE" "$STATE_TESTS"; }
prepare_previous() { export PREVIOUS_RELEASE=$work/previous && script scripts/ci/build-previous.ts "$PREVIOUS_RELEASE"; }

# sshd is only unpacked, because its package would start a server.
prepare_ansible() (
  apt-get install -y -qq --no-install-recommends ansible-core libwrap0 openssh-client >/dev/null && cd "$work" &&
    apt-get download -qq openssh-server && dpkg-deb --extract openssh-server_*.deb ssh && mv ssh/usr/sbin/sshd tools/ &&
    { id sshd >/dev/null 2>&1 || useradd --system --shell /usr/sbin/nologin sshd; }
)

service() { "$servers/service" "$@"; }

prepare_services() {
  local name address
  SERVICES_STATE=$(realpath -m "${SERVICES_STATE:-/var/tmp/services}")
  export SERVICES_STATE SERVICE_FAULT=$servers/service KAFKA_CLASSES=$SERVICES_STATE/kafka-jars
  for name in kafka redis; do
    kill -0 "$(cat "$SERVICES_STATE/$name/pid" 2>/dev/null)" 2>/dev/null || started+=("service down $name")
    address=$(service up "$name") || return 1
    export "${address?}"
  done
}

cluster() { "$shared/cluster/cluster" "$@"; }

# A cluster whose nodes are ready belongs to another user, and stays. One whose processes were killed still says that it is up.
own_cluster() {
  cluster exec kubectl wait --for=condition=Ready node --all --timeout=20s >/dev/null 2>&1 && return
  started+=('cluster down')
  ! cluster exec true 2>/dev/null || cluster down
}

prepare_cluster() {
  # What kills nodes and API servers, for the tests that want to see it.
  export CLUSTER_FAULT=$shared/cluster/cluster
  export BUILDAH_ISOLATION=chroot STORAGE_DRIVER=overlay
  own_cluster
  cluster up && cluster crds && cluster ingress && own_images
}

own_images() {
  local names only=()
  # The required suites run no other image of ours.
  [ "${mode-}" != required ] || only=(stand-in)
  npm run --silent images -- "${only[@]}" >"$work/images" && mapfile -t names <"$work/images" && cluster push "${names[@]}"
}

# The images of others that the stacks run in their test environment, or that stand beside one.
other_images() {
  local name
  for name in "$@"; do "$shared/cluster/images" build "$name" || return 1; done &&
    mkdir -p "$work/backup-tools" && cp "$(command -v kubectl)" "$(command -v restic)" "$work/backup-tools" &&
    buildah bud --quiet -f test/cluster/backup-tools.Containerfile -t docker.io/library/backup-tools:1 "$work/backup-tools" >/dev/null &&
    cluster push docker.io/library/backup-tools:1 &&
    buildah bud --quiet -f test/cluster/haproxy.Containerfile -t docker.io/library/haproxy:3.2 test/cluster >/dev/null &&
    cluster push docker.io/library/haproxy:3.2
}

prepare_addons() { cluster operators && other_images redis prometheus postgres; }
# The templates name these two images, whose registries cannot be reached.
prepare_templates() {
  local exporter=docker.io/oliver006/redis_exporter:v1.80.0
  prepare tutorial &&
    buildah bud --quiet -f test/cluster/kubectl.Containerfile -t registry.k8s.io/kubectl:v1.34.2 "$work/backup-tools" >/dev/null &&
    buildah bud --quiet -f test/cluster/redis-exporter.Containerfile -t $exporter test/cluster >/dev/null && cluster push $exporter
}
prepare_kafka() { "$shared/cluster/images" build kafka; }
prepare_ethereum() { other_images geth lodestar && export ETHEREUM_IMAGES=1; }

install_podman() { apt-get install -y -qq --no-install-recommends podman runc iptables iproute2 >/dev/null; }
# Podman finds the images that were built for the cluster.
prepare_podman() { "$shared/cluster/images" build postgres && install_podman; }

# The guides share one installation of the command, because packing it twice at once would write to the same folder.
prepare_installed() { export INSTALLED_PREFIX=$work/installed && test/guides/runner/install-command "$INSTALLED_PREFIX"; }

# No registry of npm can be reached from the networks of the guides, so they install from the cache.
prepare_tutorial() {
  mkdir -p "$work/tutorial" && jq '{optionalDependencies}' package.json >"$work/tutorial/package.json" &&
    npm install --silent --prefix "$work/tutorial" ethers@6 solc@0.8 &&
    npm install --silent --prefix "$work/tutorial" solc@0.8.28 @openzeppelin/contracts@5 @safe-global/safe-smart-account@1.5
}

# forge would download its compiler, so it gets the one from npm.
install_dapp_tools() {
  local tools=$work/dapp-tools
  npm install --silent --prefix "$tools" pnpm@10 solc@0.8.28 @foundry-rs/forge@1 @foundry-rs/anvil@1 &&
    mkdir -p "$work/tools" && cp "$servers/solc.cjs" "$tools" &&
    ln -sf "$tools/node_modules/.bin/pnpm" "$tools"/node_modules/@foundry-rs/anvil-*/bin/anvil "$work/tools" &&
    printf '#!/bin/sh\nFOUNDRY_OFFLINE=true FOUNDRY_SOLC=%q exec %q "$@"\n' \
      "$tools/solc.cjs" "$tools"/node_modules/@foundry-rs/forge-*/bin/forge >"$work/tools/forge" &&
    chmod +x "$work/tools/forge"
}

# The guide of the dapp runs without a network, on pnpm's store and a folder of wheels.
prepare_dapp() {
  local packages project
  { compgen -G '/usr/lib/postgresql/*/bin/initdb' && python3 -c 'import ensurepip'; } >/dev/null 2>&1 ||
    apt-get install -y -qq --no-install-recommends postgresql python3-venv >/dev/null || return
  install_dapp_tools && python3 -m venv "$work/dapp/venv" || return
  # Under an older Node.js, pnpm would skip Hardhat's native package.
  for packages in 'ethers@6 solc@0.8 knex@3 pg@8 vite@6 express@4' express@5 \
    'hardhat@3 @nomicfoundation/hardhat-ignition@3 solc@0.8.28'; do
    project=$(mktemp -d "$work/dapp/packages-XXXX") && echo '{}' >"$project/package.json" &&
      PATH=$PWD/node_modules/.bin:$PATH xargs "$work/tools/pnpm" --silent --dir "$project" add <<<"$packages" || return
  done
  "$work/dapp/venv/bin/pip" download --quiet --dest "$work/dapp/wheels" itsdangerous==2.0.1 &&
    "$work/dapp/venv/bin/pip" download --quiet --dest "$work/dapp/wheels" itsdangerous==2.2.0
}

# Without ../shared, these replace the preparations of the same name. They install nothing into the cluster of KUBECONFIG.
given_cluster() {
  "$servers/check-cluster" traefik gateway-api metrics-server node:24-bookworm-slim &&
    REGISTRY=http://$REGISTRY npm run --silent images -- --push
}
given_addons() {
  "$servers/check-cluster" cert-manager custom-metrics external-secrets prometheus-operator snapshot-controller \
    redis:7 prom/prometheus:v2.42.0 postgres:15 backup-tools:1 haproxy:3.2
}
given_templates() { prepare tutorial && "$servers/check-cluster" oliver006/redis_exporter:v1.80.0; }
given_kafka() { "$servers/check-cluster" apache/kafka:4.1.0; }
given_ethereum() {
  "$servers/check-cluster" snapshot-controller ethereum/client-go:v1.17.10 chainsafe/lodestar:v1.5.1 backup-tools:1 &&
    export ETHEREUM_IMAGES=1
}
given_podman() { install_podman && on_podman podman pull --quiet docker.io/library/{node:24-bookworm-slim,postgres:15}; }
