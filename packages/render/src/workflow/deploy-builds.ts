import type { Stack } from '@windlass/stack/stack'
import type { GithubWorkflow, WorkflowStep } from './github-workflow.ts'

/** By host of a registry with TLS: the environments whose deploy pushes to it. Those without TLS get no password. */
export function pushedHosts(stacks: readonly Stack[]): ReadonlyMap<string, readonly string[]> {
  const pushing = stacks.flatMap(({ environment, builds }) =>
    builds?.registry.hasTls ? [{ environment, host: builds.registry.push.replace(/\/.*/, '') }] : [],
  )
  const groups = Map.groupBy(pushing, ({ host }) => host)
  return new Map([...groups].map(([host, all]) => [host, [...new Set(all.map(({ environment }) => environment))]]))
}

/** Lets the job `plan` look for images in the registries, and the job `deploy` build and push those that are missing. */
export function addDeployBuilds(
  { on, jobs }: GithubWorkflow,
  stacks: readonly Stack[],
  steps: { readonly loginAt: (host: string) => WorkflowStep; readonly emulation: WorkflowStep },
): void {
  const hosts = pushedHosts(stacks)
  const logins = [...hosts].map(([host, environments]) => ({
    ...steps.loginAt(host),
    name: `Log in to the registry ${host}`,
    if: `\${{ contains(fromJSON('${JSON.stringify(environments)}'), inputs.environment) }}`,
  }))
  // Only the images of users run programs while they are built.
  const hasSources = stacks.some(({ builds }) => builds?.images.some(({ build }) => build !== undefined))
  const emulation = hasSources ? [steps.emulation] : []
  const changes = [
    { job: jobs['plan'], added: logins, packages: 'read' },
    { job: jobs['deploy'], added: [...logins, ...emulation], packages: 'write' },
  ]
  for (const { job, added, packages } of changes) {
    if (job === undefined) continue
    job.steps.splice(job.steps.findIndex(({ name }) => name === 'Install Windlass') + 1, 0, ...added)
    if (hosts.has('ghcr.io')) job.permissions['packages'] = packages
  }
  const description =
    'Replace the images of Windlass by those of the version in the lockfile; this restarts what runs them'
  Object.assign(on.workflow_dispatch.inputs, {
    update_images: { description, required: true, type: 'boolean', default: false },
  })
  for (const step of jobs['plan']?.steps ?? []) {
    if (step.name !== 'Plan') continue
    step.env = { ...step.env, UPDATE_IMAGES: `\${{ inputs.update_images }}` }
    const update = `if [ "$UPDATE_IMAGES" = true ] && [ "\${arguments[0]}" = deploy ]; then arguments+=(--update-images); fi\n`
    step.run = step.run?.replace(/^mkdir /m, (next) => `${update}${next}`) ?? ''
  }
}
