import { execFile } from 'node:child_process'
import { isDeepStrictEqual, promisify } from 'node:util'
import fc from 'fast-check'
import { expect, onTestFinished, test } from 'vitest'
import { generatedInputs, testSeed } from '../../packages/interfaces/testing/generated-inputs.ts'
import { kubectl } from './harness/kubectl.ts'
import { valuesChartPlace } from './harness/stacks/values-chart.ts'

/*
 * Plays the same moves through Windlass and through Helm, in two namespaces, and compares the objects after each. The differences that
 * are meant stand in docs/reference/adoption.md, and are tested in files-and-flags.test.ts. One of them shapes this test: Helm forgets
 * `--set` when it gets a values file, so it is given again what Windlass is meant to keep.
 */

const patch = (object: string, content: object) => ['patch', object, '--patch', JSON.stringify(content)]
const inContainer = (fields: object) => ({ spec: { template: { spec: { containers: [{ name: 'api', ...fields }] } } } })

/** For each key of the values, the kubectl command that sets its field by hand. */
const hotFixes = {
  version: (value: string) => ['set', 'env', 'deployment/api', `VERSION=${value}`],
  'env.MODE': (value: string) => ['set', 'env', 'deployment/api', `MODE=${value}`],
  memory: (value: string) => ['set', 'resources', 'deployment/api', `--limits=memory=${value}Mi`],
  probeSeconds: (value: string) =>
    patch(
      'deployment/api',
      inContainer({ livenessProbe: { exec: { command: ['true'] }, initialDelaySeconds: +value } }),
    ),
  'settings.limit': (value: string) => patch('configmap/api', { data: { limit: value } }),
  'notes.ticket': (value: string) => ['annotate', 'service/api', '--overwrite', `ticket=${value}`],
}

type Key = keyof typeof hotFixes
type Values = Partial<Record<Key, string>>

type Move =
  /** `commit` makes a hot fix, and then writes the same value into the file. */
  | { readonly kind: 'edit' | 'hot fix' | 'commit' | 'set' | 'reuse'; readonly key: Key; readonly value: string }
  | { readonly kind: 'remove'; readonly key: Key }
  | { readonly kind: 'deploy' | 'reset' | 'rollback' | 'fail' }

const keys = Object.keys(hotFixes) as Key[]

/** Moves that keep to three keys, so that they meet each other. */
const sequences = fc.shuffledSubarray(keys, { minLength: 3, maxLength: 3 }).chain((chosen) => {
  const key = fc.constantFrom(...chosen)
  const kind = fc.constantFrom('edit', 'hot fix', 'commit', 'set', 'reuse')
  const move = fc.oneof(
    { weight: 6, arbitrary: fc.record({ kind, key, value: fc.constantFrom('500', '600', '700') }) },
    { weight: 2, arbitrary: fc.record({ kind: fc.constant('remove'), key }) },
    { weight: 3, arbitrary: fc.record({ kind: fc.constantFrom('deploy', 'reset', 'rollback', 'rollback', 'fail') }) },
  )
  return fc.array<Move>(move, { minLength: 12, maxLength: 12 })
})

/** A release on both sides. */
interface Deployed {
  readonly number: number
  readonly revision: number
  readonly file: Values
  /** The values of `--set`, and what the file said when each was given. */
  readonly given: readonly { readonly key: Key; readonly value: string; readonly inFile: string | undefined }[]
}

function nested(values: Values): object {
  const entries = Object.entries(values).map(([key, value]) => {
    const [outer, inner] = key.split('.')
    return [outer, inner === undefined ? value : { [inner]: value }]
  })
  return Object.fromEntries(entries)
}

/** The objects of the chart, without what the server and the two tools add. The order of variables depends on their history. */
async function objectsIn(namespace: string) {
  const { items } = JSON.parse(await kubectl(namespace, 'get', 'deployment,configmap,service,secret', 'api', '-o=json'))
  const isMark = ([key]: readonly [string, unknown]) =>
    /^(windlass\.dev|meta\.helm\.sh|deployment\.kubernetes\.io)\/|managed-by$/.test(key)
  const unmarked = (map = {}) => Object.fromEntries(Object.entries(map).filter((entry) => !isMark(entry)))
  return items.map((item: unknown) => {
    const { kind, metadata, spec, data } = Object(item)
    spec?.template?.spec.containers[0].env.sort((one: object, other: object) =>
      Object(one).name.localeCompare(Object(other).name),
    )
    return { kind, labels: unmarked(metadata.labels), annotations: unmarked(metadata.annotations), spec, data }
  })
}

