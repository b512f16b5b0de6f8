import { type GithubWorkflow, loginSteps } from './github-workflow.ts'

/**
 * Lets a second run of the workflow promote or abort the new version for which a first run waits. A job of the same run could
 * decide only once, and would wait for reviewers even if no version is being tried.
 */
export function addDecisionJob(workflow: GithubWorkflow, stackName: string): void {
  const { check, plan, deploy, notify } = workflow.jobs
  if (deploy === undefined) return
  const action = {
    description: 'Deploy, or decide about the new version for which another run waits',
    required: true,
    type: 'choice',
    options: ['deploy', 'promote', 'abort'],
    default: 'deploy',
  }
  workflow.on.workflow_dispatch.inputs['action'] = action
  // A decision must not queue behind the deploy that waits for it.
  workflow.concurrency.group += `-\${{ inputs.action }}`
  workflow['run-name'] = `\${{ inputs.dry_run && 'plan' || inputs.action }} ${stackName} in \${{ inputs.environment }}`
  for (const job of [check, plan, notify])
    if (job) job.if = job.if?.replace('{{', "{{ inputs.action == 'deploy' &&") ?? `\${{ inputs.action == 'deploy' }}`
  const { needs: _needs, outputs: _outputs, steps, ...settings } = structuredClone(deploy)
  const decide = {
    name: 'Decide',
    env: { KUBECONFIG: `\${{ runner.temp }}/kubeconfig`, ACTION: `\${{ inputs.action }}` },
    run: 'set -euo pipefail\nnode_modules/.bin/windlass "$ACTION" --file "$STACK_FILE" --env "$ENVIRONMENT"\n',
  }
  workflow.jobs['decide'] = {
    ...settings,
    name: 'Promote or abort',
    if: `\${{ inputs.action != 'deploy' && !inputs.dry_run }}`,
    permissions: { contents: 'read', 'id-token': 'write' },
    steps: [...loginSteps(steps), decide, ...steps.slice(-1)],
  }
}
