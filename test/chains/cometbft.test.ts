import { readFileSync, writeFileSync } from 'node:fs'
import { resolve } from 'node:path'
import { expect, test } from 'vitest'
import { parse, stringify } from 'yaml'
import { healthText, outcomeOf } from '../support/chains/other-chains.ts'
import { needsProgram } from '../support/harness/needs-program.ts'
import { Place } from '../support/harness/place.ts'

/** Writes the stack of `init --from cometbft` with free ports, and returns a function that changes its nodes. */
async function template(place: Place, validators = 4) {
  await place.done(['init', '--from', 'cometbft'])
  const stack = parse(place.read('windlass.yaml').replace('--v 4', `--v ${validators} --n ${4 - validators}`))
  const { node } = stack.components
  node.ports = { rpc: place.ports.rpc, p2p: place.ports.p2p }
  const change = (more: object) =>
    place.write(
      'windlass.yaml',
      stringify({ ...stack, components: { ...stack.components, node: { ...node, ...more } } }),
    )
  change({})
  return { change, args: node.args as string[], run: node.run as string[] }
}

async function heightOf(place: Place): Promise<number> {
  const { rows } = JSON.parse((await place.done(['status', '--json'])).stdout) as { rows: { height?: number }[] }
  return Math.max(...rows.map(({ height = 0 }) => height))
}

test('four validators of CometBFT are replaced one at a time, and a release without peers goes back', async (context) => {
  needsProgram(context, 'cometbft')
  await using place = await Place.make()
  const { change, args } = await template(place)
  await place.done(['up', '--detach'])
  change({ args: [...args, '--moniker=second'] })
  await place.done(['deploy'])
  expect(await healthText(place)).toContain(' healthy: release')

  change({ args: [...args, '--p2p.laddr=tcp://127.0.0.1:0', '--p2p.persistent_peers='] })
  expect(await outcomeOf(place, ['deploy'])).toEqual([
    3,
    expect.stringMatching(/node-0 cannot peer.*node-1, node-2 and node-3 keep serving.*rolled back to release 2/),
  ])
})

test.for([
  [
    'the key of another',
    'cp "$WINDLASS_DATA_DIR/../node-1/$key" "$WINDLASS_DATA_DIR/$key"',
    /has the validator key of node-1.*Windlass has stopped node-0/,
  ],
  ['a new key', 'rm "$WINDLASS_DATA_DIR/$key"', /node-0 had voting power before this release and has none now/],
] as const)('a release that gives a validator %s goes no further', async ([, mistake, report], context) => {
  needsProgram(context, 'cometbft')
  await using place = await Place.make()
  const { change, run } = await template(place)
  await place.done(['up', '--detach'])
  change({ run: run.with(2, `key=config/priv_validator_key.json; ${mistake}; ${run[2]}`) })
  const [exitCode, output] = await outcomeOf(place, ['deploy', '--no-rollback'])
  expect(exitCode).not.toBe(0)
  expect(output).toMatch(report)
  expect(output).toContain('stopped at the step "node 0 must be in sync')
})

test('three validators cannot spare one, and a node without voting power does not help', async (context) => {
  needsProgram(context, 'cometbft')
  await using place = await Place.make()
  const { change, args } = await template(place, 3)
  await place.done(['up', '--detach'])
  change({ args: [...args, '--p2p.laddr=tcp://127.0.0.1:0', '--p2p.persistent_peers='] })
  const [, refusal] = await outcomeOf(place, ['deploy'])
  expect(refusal).toContain('node would halt: without node-0, validators with 2 of 3 voting power remain')

  const [exitCode, report] = await outcomeOf(place, ['deploy', '--accept-quorum-loss'])
  expect([exitCode, report]).toEqual([3, expect.stringMatching(/node-0 cannot peer.* run, but no block is made/)])
  expect(report).not.toContain('keep serving')
})

test('a validator that is absent from the blocks does not count for the quorum', async (context) => {
  needsProgram(context, 'cometbft')
  await using place = await Place.make()
  const { change, args } = await template(place)
  change({ replicas: 3 })
  await place.done(['up', '--detach'])
  await expect.poll(() => heightOf(place), { timeout: 60_000 }).toBeGreaterThan(4)
  change({ replicas: 3, args: [...args, '--moniker=second'] })
  expect((await outcomeOf(place, ['deploy']))[1]).toMatch(
    /2 of 4 voting power remain.*lack the signature of [0-9A-F]{40}/,
  )
})

