import fc from 'fast-check'
import { expect, test } from 'vitest'
import {
  type ServiceName,
  SimulatedPipelines,
  serviceNames,
  type TypedCommand,
} from '../../testing/simulated-pipelines.ts'
import { overviewOf } from '../verdict/overview.ts'

async function started(): Promise<SimulatedPipelines> {
  const stack = new SimulatedPipelines()
  expect(await stack.type({ name: 'deploy' })).toBe('deployed')
  return stack
}

const moves = fc.array(
  fc.record({
    component: fc.constantFrom(...serviceNames),
    edit: fc.constantFrom('none', 'version', 'crash', 'secret', 'all versions', 'all secrets'),
    name: fc.constantFrom('deploy', 'deploy', 'rollback', 'scale'),
    isWhole: fc.constantFrom(false, false, true),
    replicas: fc.integer({ min: 1, max: 4 }),
    killedAfter: fc.option(fc.nat(16), { nil: undefined, freq: 2 }),
  }),
  { minLength: 6, maxLength: 12 },
)

test('a component that is not named never changes, and a rollback returns only the version', async () => {
  const outcomes = new Set<string>()
  const story = fc.asyncProperty(moves, async (all) => {
    const stack = await started()
    for (const [index, { component, edit, name, isWhole, replicas, killedAfter }] of all.entries()) {
      const edited = edit.startsWith('all') ? serviceNames : [component]
      for (const one of edited) {
        if (edit.includes('version') || edit === 'crash')
          stack.edit(one, { version: (index + 2) * (edit === 'crash' ? -1 : 1) })
        if (edit.includes('secret')) stack.edit(one, { secret: index + 2 })
      }
      const command: TypedCommand =
        name === 'scale' ? { name, component, replicas } : { name, component: isWhole ? undefined : component }
      const others = serviceNames.filter((one) => one !== (command.component ?? one))
      const traces = others.map((one) => stack.traceOf(one))
      const before = serviceNames.map((one) => stack.applied(one))
      const wasSettled = ['deployed', 'rolled-back'].includes((await stack.simulation.releases()).at(-1)?.status ?? '')

      const outcome = await stack.type(command, killedAfter)
      await stack.simulation.pause()
      outcomes.add(`${name} ${outcome}`)
      expect(others.map((one) => stack.traceOf(one))).toEqual(traces)
      expect((await stack.simulation.releases()).map(({ description }) => description)).not.toContain(undefined)
      if (outcome !== 'deployed') continue
      if (name === 'deploy') expect(stack.applied(component)).toEqual(stack.files[component])
      if (name === 'scale')
        expect(stack.applied(component)).toEqual({ ...before[serviceNames.indexOf(component)], replicas })
      if (name !== 'rollback' || !wasSettled) continue
      const withoutVersions = (states: readonly object[]) => states.map((state) => ({ ...state, version: 0 }))
      const after = serviceNames.map((one) => stack.applied(one))
      expect(withoutVersions(after)).toEqual(withoutVersions(before))
      if (!isWhole) expect(after).not.toEqual(before)
    }
  })
  await fc.assert(story, { numRuns: 40 })
  expect([...outcomes]).toEqual(
    expect.arrayContaining([
      'deploy killed',
      'deploy rolled-back',
      'rollback deployed',
      'rollback killed',
      'scale deployed',
    ]),
  )
})

test('a rollback passes over a scaling and a new secret, unless secrets are to return too', async () => {
  const stack = await started()
  stack.edit('api', { version: 2 })
  await stack.type({ name: 'deploy' })
  stack.edit('api', { secret: 2 })
  await stack.type({ name: 'deploy' })
  await stack.type({ name: 'scale', component: 'api', replicas: 4 })
  await stack.type({ name: 'rollback' })
  expect(stack.applied('api')).toEqual({ version: 1, replicas: 4, secret: 2 })

  stack.edit('api', { version: 1, replicas: 4, secret: 3 })
  await stack.type({ name: 'deploy' })
  await stack.type({ name: 'rollback', keepsSecrets: false })
  expect(stack.applied('api')).toEqual({ version: 1, replicas: 4, secret: 2 })
})

test('without an earlier version, a rollback changes nothing', async () => {
  const stack = await started()
  await stack.type({ name: 'scale', component: 'api', replicas: 4 })
  expect(await stack.type({ name: 'rollback' })).toBe('ROLLOUT_NO_DESTINATION')
  expect(await stack.type({ name: 'rollback', component: 'api' })).toBe('ROLLOUT_NO_DESTINATION')
})

test('a component returns to its own previous version, however many releases others have had since', async () => {
  const stack = await started()
  for (const [name, version] of [
    ['auth', 2],
    ['auth', 3],
    ['api', 2],
    ['web', 2],
  ] as const) {
    stack.edit(name, { version })
    await stack.type({ name: 'deploy', component: name })
  }
  await stack.type({ name: 'rollback', component: 'auth' })
  expect(serviceNames.map((name) => stack.applied(name).version)).toEqual([2, 2, 2])
  expect((await stack.simulation.releases()).at(-1)?.intent).toEqual({ kind: 'rollback', to: 2, kept: ['api', 'web'] })
})

test('the previous version of a component outlasts twenty releases of others', async () => {
  const stack = await started()
  for (let version = 2; version <= 26; version++) {
    const component = version < 4 ? 'auth' : 'web'
    stack.edit(component, { version })
    await stack.type({ name: 'deploy', component })
  }
  expect((await stack.simulation.releases()).slice(0, 2).map(({ number }) => number)).toEqual([2, 6])
  await stack.type({ name: 'rollback', component: 'auth' })
  expect(serviceNames.map((name) => stack.applied(name).version)).toEqual([2, 1, 26])
})

