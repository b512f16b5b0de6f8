import { resolve } from 'node:path'
import { type BackupChoice, chooseBackedUp, findBackups, newestBackups } from '@windlass/rollout/choose-backups'
import { type CommandContext, type CommandResult, done, usageError } from '../command.ts'
import { stepReporter } from '../reporters/rollout/step-reporter.ts'
import type { OpenedBackups } from './open-backups.ts'

/** Writes the dump of one replica to a new file. It changes nothing else, and takes no lock. */
export async function exportDump(
  { volumes, release }: OpenedBackups,
  choice: BackupChoice & { readonly name: string | undefined; readonly file: string },
  context: CommandContext,
): Promise<CommandResult> {
  const instead = 'To look at the files of a backup, restore it with --beside.'
  if (volumes.exportDump === undefined) throw usageError('The backups of a cluster hold no dumps.', instead)
  const replicas = chooseBackedUp(volumes.backedUp(release.rendered), choice.name).flatMap(({ component, replicas }) =>
    replicas.map((replica) => ({ ...replica, component })),
  )
  const [replica, ...others] = replicas
  if (replica === undefined || others.length > 0)
    throw usageError(
      '--dump-to writes the dump of one replica.',
      `Name one of ${replicas.map(({ name }) => name).join(', ')}.`,
    )
  using reporter = stepReporter(context)
  const { component, claim, name } = replica
  const request = {
    ...release,
    component,
    formerName: choice.formerName,
    report: reporter.step,
    signal: context.interruption.drain,
  }
  const [backup] = newestBackups(await findBackups(volumes, ['copy'], request), [claim], choice)
  if (!backup?.isDump)
    throw usageError(`This backup of ${name} holds files, and no dump.`, `Choose another one with --at. ${instead}`)
  const path = resolve(context.directory, choice.file)
  await volumes.exportDump({ ...request, backup, path })
  return done({ state: 'exported', path, backup }, [
    `the dump of ${name} of ${new Date(backup.atMs).toISOString()} is in ${path}`,
    'it is not encrypted, and only you can read it; delete it when you are done',
  ])
}
