import type { WatchReport } from '@windlass/interfaces/watcher-report'
import type { DashboardSource } from '../src/answers.ts'
import type { BlockDetail, BlockSummary, TransactionRow } from '../src/chain-records.ts'
import type { Component, DashboardState, ShownAlert } from '../src/dashboard-state.ts'

const startMs = Date.now()

/** How much there is to see. */
export interface Amounts {
  readonly components: number
  readonly nodes: number
  readonly alerts: number
  readonly releases: number
  /** The number of transactions in each block. */
  readonly transactions: number
}

export const nothing: Amounts = { components: 0, nodes: 0, alerts: 0, releases: 0, transactions: 0 }
export const typical: Amounts = { components: 5, nodes: 3, alerts: 6, releases: 8, transactions: 4 }
export const veryMuch: Amounts = { components: 1_000, nodes: 25, alerts: 1_000, releases: 200, transactions: 100_000 }

const hashOf = (text: string, length = 64) =>
  `0x${Buffer.from(text).toString('hex').padEnd(length, '0').slice(0, length)}`

/** Everything that the page asks for, made up in the wanted amounts. Each read has news, as of a live system. */
export function simulatedSource(amounts: Amounts, state: Partial<DashboardState> = {}): DashboardSource {
  let reads = 0
  const of = <Name extends keyof DashboardState>(name: Name, make: () => DashboardState[Name]) => {
    return async (): Promise<DashboardState[Name]> => state[name] ?? make()
  }
  const refuse = async () => {
    throw new Error('not simulated')
  }
  return {
    live: {
      overview: of('overview', () => ({
        target: 'local (.windlass)',
        allowsChanges: true,
        ...(amounts.releases > 0 && { release: amounts.releases, stack: { name: 'local', environment: 'local' } }),
        state: 'healthy',
        reasons: [],
        notes: [],
        checks: [{ name: 'pods', isGood: true, detail: '7 of 7 are ready, 0 restarts' }],
        components: listOf(amounts.components, (index) => component(index, reads++)),
      })),
      rollout: of('rollout', () => null),
      traffic: of('traffic', () => null),
      chains: of('chains', () => (amounts.nodes === 0 ? [] : [chain(amounts)])),
      detectors: of('detectors', () =>
        amounts.nodes === 0
          ? []
          : [
              {
                component: 'detector',
                model: { id: '20261220-071500', trainedAtMs: startMs - 3_600_000, transactions: 1_589 },
                sources: [{ kind: 'node', name: 'node', phase: 'reading', transactionsScored: 12_345, lagBlocks: 0 }],
                transactionsScored: 13_934,
                rates: listOf(60, (index) => ({
                  atMs: startMs - (60 - index) * 2_000,
                  transactionsPerSecond: 2 + Math.sin(index / 4),
                })),
                alertsPerDay: 50,
                alertsToday: Math.min(50, amounts.alerts),
                totalAlerts: amounts.alerts,
                alerts: listOf(amounts.alerts, alert),
              },
            ],
      ),
      releases: of('releases', () =>
        listOf(amounts.releases, (index) => ({
          number: amounts.releases - index,
          status: index === 0 ? 'deployed' : index === 2 ? 'rolled-back' : 'superseded',
          what: index === 0 ? 'set replicas of node to 3' : 'deploy',
          commit: { hash: hashOf(`${index} commit`, 40).slice(2), subject: 'Show prices', hasEdits: false },
          by: 'windlass deploy by operator on build-3 (process 4711)',
          createdAtMs: startMs - index * 7_200_000,
          tookMs: 11_400 + index * 300,
          ...(index === 2 && {
            paragraph: 'node-0 crashes: it exited with code 7; its last line was:\nno such device',
          }),
        })),
      ),
      actions: of('actions', () =>
        listOf(Math.min(amounts.releases, 2), (index) => ({
          number: 2 - index,
          status: 'done',
          what: `restart node-${index}`,
          by: 'windlass restart by operator on build-3 (process 4712)',
          createdAtMs: startMs - 600_000,
          tookMs: 4_000,
          steps: [{ reason: `node-${index} restarts`, state: 'done' }],
        })),
      ),
      task: of('task', () => null),
    },
    answers: {
      search: async ({ text }) => ({ kind: 'block', component: 'node', block: block(text, amounts.transactions) }),
      logs: async ({ component, replica }) =>
        listOf(40, (line) => `12:03:04.${100 + line} info  line ${line} of ${component}-${replica}`),
      release: async ({ number: release }) => ({
        rollout: {
          ...{ release, what: 'deploy', by: 'windlass deploy by operator on build-3 (process 4711)' },
          ...{ state: 'succeeded', startedAtMs: startMs, finishedAtMs: startMs + 11_400, stages: [] },
        },
        plan: [],
        evidence: [],
      }),
      comparison: async () => ({
        description: {
          fields: [
            { path: 'components.node.config.mining.maxHashesPerSecond', from: '12000', to: '9000' },
            { path: 'components.cache.password', from: '(hidden)', to: '(hidden)' },
          ],
          more: 0,
        },
        resources: [{ component: 'extra', resource: 'processes/extra', change: 'added', fields: [], more: 0 }],
      }),
      plan: async () => ({
        headline: '1 component changes: 3 operations and 4 gates.',
        isEmpty: false,
        obstacles: [],
        warnings: ['The chain produces no blocks while a node is away.'],
        safety: 'reversible',
        components: [
          {
            component: 'node',
            phase: 'core',
            changes: [{ reason: 'node changes', fields: [{ path: 'replicas', from: '3', to: '4' }] }],
            gates: ['node must be one chain'],
          },
        ],
        digest: 'one',
        command: 'windlass scale node 4',
      }),
      access: async () => [
        {
          ...{ component: 'node', rpc: 'http://127.0.0.1:8545', chainId: 1337 },
          mnemonic: 'test test test test test test test test test test test junk',
          accounts: [{ address: hashOf('account', 40), privateKey: hashOf('key') }],
        },
      ],
      clusters: async () =>
        amounts.releases === 0
          ? []
          : [
              { name: 'eu', isGood: true, text: 'healthy: release 3 (test) is deployed' },
              { name: 'us', isGood: false, text: 'unknown: cannot read the releases', url: 'http://127.0.0.1:1/' },
            ],
      edits: async () => (amounts.releases === 0 ? [] : ['windlass.yaml', 'api/server.js']),
      backups: async () =>
        amounts.releases === 0 ? [] : [{ component: 'node', atMs: startMs - 18_000_000 }, { component: 'cache' }],
      drills: async () =>
        amounts.releases === 0
          ? []
          : [
              { component: 'node', atMs: startMs, isGood: true, text: 'restored in 4 min 2 s of 1 h 0 min allowed' },
              { component: 'cache', atMs: startMs, isGood: false, text: 'the copy could not be restored' },
            ],
      events: async () => (amounts.releases === 0 ? null : watchReport(amounts)),
      decide: refuse,
      run: refuse,
      label: refuse,
    },
  }
}

