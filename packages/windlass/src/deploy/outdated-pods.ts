import type { ChangedSecret } from '@windlass/cluster/changed-secrets'
import { describeError } from '@windlass/errors/describe-error'
import { systemClock } from '@windlass/facts/clock'
import type { SecretSource } from '@windlass/stack/secret'
import type { Stack } from '@windlass/stack/stack'
import type { CommandContext } from '../command.ts'
import { outdatedWorkloads } from '../conversions/outdated-workloads.ts'
import type { Running } from '../load/running-release.ts'
import { sayWarningLines } from '../reporters/warning-lines.ts'
import type { OpenedTarget } from '../target/opened-target.ts'

/** A kubelet updates a mounted Secret within 90 s by default, and a cache needs a few more to accept the password. */
const secretSpreadMs = 100_000
const queryTimeoutMs = 15_000

type Components = Stack['components']

/** Names the pods in a cluster that have an old secret or an outdated Windlass, and the commands that replace them. */
export async function outdatedPodNotes(
  { target, release }: Running,
  windlass: (command: string) => string,
  drain: AbortSignal,
): Promise<readonly string[]> {
  if (target.place === undefined || release === undefined) return []
  const signal = AbortSignal.any([drain, AbortSignal.timeout(queryTimeoutMs)])
  const outdated = outdatedWorkloads(release).join(', ')
  const ofVersions = outdated
    ? [
        `The pods of ${outdated} are those of an outdated Windlass. \`${windlass('deploy --update-images')}\` renews them.`,
      ]
    : []
  if (!mayRotate(release.description)) return ofVersions
  const ofSecrets = await target.place.changedSecrets(signal).then(
    (changed) => secretNotes(changed, componentsOf(release.description), windlass),
    (error) => [`Whether pods have old secrets is unknown: ${describeError(error).message}`],
  )
  return [...ofVersions, ...ofSecrets]
}

function secretNotes(
  all: readonly ChangedSecret[],
  components: Components,
  windlass: (command: string) => string,
): readonly string[] {
  // A restart of an adopted component would reach all of its workloads, and its programs may reload their secrets.
  const isOwn = ({ component }: ChangedSecret['pods'][number]) => 'secrets' in (components[component] ?? {})
  const changed = all
    .map(({ name, pods }) => ({ name, pods: pods.filter(isOwn) }))
    .filter(({ pods }) => pods.length > 0)
  const names = [...new Set(changed.flatMap(({ pods }) => pods.map(({ component }) => component)))]
  if (names.length === 0) return []
  const databases = names.filter((name) => components[name]?.kind === 'database')
  return [
    ...changed.map(
      ({ name, pods }) =>
        `The Secret ${name} has changed. These pods started with the old value: ${pods.map((pod) => pod.name).join(', ')}.`,
    ),
    ...laggingCopyNotes(names, components),
    ...databases.map((name) => `If ${name} stores a changed password in its data, change it there first.`),
    `\`${windlass(`restart ${names.join(' ')}`)}\` moves them to the new value.`,
  ]
}

/** Each component has its own copy of an entry in a store, and the operator refreshes these at different times. */
function laggingCopyNotes(changed: readonly string[], components: Components): readonly string[] {
  const entriesOf = (name: string) =>
    rotatingSources(components[name]).flatMap((source) =>
      source.from === 'external' ? `${source.store} ${source.key}` : [],
    )
  const entries = new Set(changed.flatMap(entriesOf))
  const others = Object.keys(components).filter(
    (name) => !changed.includes(name) && entriesOf(name).some((entry) => entries.has(entry)),
  )
  if (others.length === 0) return []
  return [
    `The copies of ${others.join(', ')} from the same entries may be an hour behind. Before you restart, refresh all ExternalSecrets with the annotation force-sync, and run \`status\` again.`,
  ]
}

/** Waits until the caches accept a password that has just changed. A client that restarted earlier would be refused. */
export async function awaitCachePasswords(
  { place }: OpenedTarget,
  { components }: Stack,
  context: CommandContext,
): Promise<void> {
  const isCache = (name: string) => components[name]?.kind === 'cache' && mayRotate(components[name])
  if (place === undefined || !Object.keys(components).some(isCache)) return
  const signal = context.interruption.drain
  const changed = (await place.changedSecrets(signal)).filter(({ pods }) =>
    pods.some(({ component }) => isCache(component)),
  )
  const leftMs = Math.max(...changed.map(({ changedAtMs }) => changedAtMs)) + secretSpreadMs - place.nowMs()
  if (leftMs <= 0) return
  sayWarningLines(
    [
      `A secret of a cache has just changed. The restart waits ${Math.ceil(leftMs / 1_000)} s for it to reach all pods.`,
    ],
    context,
  )
  await systemClock.sleep({ ms: leftMs, signal })
}

/** Lists the secrets in some settings whose values can change without a deploy. */
function rotatingSources(settings: unknown): readonly SecretSource[] {
  if (typeof settings !== 'object' || settings === null) return []
  if ('from' in settings && (settings.from === 'external' || settings.from === 'existing'))
    return [settings as SecretSource]
  return Object.values(settings).flatMap(rotatingSources)
}

function mayRotate(settings: unknown): boolean {
  return rotatingSources(settings).length > 0
}

function componentsOf(description: Stack | undefined): Components {
  return description?.components ?? {}
}
