import { randomBytes } from 'node:crypto'
import { backedUpOf, choose, replicaOf, storageQuota } from '@windlass/cluster/backups/backed-up'
import { type FoundBackup, listBackups, placesOf } from '@windlass/cluster/backups/find-backups'
import { takeBackup } from '@windlass/cluster/backups/run-pod'
import { expectedRelease, readRecentReleases } from '@windlass/rollout/history'
import { withLock } from '@windlass/rollout/with-lock'
import { copiesOf, isStandby, moves } from '@windlass/stack/failover'
import { parseStack, type Stack } from '@windlass/stack/stack'
import { type CommandContext, type CommandResult, done, usageError } from '../command.ts'
import { errorLines } from '../error-report.ts'
import { procedureOf } from '../release/procedure.ts'
import { renderStack } from '../release/render-stack.ts'
import { openRunningTarget, type RunningFlags } from '../release/running-release.ts'
import { loadWanted } from '../release/wanted-stack.ts'
import { durationText } from '../reporters/duration-text.ts'
import { tableLines } from '../reporters/text-layout.ts'

export interface BackupFlags extends RunningFlags {
  readonly component?: string | undefined
}

/**
 * Opens the release of a cluster, or what a deploy of the stack file would make if the release was lost. Throws
 * `WINDLASS_USAGE` for a release on this machine.
 */
export async function openBackups(
  flags: BackupFlags & { readonly dryRun?: boolean },
  context: CommandContext,
  command: string,
) {
  const words = flags.component === undefined ? [command] : [command, flags.component]
  const target = await openRunningTarget(flags, context, ...words)
  const { place } = target
  const signal = context.interruption.drain
  if (place === undefined)
    throw usageError(
      `\`${command}\` is for releases on a cluster.`,
      'Name the stack file and its environment with --file and --env. On this machine, stop the release and copy its state directory.',
    )
  const release = expectedRelease(await readRecentReleases({ records: target.records, signal }))
  const isDeployed = release !== undefined
  const stack: Stack = release?.description
    ? parseStack(release.description)
    : (await loadWanted({ file: flags.file, env: flags.env }, context)).stack
  const rendered = release?.rendered ?? (await target.prepare(await renderStack(stack), { missing: 'refuse', signal }))
  const all = backedUpOf(rendered)
  const basics = rendered.resources.filter(({ id }) =>
    /\/(Namespace|StorageClass|PersistentVolume|PriorityClass|NetworkPolicy)\//.test(id),
  )
  // Copies are read from the namespace. A later deploy finds these objects and keeps them.
  for (const resource of isDeployed ? [] : [...basics, ...all.flatMap(({ companions }) => companions)])
    await target.apply({ resource, replicas: 'all', signal })
  const isElsewhere = isStandby(stack) && (flags.component ? moves(stack, flags.component) : all.length === 0)
  const lines = [`a standby: its data is backed up in ${stack.failover?.active}`]
  const elsewhere = isElsewhere && done({ target: target.description, isStandby: true }, lines)
  const say = (step: string) => void context.terminal.stderr.write(`${step}\n`)
  const locked = <T>(task: (signal: AbortSignal) => Promise<T>) =>
    withLock({
      ...procedureOf(command, target, context, { emit: () => undefined }),
      async task(lost) {
        const quota = flags.dryRun ? undefined : storageQuota(rendered)
        if (quota) await target.apply({ resource: quota.lifted, replicas: 'all', signal })
        return task(AbortSignal.any([lost, signal])).finally(
          () => quota && target.apply({ resource: quota.resource, replicas: 'all', signal: lost }),
        )
      },
    })
  const dispose = () => target[Symbol.asyncDispose]()
  return {
    target,
    place,
    rendered,
    isDeployed,
    stack,
    all,
    elsewhere,
    signal,
    say,
    locked,
    [Symbol.asyncDispose]: dispose,
  }
}

/** Backs up components now, one after the other. */
export async function backup(options: BackupFlags, context: CommandContext): Promise<CommandResult> {
  await using opened = await openBackups(options, context, 'backup')
  const { place, all, target } = opened
  if (opened.elsewhere) return opened.elsewhere
  const taken: { readonly component: string; readonly tookMs: number }[] = []
  const failures: unknown[] = []
  const signal = context.interruption.drain
  for (const backedUp of choose(all, options.component)) {
    const startedMs = Date.now()
    await takeBackup(place, backedUp, { signal }).then(
      () => taken.push({ component: backedUp.component, tookMs: Date.now() - startedMs }),
      (error: unknown) => failures.push(error),
    )
    signal.throwIfAborted()
  }
  const lines = taken.map(({ component, tookMs }) => `${component} was backed up in ${durationText(tookMs)}`)
  if (failures.length === 0) return done({ target: target.description, taken }, lines)
  // One that fails must not cost the others their backup.
  for (const line of [...lines, ...failures.slice(1).flatMap(errorLines)]) context.terminal.stderr.write(`${line}\n`)
  throw failures[0]
}

/** Lists the backups of components, the newest first. */
export async function backupList(options: BackupFlags, context: CommandContext): Promise<CommandResult> {
  await using opened = await openBackups(options, context, 'backup list')
  const { place, all, target, signal } = opened
  const found: FoundBackup[] = []
  for (const backedUp of choose(all, options.component))
    for (const from of placesOf(backedUp)) found.push(...(await listBackups(place, backedUp, from, signal)))
  const rows = found.map((backup) => [
    replicaOf(backup),
    new Date(backup.atMs).toISOString(),
    durationText(Math.max(0, place.connection.now() - backup.atMs)),
    backup.from,
    backup.problem === undefined ? backup.id.slice(0, 60) : `unusable: ${backup.problem}`,
  ])
  return done(
    { target: target.description, backups: found },
    rows.length === 0 ? ['there are no backups'] : tableLines([['REPLICA', 'TIME', 'AGE', 'FROM', 'ID'], ...rows]),
  )
}

/** Creates the passwords of copies that the description expects in Secrets, and shows each of them this once. */
export async function backupPassword(options: BackupFlags, context: CommandContext): Promise<CommandResult> {
  await using opened = await openBackups(options, context, 'backup password')
  const { place, target, stack, signal } = opened
  const lines: string[] = []
  for (const [name, component] of Object.entries(stack.components)) {
    const source = copiesOf(component)?.password
    if (source?.from !== 'existing' || (options.component ?? name) !== name) continue
    const password = randomBytes(24).toString('base64url')
    const metadata = { name: source.name }
    const content = { apiVersion: 'v1', kind: 'Secret', metadata, stringData: { [source.key]: password } }
    const path = `/api/v1/namespaces/${place.namespace}/secrets`
    const body = { type: 'application/json', content }
    const { status } = await place.connection.request({ method: 'POST', path, body, answers: [409], signal })
    lines.push(status === 409 ? `${name}: ${source.name} exists already` : `${name}: ${password}`)
  }
  const advice =
    'Keep new passwords outside the cluster, too: they are not shown again, and nothing can be restored without them.'
  const none = 'no copies have a password `from: existing`'
  return done({ target: target.description, lines }, lines.length > 0 ? [...lines, advice] : [none])
}