function watchReport({ nodes, alerts }: Amounts): WatchReport {
  const timesMs = listOf(288, (index) => startMs - (287 - index) * 300_000)
  const isDown = (node: number, index: number) => node === 1 && index > 200 && index < 220
  const figureAt = {
    height: (at: number) => 150 * at,
    lag: () => 0,
    peers: () => nodes - 1,
    memory: (at: number) => 200 + (at % 40),
  }
  const problem = { type: 'problem', severity: 'warning', incident: 'one', title: 'node-1 does not answer.' } as const
  return {
    fromMs: startMs - 86_400_000,
    toMs: startMs,
    timesMs,
    figures: (['height', 'lag', 'peers', 'memory'] as const).flatMap((kind) =>
      listOf(nodes, (node) => ({
        kind,
        name: `node-${node}`,
        values: timesMs.map((_, index) => (isDown(node, index) ? null : figureAt[kind](index))),
      })),
    ),
    events: [
      {
        ...problem,
        id: 'a',
        atMs: timesMs[200] ?? 0,
        text: 'Still serving: node (2 of 3).\nNext: windlass logs node-1',
      },
      {
        ...problem,
        id: 'b',
        atMs: timesMs[220] ?? 0,
        type: 'over',
        severity: 'info',
        title: `Over: ${problem.title}`,
        text: '',
      },
      ...listOf(alerts, (index) => {
        const title = alert(index).explanation
        return {
          id: `c${index}`,
          atMs: startMs - alerts + index,
          type: 'alert',
          severity: 'critical',
          title,
          text: '',
        } as const
      }),
    ],
    open: [],
    notes: ['not seen: the watcher may not list v1/Secret'],
  }
}

