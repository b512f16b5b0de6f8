import { generatedInputs } from '@windlass/interfaces/testing/generated-inputs'
import { withCondition } from '@windlass/target/observation'
import fc from 'fast-check'
import { expect, test } from 'vitest'
import { blockMs, requestsWithValidators, SimulatedCosmos } from '../../../testing/simulated-cosmos.ts'
import { consentMs, settleVotes } from '../../gates/own-votes.ts'
import { checkAfterPowerCut, type PowerCutAnswer } from './power-cut-check.ts'
import { checkStart } from './start-check.ts'

const never = Number.POSITIVE_INFINITY
/** Every witness that ever catches up has done so by then. */
const horizonMs = 900_000

/** All delays count from the return of the power. */
interface Story {
  readonly downMs: number
  /** `needed`: the key has a third of the power, so the chain halts unless a spare takes over. */
  readonly network: 'runs' | 'halts' | 'needed'
  readonly hasSpare: boolean
  readonly hasVoteFile: boolean
  /** A number is the delay until the reference answers. */
  readonly reference: number | 'frozen' | undefined
  readonly sentry: Sentry | undefined
}

interface Sentry {
  readonly loadMs: number
  /** The time from its first answer to its first outside peer. */
  readonly dialMs: number
  readonly blocksPerSecond: number
  /** A sentry that meets a sibling first leaves the block sync at once. */
  readonly claimsSync: boolean
  /** Whether the validator gets its blocks from it. */
  readonly isNeeded: boolean
}

const delays = fc.oneof(fc.integer({ min: 0, max: 20_000 }), fc.integer({ min: 0, max: 200_000 }), fc.constant(never))
const sentries = fc.record({
  loadMs: fc.oneof(fc.integer({ min: 0, max: 5_000 }), fc.integer({ min: 0, max: 200_000 })),
  dialMs: delays,
  blocksPerSecond: fc.constantFrom(1.5, 5, 100),
  claimsSync: fc.boolean(),
  isNeeded: fc.boolean(),
})
const stories: fc.Arbitrary<Story> = fc.record({
  downMs: fc.oneof(fc.integer({ min: 12_000, max: 60_000 }), fc.integer({ min: 60_000, max: 400_000 })),
  network: fc.constantFrom('runs', 'runs', 'halts', 'needed'),
  hasSpare: fc.boolean(),
  hasVoteFile: fc.boolean(),
  reference: fc.oneof(delays, fc.constantFrom('frozen' as const, undefined)),
  sentry: fc.option(sentries, { nil: undefined }),
})

/** Cuts the power of a running validator, and lets the rest of the story happen until the power returns. */
async function cutPower({ downMs, network, hasSpare, hasVoteFile, reference, sentry }: Story) {
  const chain = Object.assign(new SimulatedCosmos(), {
    hasVoteFile,
    references: reference === undefined ? undefined : ['first'],
    sentrySyncMs: sentry && 1,
    needsSentry: sentry?.isNeeded === true,
    othersPower: network === 'needed' ? 15 : 90,
  })
  await chain.up({ requests: requestsWithValidators })
  const { clock, signal } = chain.changeContext
  chain.crash()
  const endedAtMs = clock.nowMs()
  const cutHeight = chain.height
  if (reference === 'frozen') chain.freeze('first')
  if (network === 'halts' || (network === 'needed' && !hasSpare)) chain.halt()
  // The later a spare starts, the further a witness must get to see it.
  await clock.sleep({ ms: downMs - 2 * blockMs, signal })
  chain.setSpare(hasSpare)
  await clock.sleep({ ms: 2 * blockMs, signal })

  const bootMs = clock.nowMs()
  const ageMs = () => clock.nowMs() - bootMs
  if (typeof reference === 'number')
    Object.defineProperty(chain.faults, 'first', { get: () => (ageMs() < reference ? 'refuses' : undefined) })
  if (sentry) startSentry(chain, sentry, { cutHeight, ageMs })
  return { chain, endedAtMs, ageMs }
}

