import { systemClock } from '@windlass/facts/clock'
import { runbookCommand } from '@windlass/rollout/advice'
import {
  type DiagnosedSymptom,
  type DiagnoseOptions,
  diagnoseRelease,
  type ReleaseDiagnosis,
} from '@windlass/rollout/diagnose-release'
import { unknownComponent } from '@windlass/stack/problem'
import type { Stack } from '@windlass/stack/stack'
import { findWorkload, type NamedWorkload } from '@windlass/target/workload-names'
import { type CommandContext, type CommandResult, exitCode } from '../command.ts'
import { commandWords } from '../load/command-words.ts'
import { openRunningTarget, type RunningFlags, stackOfRunning } from '../load/running-release.ts'

interface DiagnoseFlags extends RunningFlags {
  /** Only the findings about this component or workload are shown. */
  readonly component: string | undefined
  /** The time limit in seconds. */
  readonly timeout: number
}

/** Explains problems of the running release and how to solve them. */
export async function diagnose(options: DiagnoseFlags, context: CommandContext): Promise<CommandResult> {
  const { component, timeout } = options
  await using target = await openRunningTarget(options, context, 'diagnose', ...(component ? [component] : []))
  const stack = await stackOfRunning(options, target, context)
  let workload: NamedWorkload | undefined
  if (component !== undefined && stack !== undefined && !Object.hasOwn(stack.components, component)) {
    // The services of a compose project are components of the release, but not of the stack file.
    const { resources } = await target.observe({ isQuick: true, signal: context.interruption.drain })
    const known = new Set([...Object.keys(stack.components), ...resources.map((resource) => resource.component)])
    workload = findWorkload(component, resources)
    if (!known.has(component) && workload === undefined) throw unknownComponent(component, [...known])
  }
  const report = await diagnoseRelease({
    target,
    clock: systemClock,
    signal: context.interruption.drain,
    withinMs: timeout * 1_000,
    component: workload?.component ?? component,
    workload: workload?.name,
    detectors: stack === undefined ? [] : detectorsOf(stack),
    edges: stack === undefined ? [] : await edgesOf(stack),
    words: commandWords(options, stack, context),
  })
  return { exitCode: exitCodeOf(report), data: { target: target.description, ...report }, lines: reportLines(report) }
}

function exitCodeOf({ state, symptoms }: ReleaseDiagnosis) {
  if (symptoms.length === 0) return exitCode.done
  return state === 'unhealthy' ? exitCode.unhealthy : exitCode.failed
}

function detectorsOf({ components }: Stack): DiagnoseOptions['detectors'] {
  return Object.entries(components).flatMap(([component, described]) =>
    described.kind === 'detector' ? [{ component, cache: described.cache }] : [],
  )
}

/** Connections that the description declares, if network policies enforce them. */
async function edgesOf(stack: Stack): Promise<DiagnoseOptions['edges']> {
  if (stack.target === 'local') return []
  const { declaredConnections } = await import('@windlass/render/kubernetes/go-live')
  return declaredConnections(stack)
}

function reportLines({ state, symptoms, notes }: ReleaseDiagnosis): readonly string[] {
  const count = symptoms.length === 0 ? 'no' : symptoms.length
  return [
    `${state}: ${count} ${symptoms.length === 1 ? 'problem' : 'problems'} found`,
    ...symptoms.flatMap(symptomLines),
    ...notes.map((note) => `note: ${note}`),
  ]
}

function symptomLines(symptom: DiagnosedSymptom, index: number): readonly string[] {
  const { cause, component, finding, likely, steps, runbook } = symptom
  const prefix = component === undefined ? '' : `${component}: `
  const [first = '', ...more] = finding.trim().split('\n')
  return [
    '',
    `${index + 1}. ${prefix}${first}  (${cause})`,
    ...more.map((line) => `     ${line}`),
    `   likely: ${likely}`,
    ...steps.flatMap(({ what, command }) => [`   → ${what}`, ...(command === undefined ? [] : [`     ${command}`])]),
    ...(runbook === undefined ? [] : [`   more: ${runbookCommand(runbook)}`]),
  ]
}