function listOf<Item>(length: number, make: (index: number) => Item): Item[] {
  return Array.from({ length }, (_, index) => make(index))
}

function component(index: number, read: number): Component {
  const names = ['node', 'cache', 'detector', 'traffic', 'explorer']
  const name = index < names.length ? (names[index] ?? '') : `service-${index}`
  const kinds = ['chain', 'cache', 'detector', 'service', 'service']
  const phases = ['core', 'core', 'application', 'application', 'edge']
  const wanted = index === 0 ? 3 : 1
  return {
    name,
    kind: kinds[index % 5] ?? 'service',
    phase: phases[index % 5] ?? 'core',
    runs: true,
    canScale: index !== 1,
    links: name === 'explorer' ? ['https://explorer.example.org/'] : [],
    wanted,
    replicas: listOf(wanted, (ordinal) => ({
      name: `${name}-${ordinal}`,
      ordinal,
      state: index === 7 ? 'failed' : 'ready',
      ...(index === 7 && { detail: `it exited with code 1; its last line was:\nno space left on /${'x'.repeat(80)}` }),
      sinceMs: startMs - 754_000,
      release: 3,
      restarts: index === 7 ? 4 : 0,
      cpu: { used: 100 + ((index * 37 + read * 11) % 800), limit: 1_000 },
      memory: { used: (150 + ((index * 13 + read * 3) % 100)) * 2 ** 20, limit: 2 ** 28 },
      addresses: { rpc: `127.0.0.1:${8_546 + 10 * ordinal}` },
    })),
  }
}

function chain({ nodes, transactions }: Amounts): DashboardState['chains'][number] {
  const blocks = listOf(
    60,
    (below): BlockSummary => ({
      height: 1_234 - below,
      hash: hashOf(`block ${1_234 - below}`),
      parent: hashOf(`block ${1_233 - below}`),
      miner: hashOf('miner', 40),
      transactions: Math.max(0, Math.round((transactions * (3 + Math.sin(below))) / 4)),
      fullness: 0.2 + 0.1 * Math.sin(below),
      atMs: Math.floor(Date.now() / 1_000) * 1_000 - below * 2_100,
    }),
  )
  return {
    component: 'node',
    chainId: 1_337,
    blockTimeSeconds: 2,
    blocks,
    nodes: listOf(nodes, (index) => ({
      name: `node-${index}`,
      height: 1_234,
      peers: nodes - 1,
      poolTransactions: transactions,
      isMining: true,
      isSyncing: false,
      hashes: blocks.map(({ hash }) => hash),
    })),
  }
}

function alert(index: number): ShownAlert {
  const severities = ['medium', 'high', 'low', 'critical'] as const
  return {
    hash: hashOf(`alert ${index}`),
    severity: severities[index % 4] ?? 'low',
    explanation: '0x2222…2222 sent tiny amounts such as 0.00001 ETH to 12 addresses it had never paid.',
    detector: 'dusting',
    score: 0.71,
    from: hashOf('sender', 40),
    to: hashOf(`receiver ${index}`, 40),
    valueWei: '10000000000000',
    atMs: startMs - index * 61_000,
    ...(index === 1 && { label: { label: 'attack', labelledAtMs: startMs, note: 'The key has leaked.' } }),
  }
}

function block(text: string, transactions: number): BlockDetail {
  return {
    height: 1_234,
    hash: text,
    parent: hashOf('parent'),
    miner: hashOf('miner', 40),
    atMs: startMs,
    gasUsed: '21000',
    gasLimit: '30000000',
    transactions: listOf(
      transactions,
      (index): TransactionRow => ({
        hash: hashOf(`transaction ${index}`),
        from: hashOf('sender', 40),
        to: hashOf(`receiver ${index}`, 40),
        valueWei: `${index}000000000000000`,
        height: 1_234,
      }),
    ),
  }
}
