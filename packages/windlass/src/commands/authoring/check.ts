import { isCodedError } from '@windlass/errors/coded-error'
import { counted } from '@windlass/interfaces/wording'
import type { ClusterNeed } from '@windlass/render/kubernetes/cluster-needs'
import type { SourceFindings } from '@windlass/render/source-findings'
import { checkStack } from '@windlass/stack/load-stack'
import { describeProblem, inFileOrder, isError } from '@windlass/stack/problem'
import type { Stack } from '@windlass/stack/stack'
import { type CommandContext, type CommandResult, exitCode, usageError } from '../../command.ts'
import { checkSetArguments } from '../../load/set-assignments.ts'
import type { SetValueFlags } from '../../load/set-values.ts'
import { requiredSource } from '../../load/stack-source.ts'
import { stackFiles } from '../../load/text-file.ts'

interface CheckFlags extends SetValueFlags {
  readonly file?: string | undefined
  readonly env?: string | undefined
  readonly strict: boolean
}

/** Reports every problem of a description, in each of its environments or only the named one. */
export async function check(options: CheckFlags, context: CommandContext): Promise<CommandResult> {
  const { env, strict, set, setString } = options
  checkSetArguments(options)
  const { name: file, ...source } = await requiredSource(options.file, context)
  const signal = context.interruption.drain
  const { environments, stacks, ...described } = await checkStack({
    ...stackFiles,
    ...source,
    signal,
    environment: env,
  })
  const hasChart = ({ components }: Stack) => Object.values(components).some(({ kind }) => kind === 'chart')
  if ((set ?? setString) && !described.problems.some(isError) && !stacks.some(hasChart))
    throw usageError(`--set and --set-string are for a chart, and ${file} has none.`, 'Leave them out.')
  const sources: SourceFindings[] = []
  const needs: PlaceNeeds[] = []
  for (const stack of stacks) {
    const kinds = new Set(Object.values(stack.components).map(({ kind }) => kind))
    const read =
      kinds.has('manifests') || kinds.has('chart')
        ? await (await import('../../adopt/check-sources.ts')).checkSources(stack, file, {
            valueFlags: options,
            signal,
          })
        : { problems: [], notes: [], stack }
    sources.push(read)
    if (kinds.has('compose'))
      sources.push(await (await import('../../compose/check-compose.ts')).checkCompose(stack, file, context))
    if (stack.target === 'local' || read.stack === undefined) continue
    try {
      needs.push(await needsOf(read.stack))
    } catch (error) {
      sources.push(renderFailure(error, read.stack, file))
    }
  }
  const findings = inFileOrder([described, ...sources].flatMap((found) => found.problems))
  const problems = findings.filter(({ isNote }) => !isNote)
  const hasDetails = context.isVerbose || context.format === 'json'
  const notes = [
    ...new Set([described, ...sources].flatMap((found) => found.notes)),
    ...new Set(hasDetails ? sources.flatMap(({ details = [] }) => details) : []),
    ...findings.filter(({ isNote }) => isNote).map(({ severity: _, ...note }) => describeProblem(note)),
  ]
  const errors = problems.filter(isError).length
  const warnings = problems.length - errors
  // A warning that no edit lifts would fail every run.
  const valid = errors === 0 && !(strict && problems.some(({ isStanding }) => !isStanding))
  const counts = [
    ...(errors > 0 ? [counted(errors, 'problem')] : []),
    ...(warnings > 0 ? [counted(warnings, 'warning')] : []),
  ].join(' and ')
  const verdict = valid
    ? `${file} is valid for ${environments.join(', ')}${counts === '' ? '' : `, with ${counts}`}.`
    : `${file} has ${counts}.`
  return {
    exitCode: valid ? exitCode.done : exitCode.usage,
    data: { file, environments, problems, notes, clusters: needs },
    lines: [
      ...(problems.length === 0 ? [] : [...problems.map(describeProblem), '']),
      verdict,
      ...notes.map((note) => `note: ${note}`),
      ...(errors === 0 ? needs.flatMap(needLines) : []),
    ],
  }
}

/** Lists what an environment, or one of its clusters, must have. */
interface PlaceNeeds {
  readonly environment: string
  readonly needs: readonly ClusterNeed[]
}

/** Renders the stack, and so throws what `deploy` would. */
async function needsOf(stack: Stack): Promise<PlaceNeeds> {
  const { clusterNeeds } = await import('@windlass/render/kubernetes/cluster-needs')
  const environment = stack.cluster === undefined ? stack.environment : `${stack.environment}/${stack.cluster}`
  return { environment, needs: clusterNeeds(stack) }
}

/** A stack that cannot be rendered is invalid, unless it may only lack the objects of a chart that was not downloaded. */
function renderFailure(error: unknown, { components, environment }: Stack, file: string): SourceFindings {
  if (!isCodedError(error)) throw error
  if (Object.values(components).some((one) => one.kind === 'chart' && !one.objects?.length))
    return {
      problems: [],
      notes: [`The objects of ${environment} were not checked. \`windlass render\` downloads its charts, and does so.`],
    }
  const message = error.message.replace(/\.$/, '')
  return { problems: [{ severity: 'error', file, path: '', message, hint: error.hint }], notes: [] }
}

function needLines({ environment, needs }: PlaceNeeds): readonly string[] {
  if (needs.length === 0) return []
  // A need such as `in vault: the entry …` is listed below its place.
  const byPlace = Map.groupBy(needs, ({ what }) => /^(?:in|at) [^:]+:/.exec(what)?.[0] ?? '')
  const linesAt = (place: string) =>
    (byPlace.get(place) ?? []).map(
      ({ what, components }) => `  ${what.slice(place.length).trim()}${usersText(components)}`,
    )
  return [
    '',
    `The environment ${environment} needs in Kubernetes (\`windlass preflight\` looks there):`,
    ...linesAt(''),
    ...[...byPlace.keys()].filter(Boolean).flatMap((place) => [`and ${place}`, ...linesAt(place)]),
  ]
}

function usersText(components: readonly string[]): string {
  if (components.length === 0) return ''
  return components.length > 4 ? `, for ${components.length} components` : `, for ${components.join(', ')}`
}
