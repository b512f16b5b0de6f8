import { expect, it } from 'vitest'
import { withValidators } from '../../../object/with-validators.ts'
import { select } from '../../../promql/select.ts'
import { rulesOf } from '../rules.ts'
import { type AlertCase, namespace } from '../testing/alert-case.ts'
import { hasPromtool, promtool } from '../testing/promtool.ts'
import { ruleTests } from '../testing/rule-tests.ts'
import { monitoringOf, stackOf, stakingStack } from '../testing/test-stacks.ts'

const labels = { component: 'node', pod: 'demo-node-0' }

/** Series of one node, with the names that go-ethereum 1.17.10 and Lodestar 1.5.1 give them. */
const of = (series: Readonly<Record<string, string>>) =>
  Object.fromEntries(
    Object.entries(series).map(([name, values]) => [select({ name }, { namespace, pod: labels.pod }), values]),
  )

const following = { beacon_head_slot: '100+5x60', beacon_finalized_epoch: '1+1x60', chain_head_block: '90+5x60' }

const cases: readonly AlertCase[] = [
  ...['libp2p_peers', 'p2p_peers'].map((lonely) => {
    const peers = { libp2p_peers: '9x10', p2p_peers: '9x10' }
    return {
      alert: 'ChainPeersLow',
      fires: { series: of({ ...peers, [lonely]: '0x10' }), atMinute: 6, labels },
      quiet: { series: of(peers), atMinute: 6 },
    }
  }),
  ...[following.chain_head_block, '0x60'].map((height) => ({
    alert: 'ChainNodeBehind',
    fires: { series: of({ ...following, chain_head_block: '90x60' }), atMinute: 25, labels },
    quiet: { series: of({ ...following, chain_head_block: height }), atMinute: 25 },
  })),
  {
    alert: 'ChainStalled',
    fires: {
      series: of({ ...following, beacon_finalized_epoch: '2x60' }),
      atMinute: 35,
      labels: { component: 'node' },
    },
    quiet: { series: of(following), atMinute: 35 },
  },
]

it.skipIf(!hasPromtool)('alerts of an Ethereum node watch both of its clients (needs promtool)', () => {
  const node = { kind: 'chain', client: 'geth', network: { chainId: 7 }, beacon: { client: 'lodestar' } }
  const groups = rulesOf(monitoringOf(stackOf({ node, watch: { kind: 'monitoring' } })))
  const { files, names } = ruleTests({ stack: 'demo', groups, cases, recordings: [] })
  expect(promtool(['test', 'rules', ...names], files)).toBe('')
})

it.skipIf(!hasPromtool)('a validator that runs and sends no attestations is reported (needs promtool)', () => {
  const pod = 'demo-validators-0'
  const series = (name: string, values: string) => ({ [select({ name }, { namespace, pod })]: values })
  const up = series('up', '1x60')
  const silent = [up, { ...up, ...series('vc_published_attestations_total', '7x60') }].map((seen) => ({
    alert: 'ValidatorMissesAttestations',
    fires: { series: seen, atMinute: 35, labels: { component: 'validators', pod } },
    quiet: { series: { ...up, ...series('vc_published_attestations_total', '0x24 1+1x35') }, atMinute: 35 },
  }))
  const groups = rulesOf(monitoringOf(withValidators(stakingStack)))
  const { files, names } = ruleTests({ stack: 'demo', groups, cases: silent, recordings: [] })
  expect(promtool(['test', 'rules', ...names], files)).toBe('')
})
