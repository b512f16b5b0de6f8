import { hash } from 'node:crypto'
import { setTimeout as delay } from 'node:timers/promises'
import type { TestContext } from 'vitest'
import { testSeed } from '../../../packages/interfaces/testing/generated-inputs.ts'
import { cloudRunner, evict, grantAdmin } from '../../cluster/harness/cloud-runner.ts'
import { podsOf } from '../../cluster/harness/pods.ts'
import { merge } from '../harness/place.ts'
import { clusterProject } from './cluster-project.ts'
import { editedSystem, type Site, systemAt } from './system.ts'
import { type Edit, editsAt } from './table.ts'

/** A release that replaces a pod lasts at least this long, with its observation period. */
const shortestReleaseMs = 30_000

function seeded(label: string): number {
  return Number.parseInt(hash('sha256', `${testSeed()} ${label}`).slice(0, 8), 16)
}

function shuffled<Item>(items: readonly Item[], label: string): readonly Item[] {
  const keyOf = (item: Item) => seeded(`${label} ${items.indexOf(item)}`)
  return items.toSorted((a, b) => keyOf(a) - keyOf(b))
}

/** Chooses a new version of a component, and a second edit that changes other components or only the number of replicas. */
function pairOf(site: Site, round: number): readonly Edit[] {
  const textOf = ({ change }: Edit) => JSON.stringify(change)
  const edits = editsAt(site)
    .filter(({ targets, outages }) => targets.includes('cluster') && !outages?.includes('cluster'))
    .filter(({ byOthers, killedAfter }) => !byOthers && !killedAfter)
    // A plain deploy does not take these back.
    .filter((edit) => !/formerName|storage/.test(textOf(edit)))
  const versions = edits.filter((edit) => /^\{"\w+":\{"env":\{"VERSION":"\w+"\}\}\}$/.test(textOf(edit)))
  const pairs = versions.flatMap((first) =>
    edits
      .filter(
        ({ name, change }) => name.startsWith('scale') || Object.keys(first.change).every((key) => !(key in change)),
      )
      .map((second) => [first, second]),
  )
  // Every run begins with the pair for which Kubernetes reports the old pods as current for a moment.
  if (round === 0) return edits.filter(({ name }) => name === 'change a variable' || name === 'scale down')
  return shuffled(pairs, `pair ${round}`)[0] ?? []
}

/** Evicts the first pod in a seeded order whose disruption budget allows that, and returns its name. */
async function evictOne(namespace: string, label: string): Promise<string | undefined> {
  const pods = (await podsOf(namespace)).filter(({ reason }) => reason !== 'Terminating' && reason !== 'Completed')
  for (const { name } of shuffled(pods, label)) if ((await evict(namespace, name)) === 201) return name
  return undefined
}

/**
 * Plays the table as in a cloud: with `admin` in one namespace, and no route to the ingress. Each round deploys two edits in one release,
 * and takes them back in another. During each release, one pod is evicted at a seeded moment.
 */
export async function playInCloud({ expect }: TestContext, rounds: readonly number[]): Promise<void> {
  await using project = await clusterProject()
  await grantAdmin(project.place)
  using runner = await cloudRunner(project.place)
  project.write(systemAt(project))
  const first = await runner.start('deploy', '--strict').ended
  expect(first.exitCode, first.stdout + first.stderr).toBe(0)
  for (const round of rounds) {
    const pair = pairOf(project, round)
    const edited = editedSystem(project, pair.map(({ change }) => change).reduce(merge))
    for (const [step, components] of Object.entries({ deploy: edited, revert: systemAt(project) })) {
      const label = `${round}, ${step}: ${pair.map(({ name }) => name).join(' + ')}`
      project.write(components)
      const command = runner.start('deploy', '--json')
      await command.line(/operation-started/)
      const momentMs = seeded(label) % shortestReleaseMs
      await delay(momentMs)
      const evicted = await evictOne(project.place.namespace, label)
      const { stdout } = await command.ended
      const { verdict } = JSON.parse(stdout)
      const result = verdict?.outcome === 'verified' ? 'verified' : JSON.stringify(verdict ?? stdout)
      process.stderr.write(`cloud ${label}; ${evicted} evicted after ${momentMs} ms: ${result}\n`)
      expect.soft(evicted, label).toBeDefined()
      const interrupted = { outcome: 'not-verified', unverified: [{ kind: 'interrupted-migration' }] }
      const mayBeInterrupted = evicted?.includes('migrate') && result !== 'verified'
      expect.soft(verdict, label).toMatchObject(mayBeInterrupted ? interrupted : { outcome: 'verified' })
    }
  }
}
