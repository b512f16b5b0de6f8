import type { StackFinding } from '../finding.ts'
import { formatPath, type Path, valueAt } from '../path.ts'

const gapPattern = /^<fill in (.+)>$/

/** Marks a value that `init` cannot know. `what` completes the sentence "Fill in …". */
export function gap(what: string): string {
  return `<fill in ${what}>`
}

/** Whether the text of a stack file has a gap. */
export function hasGaps(text: string): boolean {
  return text.includes('<fill in ')
}

/** Adds a finding for each gap in the enabled components, and drops the other findings about these values. */
export function withGaps(
  findings: readonly StackFinding[],
  components: Readonly<Record<string, unknown>>,
): readonly StackFinding[] {
  const gaps = Object.entries(components).flatMap(([name, component]) =>
    valueAt(component, ['enabled']) === false ? [] : gapsIn(component, ['components', name]),
  )
  const paths = new Set(gaps.map(({ path }) => formatPath(path)))
  // Components that share a gap through an alias need one edit.
  const distinct = Map.groupBy(gaps, ({ path, hint }) => `${formatPath(path.slice(2))} ${hint}`)
  return [
    ...findings.filter(({ path }) => !paths.has(formatPath(path))),
    ...[...distinct.values()].flatMap((same) => same.slice(0, 1)),
  ]
}

function gapsIn(value: unknown, path: Path): readonly StackFinding[] {
  if (value instanceof Object)
    return Object.entries(value).flatMap(([key, child]) =>
      gapsIn(child, [...path, Array.isArray(value) ? Number(key) : key]),
    )
  const [, what] = gapPattern.exec(String(value)) ?? []
  return what === undefined
    ? []
    : [{ path, message: 'is a gap that `windlass init` has left', hint: `Fill in ${what}.` }]
}
