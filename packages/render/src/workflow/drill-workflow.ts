import { CodedError } from '@windlass/errors/coded-error'
import { backupsOf } from '@windlass/stack/backups'
import type { Stack } from '@windlass/stack/stack'
import { loginSteps } from './github-workflow.ts'

const crons = { drill: '17 4 1 * *', standby: '17 5 * * *' }

/**
 * A workflow that runs `windlass drill` every month, and `windlass standby` every day. It logs in with the `steps` of a
 * deploy: a drill creates a namespace and moves volumes, which no pod of the release should be allowed to do.
 */
export function drillWorkflow(
  stacks: readonly Stack[],
  file: string,
  steps: readonly { name: string; env?: object }[],
) {
  const isBackedUp = (stack: Stack) => [...backupsOf(stack).values()].some(({ method }) => method !== 'archive')
  // A CI runner cannot reach the backups of a local environment.
  const clusters = stacks.filter(({ target }) => target !== 'local')
  const wanted = { drill: clusters.filter(isBackedUp), standby: clusters.filter(({ failover }) => failover) }
  const commands = (['drill', 'standby'] as const).filter((command) => wanted[command].length > 0)
  if (commands.length === 0)
    throw new CodedError('RENDER_WORKFLOW_IMPOSSIBLE', 'No environment has backups that a drill can restore.', {
      hint: 'Add `backup` with the method `snapshot` or `copy` to a component on Kubernetes.',
    })
  const jobOf = (command: keyof typeof crons) => ({
    if: `\${{ !github.event.schedule || github.event.schedule == '${crons[command]}' }}`,
    strategy: {
      'fail-fast': false,
      matrix: { environment: [...new Set(wanted[command].map((one) => one.environment))] },
    },
    environment: `\${{ matrix.environment }}-drill`,
    env: { STACK_FILE: file, ENVIRONMENT: `\${{ matrix.environment }}` },
    'runs-on': 'ubuntu-24.04',
    permissions: { contents: 'read', 'id-token': 'write' },
    steps: [
      ...loginSteps(steps),
      {
        name: `Run ${command}`,
        env: steps.find(({ name }) => name === 'Deploy')?.env,
        run: `exec node_modules/.bin/windlass ${command} --file "$STACK_FILE" --env "$ENVIRONMENT"`,
      },
      steps.at(-1),
    ],
  })
  const on = { schedule: commands.map((command) => ({ cron: crons[command] })), workflow_dispatch: {} }
  const jobs = Object.fromEntries(commands.map((command) => [command, jobOf(command)]))
  return { name: `Drill ${stacks[0]?.name}`, on, permissions: {}, jobs }
}