test('an upgrade waits for its halt height, replaces all nodes together, and is never rolled back', async (context) => {
  needsProgram(context, 'cometbft')
  await using place = await Place.make()
  const { change, run } = await template(place)
  const application = resolve(import.meta.dirname, '../support/fixtures/halting-app.ts')
  const program = (haltHeight: string) => [
    'sh',
    '-ec',
    `socket=$WINDLASS_DATA_DIR/app
    rm -f "$socket"
    "${process.execPath}" "${application}" "$socket" ${haltHeight} &
    until [ -S "$socket" ]; do sleep 0.1; done
    set -- "$@" --proxy_app "unix://$socket"
    ${run[2]}`,
    'start',
  ]
  const height = 60
  const old = { run: program(String(height)) }
  change(old)
  await place.done(['up', '--detach'])

  change({ ...old, upgrade: { height: 2, run: program('') } })
  expect((await outcomeOf(place, ['deploy']))[1]).toContain('node did not halt at height 2')

  change({ ...old, upgrade: { height, run: ['./absent'] } })
  expect((await outcomeOf(place, ['deploy']))[1]).toMatch(
    /new program of node could not be started.*absent does not exist/,
  )

  change({ ...old, upgrade: { height, run: ['sh', '-c', 'echo "error: the new program is broken"; exit 1'] } })
  expect((await outcomeOf(place, ['deploy']))[1]).toMatch(/node: halted at height (58|59|60).*It was not rolled back/)

  change({ ...old, upgrade: { height, run: program('') } })
  await place.done(['deploy'])
  expect(await heightOf(place)).toBeGreaterThan(height)

  expect((await outcomeOf(place, ['rollback', '1']))[1]).toContain('the earlier program cannot follow the chain')
  change(old)
  expect((await outcomeOf(place, ['deploy']))[1]).toContain('would return to the program that release 3 replaced')
  change({ run: program('') })
  expect((await outcomeOf(place, ['plan']))[1]).not.toContain('runs another revision')
})

test('a stopped validator does not return with an older vote, and a second one cannot be spared', async (context) => {
  needsProgram(context, 'cometbft')
  await using place = await Place.make()
  await template(place)
  await place.done(['up', '--detach'])
  await place.done(['stop', 'node-1'])
  expect((await outcomeOf(place, ['stop', 'node-2']))[1]).toContain('2 of 4 voting power remain')
  expect(await healthText(place)).toContain(' healthy: release')

  const vote = (height: number) =>
    writeFileSync(
      resolve(place.home, 'data/node-1/data/priv_validator_state.json'),
      `{"height":"${height}","round":0,"step":0}`,
    )
  vote(1)
  expect(await outcomeOf(place, ['start', 'node-1'])).toEqual([
    1,
    expect.stringMatching(/is at height 1 .* could vote twice/),
  ])
  const height = await heightOf(place)
  await expect.poll(() => heightOf(place)).toBeGreaterThan(height + 1)
  vote(height + 2)
  await expect.poll(() => healthText(place), { timeout: 60_000 }).toContain(' healthy: release')
})

test('renamed validators are refused, and keep their votes with their former name', async (context) => {
  needsProgram(context, 'cometbft')
  await using place = await Place.make()
  await template(place)
  await place.done(['up', '--detach'])
  const stack = parse(place.read('windlass.yaml'))
  const { keys, node } = stack.components
  const rename = (more: object) =>
    place.write('windlass.yaml', stringify({ ...stack, components: { keys, validator: { ...node, ...more } } }))
  rename({})
  expect((await outcomeOf(place, ['deploy', '--force-conflicts']))[1]).toContain('--accept-double-signing')

  const before = await heightOf(place)
  rename({ formerName: 'node' })
  await place.done(['deploy'])
  await expect.poll(() => heightOf(place)).toBeGreaterThan(before + 2)
  for (let height = await heightOf(place); height > 0; height--) {
    const reply = await fetch(`http://127.0.0.1:${place.ports.rpc}/block?height=${Math.max(1, height - 1)}`)
    expect(await reply.json()).toMatchObject({ result: { block: { evidence: { evidence: [] } } } })
  }
})

test('a node that says `signs: false` is stopped when it restarts with the key of a validator', async (context) => {
  needsProgram(context, 'cometbft')
  await using place = await Place.make()
  const { change } = await template(place, 1)
  change({ replicas: 2, signs: false, lastVote: undefined })
  await place.done(['up', '--detach'])
  const keyOf = (node: string) => resolve(place.home, 'data', node, 'config/priv_validator_key.json')
  const ownKey = readFileSync(keyOf('node-1'))
  writeFileSync(keyOf('node-1'), readFileSync(keyOf('node-0')))
  expect(await outcomeOf(place, ['restart', 'node-1'])).toEqual([
    1,
    expect.stringMatching(/has the validator key of.*Windlass has stopped node-1/s),
  ])

  expect(await outcomeOf(place, ['start', 'node-1'])).toEqual([1, expect.stringContaining('WINDLASS_KEY_SIGNS')])
  writeFileSync(keyOf('node-1'), ownKey)
  await place.done(['start', 'node-1', '--accept-double-signing'])
  expect(await healthText(place)).toContain(' healthy: release')
})
