import { isCodedError } from '@windlass/errors/coded-error'
import { describe, expect, it } from 'vitest'
import { loadLocalStack, setConfig } from '../../testing/local-stack.ts'
import { type Stack, stackSchema } from '../stack.ts'
import type { StackChange } from './change.ts'
import { changeStack } from './change-stack.ts'

/** The stack as stored with a release. */
const stored = (stack: Stack): Stack => JSON.parse(JSON.stringify(stack))

async function change(wanted: StackChange) {
  return changeStack({ description: stored(await loadLocalStack()), change: wanted })
}

async function refusal(wanted: StackChange) {
  const refused = await change(wanted).then(
    () => undefined,
    (error: unknown) => error,
  )
  return isCodedError(refused) ? refused : undefined
}

describe('a change to a stored stack', () => {
  it('sets an image, replicas or a configuration key, and nothing else', async () => {
    const before = await loadLocalStack()
    const { components } = await change({ kind: 'replicas', component: 'node', replicas: 5 })
    expect(components['node']).toEqual({ ...before.components['node'], replicas: 5 })
    expect(components['detector']).toEqual(before.components['detector'])
    expect(
      (await change({ kind: 'image', component: 'traffic', image: '/srv/load.ts' })).components['traffic'],
    ).toMatchObject({ image: '/srv/load.ts' })
    expect((await change(setConfig('node', 'mining.enabled', false))).components['node']).toMatchObject({
      config: { mining: { enabled: false, maxHashesPerSecond: 12_000 } },
    })
  })

  it('resolves a new program relative to the current directory', async () => {
    const wanted: StackChange = { kind: 'image', component: 'traffic', image: './load.ts' }
    const { components } = changeStack({ description: await loadLocalStack(), change: wanted, directory: '/srv' })
    expect(components['traffic']).toMatchObject({ image: '/srv/load.ts' })
  })

  it('refuses a missing new program, but accepts those that the release already runs', async () => {
    const description = stored(await loadLocalStack())
    const none = { description, directory: '/srv', exists: () => false }
    const missing: StackChange = { kind: 'image', component: 'traffic', image: './missing.ts' }
    expect(() => changeStack({ ...none, change: missing })).toThrow(/the file `.\/missing.ts` does not exist/)
    const replicas: StackChange = { kind: 'replicas', component: 'node', replicas: 5 }
    expect(changeStack({ ...none, change: replicas }).components['node']).toMatchObject({ replicas: 5 })
  })

  it('is refused if it makes the stack invalid, with the path and the allowed values', async () => {
    const error = await refusal(setConfig('node', 'mining.enable', false))
    expect(error?.code).toBe('STACK_INVALID')
    expect(error?.details['problems']).toEqual([
      expect.objectContaining({ path: 'components.node.config.mining.enable', nearest: 'enabled' }),
    ])
    expect((await refusal({ kind: 'replicas', component: 'node', replicas: 1 }))?.message).toContain('quorum')
  })

  it('leaves the replicas of a chart to its values', async () => {
    const components = { shop: { kind: 'chart', chart: './chart' } }
    const description = stackSchema.parse({ ...(await loadLocalStack()), components })
    const change: StackChange = { kind: 'replicas', component: 'shop', replicas: 3 }
    expect(() => changeStack({ description, change })).toThrow('shop has no `replicas` of its own.')
  })

  it('is refused for an unknown component, with the nearest name', async () => {
    const error = await refusal({ kind: 'replicas', component: 'detectr', replicas: 2 })
    expect(error?.code).toBe('STACK_COMPONENT_UNKNOWN')
    expect(error?.message).toContain('`detector`')
    expect(error?.hint).toContain('If it is disabled or new')
  })

  it.each(['consensus', 'consensus.blockTimeSeconds', 'consensus.alloc'])(
    'is refused for %s, which all nodes share',
    async (key) => {
      const error = await refusal(setConfig('node', key, 4))
      expect(error?.code).toBe('STACK_CONSENSUS_UNSCHEDULED')
      expect(error?.hint).toContain('node.consensus.upgrades')
    },
  )

  it('schedules a consensus key at a height, after the existing upgrades', async () => {
    const first = await change(setConfig('node', 'consensus.upgrades', { height: 100, blockTimeSeconds: 3 }))
    const both = changeStack({
      description: stored(first),
      change: setConfig('node', 'consensus.upgrades', { height: 200, gasLimit: 20_000_000 }),
    })
    expect(both.components['node']).toMatchObject({
      consensus: {
        upgrades: [
          { height: 100, blockTimeSeconds: 3 },
          { height: 200, gasLimit: 20_000_000 },
        ],
      },
    })
    const earlier = setConfig('node', 'consensus.upgrades', { height: 150, gasLimit: 30_000_000 })
    expect(() => changeStack({ description: both, change: earlier })).toThrow('height 150 comes after height 200')
    expect((await refusal(setConfig('node', 'consensus.upgrades', { blockTimeSeconds: 3 })))?.message).toContain(
      'upgrades[0].height',
    )
  })
})

const autoscaling = { maxReplicas: 12 }

function stackOf(component: Readonly<Record<string, unknown>>): Stack {
  const place = { environment: 'local', target: 'local', preflight: {} }
  return stackSchema.parse({ name: 'tested', ...place, components: { it: component } })
}

function scale(component: Readonly<Record<string, unknown>>, replicas: number): unknown {
  const change = { kind: 'replicas', component: 'it', replicas } as const
  return changeStack({ description: stackOf(component), change }).components['it']
}

describe('a new number of replicas', () => {
  it('is accepted if a quorum of the running nodes remains', () => {
    expect(scale({ kind: 'chain', replicas: 7 }, 4)).toMatchObject({ replicas: 4 })
    expect(scale({ kind: 'chain', replicas: 3 }, 9)).toMatchObject({ replicas: 9 })
    expect(scale({ kind: 'service', image: '/srv/it.js', replicas: 9 }, 1)).toMatchObject({ replicas: 1 })
  })

  it('is refused if a chain would lose its quorum at once, with the step that is possible', () => {
    expect(() => scale({ kind: 'chain', replicas: 7 }, 3)).toThrow(
      expect.objectContaining({ code: 'STACK_QUORUM', hint: expect.stringContaining('to 4 first') }),
    )
  })

  it.each([2, 3])('is refused for one of %i nodes without advising a step that is refused too', (replicas) => {
    expect(() => scale({ kind: 'chain', replicas }, 1)).toThrow(
      expect.objectContaining({ code: 'STACK_QUORUM', hint: expect.stringContaining('deploy --accept-quorum-loss') }),
    )
  })

  it.each([
    ['chain', '`windlass stop it --accept-quorum-loss`'],
    ['service', '`windlass stop it`'],
  ])('is never 0 for a %s, which is stopped instead', (kind, command) => {
    expect(() => scale({ kind, image: '/srv/it.js', replicas: 3 }, 0)).toThrow(
      expect.objectContaining({ hint: expect.stringContaining(command) }),
    )
  })

  it.each(['chain', 'service'])('sets the minimum of a %s with an autoscaler', (kind) => {
    const component = { kind, image: '/srv/it.js', replicas: 3, autoscaling }
    expect(scale(component, 5)).toMatchObject({ replicas: 5, autoscaling })
    expect(() => scale(component, 13)).toThrow(
      expect.objectContaining({ code: 'STACK_AUTOSCALED', hint: expect.stringContaining('Choose 1 to 12') }),
    )
  })
})
