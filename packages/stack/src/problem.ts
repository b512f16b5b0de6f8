import { CodedError } from '@windlass/errors/coded-error'
import { alternatives, type Severity, type StackFinding } from './finding.ts'

/** One problem in a description, with its location. */
export interface Problem
  extends Pick<StackFinding, 'message' | 'hint' | 'allowed' | 'nearest' | 'isNote' | 'isStanding'> {
  readonly severity: Severity
  readonly file: string
  /** From 1. Omitted if the location is unknown, as in a TypeScript file. */
  readonly line?: number | undefined
  /** From 1. */
  readonly column?: number | undefined
  /** `components.node.replicas`; empty for the whole file. */
  readonly path: string
}

/** One line of text that starts with the location, which editors and terminals turn into a link. */
export function describeProblem(problem: Omit<Problem, 'severity'> & { readonly severity?: Severity }): string {
  const place = [problem.file, problem.line, problem.column].filter((part) => part !== undefined).join(':')
  const allowed = problem.allowed === undefined ? '' : ` (allowed: ${problem.allowed.join(', ')})`
  const meant = problem.nearest === undefined ? '' : ` Did you mean \`${problem.nearest}\`?`
  const severity = problem.severity === 'warning' ? ' warning:' : ''
  const subject = problem.path === '' ? '' : ` ${problem.path}:`
  return `${place}:${severity}${subject} ${problem.message}${allowed}.${meant} ${problem.hint}`
}

export function isError(problem: Problem): boolean {
  return problem.severity === 'error'
}

/** The error for an invalid description, with all of its problems in `details.problems`. */
export function invalidStack(problems: readonly Problem[]): CodedError {
  const errors = problems.filter(isError)
  const count = errors.length === 1 ? 'one problem' : `${errors.length} problems`
  return new CodedError(
    'STACK_INVALID',
    `The stack file has ${count}:\n${errors.map((problem) => `  ${describeProblem(problem)}`).join('\n')}`,
    { hint: 'Correct the file, then run `windlass check`.', details: { problems } },
  )
}

/** Removes duplicates and sorts: errors before warnings, each in file order. */
export function inFileOrder(problems: readonly Problem[]): readonly Problem[] {
  const unique = new Map(problems.map((problem) => [JSON.stringify(problem), problem]))
  return [...unique.values()].toSorted(
    (a, b) =>
      a.severity.localeCompare(b.severity) ||
      a.file.localeCompare(b.file) ||
      (a.line ?? 0) - (b.line ?? 0) ||
      (a.column ?? 0) - (b.column ?? 0) ||
      a.path.localeCompare(b.path),
  )
}

/** The error for a component name that is not among `names`. */
export function unknownComponent(
  name: string,
  names: readonly string[],
  owner: 'stack' | 'release' = 'stack',
): CodedError {
  const { nearest, allowed } = alternatives(name, names)
  const meant = nearest === undefined ? '' : ` Did you mean \`${nearest}\`?`
  const hint =
    allowed === undefined ? 'Use the name of a component in the stack file.' : `Use one of: ${allowed.join(', ')}.`
  return new CodedError('STACK_COMPONENT_UNKNOWN', `The ${owner} has no component named \`${name}\`.${meant}`, {
    hint: owner === 'release' ? `${hint} If it is disabled or new, enable and deploy it first.` : hint,
    details: { name, names: allowed },
  })
}
