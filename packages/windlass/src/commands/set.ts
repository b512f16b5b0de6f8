import { readFile, writeFile } from 'node:fs/promises'
import { extname } from 'node:path'
import { systemClock } from '@windlass/facts/clock'
import { decodeText } from '@windlass/interfaces/decode-text'
import { shellWord } from '@windlass/interfaces/shell-quoted'
import { readIntactReleases } from '@windlass/rollout/history'
import { refuseUnscheduledRule } from '@windlass/rollout/unscheduled-rule'
import type { StackChange } from '@windlass/stack/change'
import { changeStack } from '@windlass/stack/change-stack'
import { componentSchemas } from '@windlass/stack/component'
import { standbyNotes } from '@windlass/stack/detector-notes'
import type { Stack } from '@windlass/stack/stack'
import { writeChange } from '@windlass/stack/write-change'
import type { Target } from '@windlass/target/target'
import { findWorkload } from '@windlass/target/workload-names'
import { parse } from 'yaml'
import { type CommandContext, type CommandResult, type Execute, exitCode, usageError } from '../command.ts'
import { withCurrentWatcher } from '../deploy/current-watcher.ts'
import type { DeployFlags } from '../deploy/deploy-options.ts'
import { deployResult } from '../deploy/deploy-result.ts'
import { deployStack } from '../deploy/deploy-stack.ts'
import { findUpgrade, settleUpgrade } from '../deploy/upgrade/deploy-upgrade.ts'
import { commandWords } from '../load/command-words.ts'
import { openRunningTarget, type RunningFlags } from '../load/running-release.ts'
import { stackFileHere } from '../load/stack-file.ts'
import { encodeLike, stackFiles } from '../load/text-file.ts'
import { presentStack, releasedStack } from '../load/wanted-stack.ts'
import { sayTarget } from '../target/open-target.ts'

interface SetOptions extends DeployFlags, RunningFlags {
  readonly changes: readonly StackChange[]
  /** File that also gets the change, once it runs. */
  readonly write?: string
}

/** A command that translates its arguments into changes of one component. */
type SetCommand<Arguments> = Execute<
  Omit<SetOptions, 'changes' | 'component'> & { readonly component: string } & Arguments
>

export const setImage: SetCommand<{ readonly image: string }> = ({ component, image, ...flags }, context) =>
  set({ changes: [{ kind: 'image', component, image }], ...flags }, context)

/** A placeholder must not hold back more replicas. */
const ofScaling = { acceptPlaceholders: true }

export const setReplicas: SetCommand<{ readonly count: number }> = ({ component, count, ...flags }, context) =>
  set({ changes: [{ kind: 'replicas', component, replicas: count }], ...flags, ...ofScaling }, context)

/** Sets each `key=value`. */
export const setConfig: SetCommand<{ readonly 'key=value': readonly string[] }> = (options, context) => {
  const { component, 'key=value': pairs, ...flags } = options
  return set({ changes: pairs.map((pair) => configChange(component, pair)), ...flags }, context)
}

/** Changes the description of what runs and deploys it; later edits of the stack file are ignored. */
export async function set(options: SetOptions, context: CommandContext): Promise<CommandResult> {
  const { write } = options
  await using target = await openRunningTarget(options, context)
  const file = options.file ?? stackFileHere(context)
  const signal = context.interruption.drain
  const only = options.changes.map(({ component }) => component)
  const seen = await readIntactReleases({ records: target.records, signal })
  const last = (await presentStack({ target, signal }, only)) ?? (await releasedStack(target.records, signal, file))
  for (const { component } of options.changes)
    if (!Object.hasOwn(last.components, component)) await refuseWorkload(component, target, context)
  const { windlass } = commandWords(options, last, context)
  const running = {
    stack: last,
    target,
    clock: systemClock,
    signal,
    setCommand: (component: string, setting: string) => windlass(`set config ${component} ${shellWord(setting)}`),
  }
  for (const change of options.changes) await refuseUnscheduledRule(change, running)
  const changes = options.changes.map((change) => listed(change, last))
  const stack = changes.reduce<Stack>(
    (description, change) =>
      changeStack({ description, change, directory: context.directory, exists: stackFiles.exists }),
    last,
  )
  const written =
    write === undefined ? undefined : await changedFile({ path: write, changes, environment: stack.environment })
  const words = changes.map(changeText).join(', ')
  sayTarget(target, context, 'set', words)
  const intent = { kind: 'set' as const, change: words }
  const deploy = await withCurrentWatcher({
    stack,
    target,
    command: 'set',
    intent,
    flags: options,
    context,
    only,
    seen,
  })
  const upgrade = await findUpgrade(deploy)
  const result = await settleUpgrade(deploy, upgrade, await deployStack({ ...deploy, stack: upgrade.stackForNow }))
  const deployed = deployResult(result, target)
  const notes = changes.flatMap(({ kind, component }) => (kind === 'replicas' ? standbyNotes(stack, component) : []))
  const shown = { ...deployed, lines: [...deployed.lines, ...notes.map((note) => `note: ${note}`)] }
  if (write === undefined || written === undefined) return shown
  // Write the file only after success: a failed change must not return with the next deploy of the file.
  if (result.state === 'planned' || shown.exitCode !== exitCode.done) return shown
  await writeFile(write, written)
  return { ...shown, lines: [...shown.lines, `wrote ${write}`] }
}