function startSentry(
  chain: SimulatedCosmos,
  { loadMs, dialMs, blocksPerSecond, claimsSync }: Sentry,
  { cutHeight, ageMs }: { readonly cutHeight: number; readonly ageMs: () => number },
): void {
  chain.viewOfSentry = () => {
    if (ageMs() < loadMs) return undefined
    const connectedMs = Math.max(0, ageMs() - loadMs - dialMs)
    const height = Math.min(chain.height, cutHeight + Math.floor((connectedMs / 1_000) * blocksPerSecond))
    const hasOutsidePeer = connectedMs > 0
    return { height, hasOutsidePeer, isSyncing: !claimsSync && (!hasOutsidePeer || height < chain.height - 1) }
  }
  const { target } = chain.simulation
  const observe = target.observe.bind(target)
  const readiness = withCondition({ state: 'progressing', reason: 'Starting', detail: '', sinceMs: 0 })
  target.observe = async (options) => {
    const observation = await observe(options)
    const resources = observation.resources.map((one) =>
      one.component === 'sentry' && ageMs() < loadMs
        ? { ...one, replicas: one.replicas.map((replica) => ({ ...replica, readiness })) }
        : one,
    )
    return { ...observation, resources }
  }
}

/** Runs the checks as the supervisor does. Returns the last answer, and whether the key then starts. */
async function boot({ chain, endedAtMs, ageMs }: Awaited<ReturnType<typeof cutPower>>) {
  const { clock } = chain.changeContext
  const ended = new AbortController()
  const context = { ...chain.changeContext, signal: ended.signal }
  const start = { replica: 'a-0', endedAtMs }
  let answer: PowerCutAnswer | undefined
  const follow = async () => {
    for await (answer of checkAfterPowerCut(context, start));
  }
  await Promise.race([follow(), clock.sleep({ ms: horizonMs, signal: ended.signal })])
  ended.abort()
  const isCleared = answer?.state === 'no' || answer?.state === 'excused'
  const idleAtMs = answer?.state === 'no' ? clock.nowMs() : undefined
  const last = isCleared ? await checkStart(chain.changeContext, { ...start, idleAtMs }).next() : undefined
  return { answer, starts: isCleared && last?.value?.state !== 'yes', afterMs: ageMs() }
}

/** The cases that the manual names as undetectable. */
function isUndetectable({ network, reference, sentry }: Story): boolean {
  const isCutOff = sentry === undefined || sentry.dialMs > 25_000
  const lacksReference = typeof reference !== 'number' || reference > 25_000
  const hasNoWitness = reference === undefined && sentry === undefined
  const isLikeHalt = reference === 'frozen' && isCutOff && (sentry?.claimsSync ?? true)
  return network === 'halts' || hasNoWitness || isLikeHalt || (network === 'needed' && isCutOff && lacksReference)
}

/** Whether anything ever shows that the key may start. */
function isDecidable({ network, reference, sentry }: Story): boolean {
  const hasReference = typeof reference === 'number' && reference < never
  if (network === 'needed' || (sentry && sentry.dialMs < never)) return true
  if (network === 'runs' && sentry?.isNeeded) return false
  // A sentry that never finds a peer does not confirm the halt that a reference shows.
  return hasReference && (network === 'runs' || (sentry?.claimsSync ?? true))
}

