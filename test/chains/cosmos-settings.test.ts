import { join } from 'node:path'
import { expect, test } from 'vitest'
import { setInToml } from '../support/chains/cosmos-homes.ts'
import { CosmosNetwork } from '../support/chains/cosmos-network.ts'
import { outcomeOf } from '../support/chains/other-chains.ts'
import { needsProgram } from '../support/harness/needs-program.ts'
import { Place } from '../support/harness/place.ts'

const nodes = ['sentry-0', 'sentry-1', 'validator-0']

test('a deploy restarts only the nodes whose settings were edited, and stops at one that fails', async (context) => {
  needsProgram(context, 'minid')
  await using network = await CosmosNetwork.start()
  await using place = await Place.make()
  const setup = {
    kind: 'job',
    after: ['validator'],
    run: ['sh', '-c', 'echo ran >>"$WINDLASS_DATA_DIR/runs"'],
    files: [],
  }
  place.write('windlass.yaml', JSON.stringify({ name: 'cosmos', components: { ...network.components(place), setup } }))
  const edit = (node: string, file: string, settings: Record<string, string>) =>
    setInToml(join(place.home, 'data', node, 'config', file), settings)
  /** Runs a deploy, and adds the replicas that the supervisor has started meanwhile, in their order. */
  const deploy = async () => {
    const starts = () =>
      [...place.read('home/logs/supervisor.log').matchAll(/"started".*"replica":"([\w-]+)"/g)].map(([, name]) => name)
    const before = starts().length
    return [...(await outcomeOf(place, ['deploy'])), [...new Set(starts().slice(before))]]
  }
  await place.done(['up', '--detach'])
  for (const node of nodes) edit(node, 'app.toml', {})
  expect(await deploy()).toEqual([0, expect.stringContaining('nothing to do'), []])

  edit('validator-0', 'config.toml', { moniker: 'renamed' })
  edit('sentry-1', 'app.toml', { pruning: 'nothing' })
  expect((await outcomeOf(place, ['status']))[1]).toContain('sentry-1 has not read your edit of config/app.toml')
  const [, plan] = await outcomeOf(place, ['plan'])
  expect(plan).toMatch(
    /sentry-1 restarts with your edit of config\/app.toml.*validator-0 restarts .* config\/config.toml/,
  )
  expect(await deploy()).toEqual([0, expect.any(String), ['sentry-1', 'validator-0']])
  expect(await (await fetch(`http://127.0.0.1:${place.ports.rpc + 30}/status`)).text()).toContain('"renamed"')

  edit('sentry-0', 'app.toml', { pruning: 'nothing' })
  await place.done(['restart', 'sentry-0'])
  expect(await deploy()).toEqual([0, expect.stringContaining('nothing to do'), []])

  for (const node of nodes) edit(node, 'app.toml', { pruning: 'custom' })
  const advice = /correct your edit of config\/app.toml in the data of sentry-0/
  expect(await deploy()).toEqual([expect.any(Number), expect.stringMatching(advice), ['sentry-0']])
  edit('sentry-0', 'app.toml', { pruning: 'nothing' })
  edit('sentry-1', 'app.toml', { pruning: 'nothing' })
  edit('validator-0', 'app.toml', { pruning: 'default' })
  expect(await deploy()).toEqual([0, expect.any(String), expect.not.arrayContaining(['sentry-1', 'validator-0'])])
  expect([place.read('home/data/setup-0/runs'), await network.doubleVotes()]).toEqual(['ran\n', []])
})