async function play(moves: readonly Move[]): Promise<void> {
  const { place, writeValues } = await valuesChartPlace()
  const twin = `${place.namespace}-helm`
  onTestFinished(async () => void (await kubectl(twin, 'delete', 'namespace', twin, '--wait=false')))
  const helm = (...words: string[]) =>
    promisify(execFile)('helm', [...words, '--namespace', twin], { cwd: place.directory })
  const upgrade = (...flags: string[]) =>
    helm('upgrade', 'shop', './chart', '--install', '--create-namespace', ...flags)
  const history: Deployed[] = []
  let file: Values = {}
  let revision = 0

  const record = async (words: string[], state: Pick<Deployed, 'file' | 'given'>) => {
    const { release } = await place.json<{ release: { number: number } }>(...words)
    history.push({ number: release.number, revision: ++revision, ...state })
  }
  const kept = () => (history.at(-1)?.given ?? []).filter(({ key, inFile }) => (file[key] ?? inFile) === inFile)
  const flagsOf = (given: Deployed['given']) => given.map(({ key, value }) => `--set-string=${key}=${value}`)
  const deploy = async (flags: string[], given: Deployed['given']) => {
    writeValues(nested(file))
    // Helm's own --reuse-values also keeps the earlier content of the file.
    const canReuse =
      flags.includes('--reuse-values') && flags.length > 1 && isDeepStrictEqual(file, history.at(-1)?.file)
    await upgrade(...(canReuse ? flags : ['--reset-values', '--values=values.json', ...flagsOf(given)]))
    await record(['deploy', ...flags], { file, given })
  }
  const make = async (move: Move) => {
    if (move.kind === 'hot fix' || move.kind === 'commit')
      for (const namespace of [place.namespace, twin]) await kubectl(namespace, ...hotFixes[move.key](move.value))
    if (move.kind === 'edit' || move.kind === 'commit') file = { ...file, [move.key]: move.value }
    if (move.kind === 'remove') file = Object.fromEntries(Object.entries(file).filter(([key]) => key !== move.key))
    switch (move.kind) {
      case 'hot fix':
        return
      case 'reset':
        return deploy(['--reset-values'], [])
      case 'set':
      case 'reuse': {
        const added = [{ key: move.key, value: move.value, inFile: file[move.key] }]
        if (move.kind === 'set') return deploy(flagsOf(added), added)
        const others = kept().filter(({ key }) => key !== move.key)
        return deploy(['--reuse-values', ...flagsOf(added)], [...others, ...added])
      }
      case 'rollback': {
        const earlier = history.findLast(({ number }) => number !== history.at(-1)?.number)
        if (earlier === undefined) return
        await helm('rollback', 'shop', String(earlier.revision))
        return record(['rollback', String(earlier.number)], { file: earlier.file, given: earlier.given })
      }
      case 'fail':
        // Only the crash is new in this release. Helm makes the steps of `--atomic`, without its wait.
        writeValues(nested(history.at(-1)?.file ?? {}))
        await upgrade('--reuse-values', '--set=crashes=true')
        await helm('rollback', 'shop')
        revision += 2
        await place.ends(3, 'deploy', '--reuse-values', '--set=crashes=true')
        return
      default:
        return deploy(['--reuse-values'], kept())
    }
  }

  await deploy([], [])
  for (const [index, move] of moves.entries()) {
    await make(move)
    const story = moves.slice(0, index + 1).map((one) => Object.values(one).join(' '))
    expect(await objectsIn(place.namespace), `after: ${story.join('; ')}`).toEqual(await objectsIn(twin))
  }
}

const timeout = 1_800_000

test('a committed hot fix of every kind goes with its value, also after a second fix', { timeout }, () =>
  play(
    keys.flatMap((key, index): Move[] => [
      { kind: 'commit', key, value: '500' },
      { kind: 'hot fix', key, value: index % 2 === 0 ? '600' : '500' },
      { kind: 'remove', key },
    ]),
  ),
)

test.for(fc.sample(sequences, { seed: testSeed(), numRuns: generatedInputs(4) }).map((moves) => ({ moves })))(
  'sequence %# leaves the same objects as Helm',
  { timeout },
  ({ moves }) => play(moves),
)