test('after a power cut, no key starts beside a spare, and none stays idle without a page', async () => {
  const outcomes = new Set<string>()
  const property = fc.asyncProperty(stories, async (story) => {
    const cut = await cutPower(story)
    const { answer, starts } = await boot(cut)
    // Behind a sentry that lags, the key would vote at heights that a spare may have signed before it ended.
    if (answer?.state === 'no' && story.sentry?.isNeeded)
      expect(cut.chain.viewOfSentry?.()?.height).toBeGreaterThanOrEqual(cut.chain.height - 2)
    outcomes.add(answer?.state ?? '')
    if (story.hasSpare && !isUndetectable(story)) expect(starts).toBe(false)
    if (!story.hasSpare && isDecidable(story)) expect({ answer, starts }).toMatchObject({ starts: true })
    if (!starts && !story.hasSpare) expect(answer?.state).toBe('unwitnessed')
    expect(answer?.state).not.toBe('waiting')
  })
  await fc.assert(property, { numRuns: 40 + generatedInputs(60) })
  expect([...outcomes].toSorted()).toEqual(['excused', 'no', 'unwitnessed', 'yes'])
})

const prompt: Sentry = { loadMs: 0, dialMs: 0, blocksPerSecond: 100, claimsSync: false, isNeeded: true }
const plain: Story = {
  downMs: 120_000,
  network: 'runs',
  hasSpare: false,
  hasVoteFile: true,
  reference: never,
  sentry: prompt,
}

test.each<[string, Partial<Story>, string, number]>([
  ['a reference answers', { reference: 0, sentry: undefined }, 'no', 3 * blockMs],
  ['the stack has no witness', { reference: undefined, sentry: undefined }, 'no witness', 0],
  ['the halt is confirmed', { network: 'halts', reference: 0 }, 'the reference confirms', 40_000],
  ['the sentry knows that it is needed', { network: 'needed', sentry: { ...prompt, dialMs: never } }, 'third', 40_000],
  ['only the records know that it is needed', { network: 'needed', sentry: undefined }, 'third', 40_000],
  ['the peers of the sentry stand still too', { network: 'halts' }, 'sentry-0 and its peers', 40_000],
])('the key starts if %s', async (_, story, words, withinMs) => {
  const { answer, starts, afterMs } = await boot(await cutPower({ ...plain, ...story }))
  expect([JSON.stringify(answer), starts]).toEqual([expect.stringContaining(words), true])
  expect(afterMs).toBeLessThanOrEqual(withinMs)
})

test('a reference does not clear a key whose sentry is cut off', async () => {
  const { answer } = await boot(await cutPower({ ...plain, reference: 0, sentry: { ...prompt, dialMs: never } }))
  expect(answer).toEqual({ state: 'unwitnessed', reason: expect.stringContaining('would vote at old heights') })
})

test('a sentry that claims to be in sync does not clear a key while it gains on the chain', async () => {
  const sentry = { ...prompt, blocksPerSecond: 1.5, claimsSync: true }
  const cut = await cutPower({ ...plain, downMs: 60_000, reference: undefined, sentry })
  expect((await boot(cut)).answer).toEqual({ state: 'no' })
  expect(cut.chain.viewOfSentry?.()?.height).toBeGreaterThanOrEqual(cut.chain.height - 1)
})

test.each(['stopped', 'removed'])('a key keeps waiting while its only witness is %s', async (how) => {
  const cut = await cutPower({ ...plain, hasSpare: true, reference: undefined })
  const { target } = cut.chain.simulation
  const observe = target.observe.bind(target)
  target.observe = async (options) => {
    const observation = await observe(options)
    const resources = observation.resources.flatMap((one) => {
      if (one.component !== 'sentry') return one
      return how === 'removed' ? [] : { ...one, replicas: [], stopped: one.replicas }
    })
    return { ...observation, resources }
  }
  expect((await boot(cut)).answer).toEqual({ state: 'unwitnessed', reason: expect.stringContaining('start sentry') })
})

test.each([
  [consentMs, 'excused'],
  [-1, 'unwitnessed'],
  [24 * 3_600_000, 'unwitnessed'],
])('votes that are settled %i ms ahead give the answer %s', async (aheadMs, state) => {
  const cut = await cutPower({ ...plain, sentry: undefined })
  await settleVotes(cut.chain.changeContext, ['a-0'], cut.chain.simulation.clock.nowMs() + aheadMs)
  expect((await boot(cut)).answer?.state).toBe(state)
})
