/** A part of the product, as docs/reference/maturity.md lists it. The texts are Markdown, with links relative to that page. */
export interface Part {
  readonly name: string
  /** The status that the part has once all its suites have passed. */
  readonly status: 'tested' | 'maintained' | 'experimental'
  /** The names of its suites in scripts/ci/suites.ts. Every suite belongs to one part. */
  readonly suites?: readonly string[]
  readonly runsAgainst: string
  readonly hasNeverRunAgainst?: string
}

export const parts: readonly Part[] = [
  {
    name: 'The command, its decisions and its web page',
    status: 'tested',
    suites: ['simulations', 'package', 'browser'],
    runsAgainst: 'the packed command, Chromium; a simulated target for every step of a release',
    hasNeverRunAgainst: 'other browsers',
  },
  {
    name: '[Data and running stacks of earlier releases](../upgrading.md)',
    status: 'tested',
    suites: ['stored-data', 'cluster-stored-data', 'cluster-stored-data-rest', 'upgrade'],
    runsAgainst: 'what each release has stored, on one machine and on Kubernetes',
  },
  {
    name: 'The templates [`xai`](../systems/xai.md), [`anomaly`](../systems/anomaly.md) and [`lucid`](../systems/lucid.md)',
    status: 'tested',
    suites: ['xai-guide', 'anomaly-guide', 'lucid-guide', 'laptop-guides', 'cluster-stacks'],
    runsAgainst: 'their guides, followed literally on a laptop and on Kubernetes',
    hasNeverRunAgainst: 'Grafana',
  },
  {
    name: '[Programs with `prepare`](../setup/programs.md)',
    status: 'tested',
    suites: ['edits', 'releases', 'dapp-guide'],
    runsAgainst: 'Node.js and Python services, pnpm, Hardhat, Foundry, Ponder, PostgreSQL, Caddy',
    hasNeverRunAgainst: 'macOS, Windows',
  },
  {
    name: '[Programs that run in place](programs.md), without `prepare`',
    status: 'maintained',
    suites: ['slow', 'changes'],
    runsAgainst: 'Node.js services and shell scripts',
  },
  {
    name: '[Containers](../setup/programs.md)',
    status: 'tested',
    suites: ['docker', 'podman'],
    runsAgainst: 'Docker 20.10, Podman',
    hasNeverRunAgainst: 'Docker Desktop',
  },
  {
    name: '[The takeover of compose projects](../setup/compose.md)',
    status: 'maintained',
    suites: ['docker-edits', 'docker-server', 'audit'],
    runsAgainst: 'Docker Compose on Docker and Podman',
    hasNeverRunAgainst: 'Compose 1 and `podman-compose`, which are refused',
  },
  {
    name: '[One server](../setup/server.md)',
    status: 'tested',
    suites: ['newest-caddy', 'test-requests', 'kills', 'damaged-records', 'full-disk'],
    runsAgainst: 'Caddy; systemd and sshd in one-off trials (the test suites simulate reboots)',
    hasNeverRunAgainst: "Let's Encrypt itself; `up --boot` without root",
  },
  {
    name: '[Kubernetes](../setup/kubernetes.md)',
    status: 'tested',
    suites: [
      'cluster-smoke',
      'cluster-test-requests',
      'cluster-deploy',
      'cluster-edits',
      'cluster-failed-releases',
      'target-contract',
      'cluster-objects',
      'cluster-access',
      'cluster-serving',
      'tutorial',
    ],
    runsAgainst:
      'Kubernetes 1.34 with three nodes, Traefik 3.6, cert-manager, External Secrets, the Prometheus operator',
    hasNeverRunAgainst: 'kind, which the tutorial suggests; other Kubernetes versions',
  },
  {
    name: 'Interrupted commands and lost machines on Kubernetes',
    status: 'tested',
    suites: ['cluster-kills', 'cluster-lost-machines', 'cluster-lost-servers'],
    runsAgainst: 'killed commands; power cuts of nodes, of the API server and of the registry',
  },
  {
    name: '[Charts and manifests](../setup/adopt.md)',
    status: 'tested',
    suites: ['cluster-beside-helm', 'cluster-same-as-helm', 'cluster-test-pods', 'cluster-adoption'],
    runsAgainst: 'releases installed by Helm 3 and kubectl',
    hasNeverRunAgainst: 'Argo CD and Flux; the tests only use the metadata that they put on objects',
  },
  {
    name: '[Canary and blue-green releases](../operate/traffic.md)',
    status: 'tested',
    suites: ['cluster-traffic'],
    runsAgainst: "Traefik's Gateway API, Prometheus",
    hasNeverRunAgainst: 'other gateways',
  },
  {
    name: '[The watcher](../operate/watcher.md) and the diagnosis of stalls',
    status: 'tested',
    suites: ['cluster-watcher', 'stall-advice'],
    runsAgainst: "Kubernetes, Windlass's node",
  },
  {
    name: 'A replicated cache',
    status: 'tested',
    suites: ['cache-election', 'cluster-lost-cache'],
    runsAgainst: 'Redis 7.0 with Sentinels',
    hasNeverRunAgainst: 'a managed Redis',
  },
  {
    name: 'Managed clouds, and controllers other than Traefik',
    status: 'experimental',
    suites: ['cluster-cloud', 'cluster-ingresses'],
    runsAgainst:
      'real evictions, drains and restricted accounts; imitations of a cluster autoscaler and of ingress-nginx',
    hasNeverRunAgainst: 'EKS, GKE, AKS, their load balancers and disks; ingress-nginx, Envoy',
  },
  {
    name: 'Service meshes',
    status: 'experimental',
    runsAgainst: 'nothing: only the rendered objects are checked',
    hasNeverRunAgainst: 'Istio, Linkerd',
  },
  {
    name: '[Generated workflows](commands.md#ci-github)',
    status: 'experimental',
    runsAgainst: 'actionlint; their Windlass commands in the test cluster',
    hasNeverRunAgainst: 'GitHub Actions',
  },
  {
    name: '[Backups and restores](../operate/backups.md)',
    status: 'tested',
    suites: ['dumps', 'restores', 'restore-guide', 'cluster-backups', 'cluster-copies'],
    runsAgainst: "restic, PostgreSQL, MongoDB, Redis, the test cluster's volume snapshots",
    hasNeverRunAgainst: "a cloud's object store or CSI driver",
  },
  {
    name: '[Failover between clusters](../operate/fail-over.md)',
    status: 'tested',
    suites: ['cluster-failover'],
    runsAgainst: 'two and three linked clusters, with power cuts',
    hasNeverRunAgainst: 'separate regions',
  },
  {
    name: 'DNS failover',
    status: 'experimental',
    runsAgainst: 'nothing: only the rendered objects are checked',
    hasNeverRunAgainst: 'external-dns, any DNS provider',
  },
  {
    name: "[Windlass's node](node.md)",
    status: 'tested',
    suites: ['conformance', 'load', 'five-nodes', 'confirmed-blocks', 'clique-guide'],
    runsAgainst:
      "Ethereum's state tests and JSON-RPC conformance cases, go-ethereum as a reference, viem, ethers, web3.py",
    hasNeverRunAgainst: 'an open network; outside peers from within a cluster',
  },
  {
    name: '[go-ethereum and Lodestar](../chains/ethereum.md)',
    status: 'tested',
    suites: ['external-nodes', 'ethereum-validator', 'cluster-ethereum'],
    runsAgainst: 'go-ethereum 1.17.10 and Lodestar 1.5.1, with validators',
    hasNeverRunAgainst: 'a current Lodestar',
  },
  {
    name: 'Other Ethereum clients, MEV-boost',
    status: 'experimental',
    runsAgainst: 'stand-ins',
    hasNeverRunAgainst: 'reth, Besu, Nethermind, Lighthouse, Prysm, Teku, MEV-boost',
  },
  {
    name: 'Public networks',
    status: 'experimental',
    runsAgainst: 'recorded blocks of Ethereum',
    hasNeverRunAgainst: 'any mainnet or public testnet',
  },
  {
    name: '[Cosmos validators](../chains/cosmos.md)',
    status: 'tested',
    suites: ['cosmos', 'cosmos-validator', 'cosmos-halts', 'second-signer', 'cosmos-guide'],
    runsAgainst: 'Cosmos SDK 0.53.4, CometBFT 1.0.1, upgrades at a halt height',
    hasNeverRunAgainst: 'consumer chains',
  },
  {
    name: 'Cosmovisor',
    status: 'experimental',
    runsAgainst: 'a script that switches versions as Cosmovisor does',
    hasNeverRunAgainst: 'Cosmovisor',
  },
  {
    name: '[Other chains](../chains/other-chains.md)',
    status: 'tested',
    suites: ['chains'],
    runsAgainst: "Litecoin Core 0.21.2; [XAI's node](../systems/xai.md#run-the-original-node) in a single trial",
    hasNeverRunAgainst: 'Bitcoin Core',
  },
  {
    name: '[The detector](detector.md)',
    status: 'tested',
    suites: ['services-smoke', 'services', 'monitors-guide', 'wallet-guide', 'cluster-detector'],
    runsAgainst: 'Kafka, Redis, go-ethereum, [recorded blocks, payments and exploits](measurements.md#the-detector)',
    hasNeverRunAgainst: 'a live public chain, a commercial RPC provider',
  },
  {
    name: 'Alerts to chat and paging services',
    status: 'experimental',
    runsAgainst: 'local HTTP receivers, Alertmanager',
    hasNeverRunAgainst: 'Slack, PagerDuty and the other hosted services',
  },
  {
    name: "[Lucid's own services](../systems/lucid.md)",
    status: 'experimental',
    runsAgainst: 'placeholders',
    hasNeverRunAgainst: "Lucid's images, which are private",
  },
]
