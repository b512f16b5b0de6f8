export interface WorkflowStep {
  readonly name: string
  readonly if?: string
  env?: Record<string, string>
  run?: string
  readonly uses?: string
  readonly with?: Record<string, unknown>
}

interface Job {
  readonly name: string
  needs?: string[]
  if?: string
  environment?: string
  outputs?: Record<string, string>
  readonly permissions: Record<string, string>
  steps: WorkflowStep[]
}

/** A workflow of GitHub Actions, as far as it depends on the description. Its keys are those of the file. */
export interface GithubWorkflow {
  'run-name': string
  readonly on: {
    readonly workflow_dispatch: { readonly inputs: Record<string, { description: string; options?: string[] }> }
  }
  readonly concurrency: { group: string }
  readonly permissions: Readonly<Record<string, string>>
  readonly env: Record<string, string>
  readonly jobs: Record<string, Job>
}

/** Selects the steps of the deploy job that install Windlass and log in to the cluster. */
export function loginSteps<Step extends { readonly name: string }>(steps: readonly Step[]): readonly Step[] {
  const end = steps.findIndex(({ name }) => name === 'Write the kubeconfig')
  return steps.slice(0, end + 1).filter(({ name }) => !/registry|plan|QEMU/.test(name))
}