test.for([undefined, 'auth'] as const)(
  'undoing a killed deploy returns its sizes and secrets too, for %s',
  async (component) => {
    let undone = 0
    for (let killedAfter = 0; killedAfter < 14; killedAfter++) {
      const stack = await started()
      stack.edit('auth', { replicas: 3, secret: 2 })
      await stack.type({ name: 'deploy' }, killedAfter)
      if ((await stack.simulation.releases())[1]?.status !== 'running') continue
      if (stack.applied('auth').secret === 2) undone++
      await stack.type({ name: 'rollback', component })
      expect(stack.applied('auth')).toEqual({ version: 1, replicas: 2, secret: 1 })
    }
    expect(undone).toBeGreaterThan(0)
  },
)

/** Yields a stack for each moment at which the deploy of version 3 can be killed. All services had version 2 before it. */
async function* afterKilledDeploy(component: ServiceName | undefined): AsyncGenerator<SimulatedPipelines> {
  for (let killedAfter = 0; killedAfter < 14; killedAfter++) {
    const stack = await started()
    for (const name of serviceNames) stack.edit(name, { version: 2 })
    await stack.type({ name: 'deploy' })
    for (const name of serviceNames) stack.edit(name, { version: 3 })
    await stack.type({ name: 'deploy', component }, killedAfter)
    await stack.simulation.pause()
    if ((await stack.simulation.releases())[2]?.status === 'running') yield stack
  }
}

test('a plain rollback undoes the last release, and not the cancelled deploy of another service before it', async () => {
  const versions = new Set<number>()
  for await (const stack of afterKilledDeploy('auth')) {
    await stack.type({ name: 'deploy', component: 'web' })
    const trace = stack.traceOf('auth')
    versions.add(stack.applied('auth').version)
    expect(await stack.type({ name: 'rollback' })).toBe('deployed')
    expect(stack.applied('web').version).toBe(2)
    expect(stack.traceOf('auth')).toEqual(trace)
  }
  expect(versions).toEqual(new Set([2, 3]))
})

test('a plain rollback undoes a deploy together with the cancelled one that it has continued', async () => {
  const versions = new Set<number>()
  for await (const stack of afterKilledDeploy(undefined)) {
    versions.add(stack.applied('auth').version)
    await stack.type({ name: 'deploy' })
    await stack.type({ name: 'rollback' })
    expect(serviceNames.map((name) => stack.applied(name).version)).toEqual([2, 2, 2])
  }
  expect(versions).toEqual(new Set([2, 3]))
})

test('the rollback of a service undoes only its cancelled deploy, also after the release of another', async () => {
  const versions = new Set<number>()
  for await (const stack of afterKilledDeploy('auth')) {
    versions.add(stack.applied('auth').version)
    await stack.type({ name: 'deploy', component: 'web' })
    await stack.type({ name: 'rollback', component: 'auth' })
    expect(serviceNames.map((name) => stack.applied(name).version)).toEqual([2, 2, 3])
  }
  expect(versions).toEqual(new Set([2, 3]))
})

test.for([3, -3])('the version of a cancelled deploy stays visible after web has tried version %i', async (version) => {
  const versions = new Set<number>()
  for await (const stack of afterKilledDeploy('auth')) {
    const { target, clock } = stack.simulation
    const shown = async () =>
      (await overviewOf({ target, clock, signal: new AbortController().signal })).health.unverified ?? []
    const what = expect.stringContaining('auth runs the version of the unfinished release 3')
    const open = stack.applied('auth').version === 3 ? [{ what, command: 'windlass rollback --component auth' }] : []
    versions.add(stack.applied('auth').version)
    stack.edit('web', { version })
    for (const component of ['web', 'api'] as const) {
      await stack.type({ name: 'deploy', component })
      expect(await shown()).toMatchObject(open)
    }
    await stack.type({ name: 'rollback', component: 'auth' })
    expect(stack.applied('auth').version).toBe(2)
    expect(await shown()).toEqual([])
  }
  expect(versions).toEqual(new Set([2, 3]))
})

test.for([
  [{ name: 'deploy', component: 'web' }, 'deployed', 2],
  [{ name: 'deploy', component: 'api' }, 'ROLLOUT_LOCKED', 1],
  [{ name: 'deploy' }, 'ROLLOUT_LOCKED', 1],
  [{ name: 'rollback', component: 'web' }, 'ROLLOUT_LOCKED', 1],
] as const)('beside a deploy of api, %j ends as %s', async ([command, outcome, versionOfWeb]) => {
  const stack = await started()
  for (const version of [3, 1]) {
    stack.edit('web', { version })
    await stack.type({ name: 'deploy', component: 'web' })
  }
  const versions = (...names: readonly ServiceName[]) => names.map((name) => stack.applied(name).version)
  stack.edit('api', { version: 2 })
  const first = stack.type({ name: 'deploy', component: 'api' })
  await stack.simulation.clock.sleep({ ms: 100, signal: new AbortController().signal })
  stack.edit('api', { version: 3 })
  stack.edit('web', { version: 2 })
  expect(await Promise.all([first, stack.type(command)])).toEqual(['deployed', outcome])
  expect(versions('api', 'web')).toEqual([2, versionOfWeb])
})