/** `mining.enabled=false` as a change. The value is parsed as YAML, so that numbers and lists get the right type. */
export function configChange(component: string, pair: string): StackChange {
  const at = pair.indexOf('=')
  if (at < 1) {
    throw usageError(
      `\`${pair}\` is not of the form key=value.`,
      'Use a key below the component’s config, and its value: mining.maxHashesPerSecond=9000',
    )
  }
  return { kind: 'config', component, key: pair.slice(0, at), value: readValue(pair.slice(at + 1)) }
}

/**
 * Parses YAML without hexadecimal numbers: if the shell has removed the quotes, they are addresses and not numbers. What
 * is no YAML, such as `*`, is text.
 */
function readValue(text: string): unknown {
  try {
    return parse(text, { customTags: (tags) => tags.filter((tag) => typeof tag === 'string' || tag.format !== 'HEX') })
  } catch {
    return text
  }
}

/** Makes a text a list with one entry if the setting is a list: `allowedOrigins=*`. */
export function listed(change: StackChange, { components }: Pick<Stack, 'components'>): StackChange {
  const component = components[change.component]
  if (change.kind !== 'config' || typeof change.value !== 'string' || component === undefined) return change
  const path = ['config', ...change.key.split('.')]
  const described = path.reduceRight<unknown>((value, key) => ({ [key]: value }), change.value)
  const { error } = componentSchemas[component.kind].safeParse(described)
  const needsList = error?.issues.some(
    (issue) => issue.code === 'invalid_type' && issue.expected === 'array' && issue.path.join('.') === path.join('.'),
  )
  return needsList ? { ...change, value: [change.value] } : change
}

function changeText(change: StackChange): string {
  switch (change.kind) {
    case 'image':
      return `image of ${change.component} to ${change.image}`
    case 'replicas':
      return `replicas of ${change.component} to ${change.replicas}`
    case 'field':
      return `${change.path.join('.')} of ${change.component} to ${JSON.stringify(change.value)}`
    case 'config':
      return `${change.key} of ${change.component} to ${JSON.stringify(change.value)}`
  }
}

/** The text of a YAML file with these changes. */
export async function changedFile(options: {
  readonly path: string
  readonly changes: readonly StackChange[]
  readonly environment: string
}): Promise<Uint8Array> {
  const { path, changes, environment } = options
  if (!['.yaml', '.yml'].includes(extname(path))) {
    throw usageError(
      `${path} is not a YAML file; --write cannot edit other files.`,
      'Omit --write and edit the file yourself.',
    )
  }
  const bytes = await readFile(path)
  const text = decodeText(bytes)
  return encodeLike(
    bytes,
    changes.reduce((changed, change) => writeChange({ text: changed, change, environment }), text),
  )
}

/** The files or values of an adopted workload decide what it runs, and Windlass cannot tell which of them to change. */
async function refuseWorkload(name: string, target: Pick<Target, 'observe'>, context: CommandContext): Promise<void> {
  const { resources } = await target.observe({ isQuick: true, signal: context.interruption.drain })
  const workload = findWorkload(name, resources)
  if (workload === undefined) return
  const { kind, component } = workload
  throw usageError(
    `${name} is a ${kind} of ${component}, and has no settings of its own in the stack file.`,
    `Change the values, manifests or settings of ${component}, and run \`windlass deploy\`.`,
  )
}
