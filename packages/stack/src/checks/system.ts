import type { Draft } from '../draft.ts'
import type { StackTarget, Tier } from '../environment.ts'
import type { Severity, StackFinding } from '../finding.ts'
import type { Elsewhere } from '../stack.ts'

/** The components of one environment, as far as they could be parsed. */
export interface System {
  /** Name of the stack. */
  readonly stack: string
  readonly environment: string
  /** Nodes of the same chains in other clusters. */
  readonly elsewhere: Elsewhere
  /** The target is undefined if it could not be parsed. */
  readonly target: StackTarget | undefined
  readonly tier: Tier
  /** Whether an image may lack a digest here, because the pipeline that builds it deploys it by digest. */
  readonly mayLackDigest: (image: string) => boolean
  /** Whether a deploy can push the images that it builds; undefined for a change without a stack file. */
  readonly hasRegistry?: boolean
  /**
   * Whether a component is about to be deployed from the file. Some errors concern only these, because a stack may already run with
   * them, and must still be rolled back, scaled or stopped.
   */
  readonly isToDeploy?: ((name: string) => boolean) | undefined
  /** Whether a file exists at a path, which may be relative to the description. */
  readonly exists: (path: string) => boolean
  /** Names of all components in the description, including disabled and invalid ones. */
  readonly names: ReadonlySet<string>
  readonly disabled: ReadonlySet<string>
  /** The components as they are written, without defaults. */
  readonly components: Readonly<Record<string, unknown>>
  /** Parsed and enabled components, in the order of the file. */
  readonly drafts: ReadonlyMap<string, Draft>
}

/** One finding, or a list of any depth; an empty list if all is well. */
export type Findings = StackFinding | readonly Findings[]

export function listOf(findings: Findings): readonly StackFinding[] {
  return 'path' in findings ? [findings] : findings.flatMap(listOf)
}

/** Returns the findings of one kind of check. */
export type Check = (system: System) => Findings

interface Component {
  readonly system: System
  readonly name: string
  readonly draft: Draft
}

/** Checks each component by itself. The paths of its findings start at the component. */
export function eachComponent(check: (component: Component) => Findings): Check {
  return (system) =>
    [...system.drafts].flatMap(([name, draft]) =>
      listOf(check({ system, name, draft })).map((one) => ({ ...one, path: ['components', name, ...one.path] })),
    )
}

/** Severity of a problem that is an error in production and a warning elsewhere. */
export function graded({ tier }: System): Severity {
  return tier === 'production' ? 'error' : 'warning'
}
