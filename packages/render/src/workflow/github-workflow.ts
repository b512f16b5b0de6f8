export interface WorkflowStep {
  readonly name: string
  readonly if?: string
  env?: Record<string, string>
  run?: string
  readonly uses?: string
  readonly with?: Record<string, unknown>
}

interface Job {
  needs?: string[]
  if?: string
  outputs?: Record<string, string>
  readonly permissions: Record<string, string>
  steps: WorkflowStep[]
}

/** A workflow of GitHub Actions, as far as it depends on the description. Its keys are those of the file. */
export interface GithubWorkflow {
  readonly on: {
    readonly workflow_dispatch: { readonly inputs: Record<string, { description: string; options?: string[] }> }
  }
  readonly concurrency: Readonly<Record<string, unknown>>
  readonly permissions: Readonly<Record<string, string>>
  readonly env: Record<string, string>
  readonly jobs: Record<string, Job>
}
