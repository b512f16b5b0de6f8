import { CodedError } from '@windlass/errors/coded-error'
import type { Stack } from '@windlass/stack/stack'

/**
 * A workflow that runs `windlass drill` every month in each environment with backups. It logs in with the `steps` of a deploy: a
 * drill creates a namespace and moves volumes, which no pod of the release should be allowed to do.
 */
export function drillWorkflow(
  stacks: readonly Stack[],
  file: string,
  steps: readonly { name: string; env?: object }[],
) {
  const backedUp = stacks.filter(({ components }) =>
    Object.values(components).some((one) => 'backup' in one && one.backup && one.backup.method !== 'archive'),
  )
  if (backedUp[0] === undefined)
    throw new CodedError('RENDER_WORKFLOW_IMPOSSIBLE', 'No environment has backups that a drill can restore.', {
      hint: 'Add `backup` with the method `snapshot` or `copy` to a component.',
    })
  const environment = [...new Set(backedUp.map((stack) => stack.environment))]
  const login = steps.slice(0, steps.findIndex(({ name }) => name === 'Write the kubeconfig') + 1)
  const cleanup = steps.at(-1)
  const run = 'npx --no windlass drill --file "$STACK_FILE" --env "$ENVIRONMENT"'
  const drill = {
    strategy: { 'fail-fast': false, matrix: { environment } },
    environment: `\${{ matrix.environment }}-drill`,
    env: { STACK_FILE: file, ENVIRONMENT: `\${{ matrix.environment }}` },
    'runs-on': 'ubuntu-24.04',
    permissions: { contents: 'read', 'id-token': 'write' },
    steps: [
      ...login.filter(({ name }) => !/registry|plan/.test(name)),
      { name: 'Drill', env: cleanup?.env, run },
      cleanup,
    ],
  }
  const on = { schedule: [{ cron: '17 4 1 * *' }], workflow_dispatch: {} }
  return { name: `Drill ${backedUp[0].name}`, on, permissions: {}, jobs: { drill } }
}
