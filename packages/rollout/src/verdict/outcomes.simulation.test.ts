import { expect, test } from 'vitest'
import { type Ended, SimulatedApp } from '../../testing/simulated-app.ts'
import { type AppFile, appStories } from '../../testing/simulated-app-files.ts'
import { commandOf, commandText } from '../store/command.ts'

const deploy = commandOf('deploy')
const interruptions = ['none', '--no-rollback', 'Ctrl-C', 'kill'] as const

function endingOf(end: Ended): string {
  return end === 'killed' ? end : `${end.state}, ${end.verdict.outcome}`
}

function apiOf({ apis }: SimulatedApp): string {
  return [...new Set(apis.map(({ version, works }) => `${version} ${works ? 'works' : 'fails'}`))].join(', ') || 'none'
}

function adviceOf(end: Ended): string {
  const steps = end === 'killed' ? [] : end.verdict.next
  return steps
    .map((step) =>
      step.kind === 'command'
        ? commandText(step.command)
        : step.task.includes('--restore')
          ? 'correct, or restore'
          : 'correct',
    )
    .join(', or ')
}

/** Returns no row if the release ends before it can be interrupted. An interrupted deploy is typed again. */
async function rowOf(story: Omit<AppFile, 'version'>, by: (typeof interruptions)[number]): Promise<readonly string[]> {
  const app = await SimulatedApp.start(story)
  const interruption = by === 'Ctrl-C' || by === 'kill' ? ({ by, at: 'the updated API' } as const) : undefined
  const end = await app.type(commandOf('deploy', by === '--no-rollback' && by), interruption)
  if (interruption && !app.wasInterrupted) return []
  const cells = [endingOf(end), apiOf(app), (await app.rollbackRefusal()) ? 'refused' : 'allowed', adviceOf(end)]
  const again = interruption ? `${endingOf(await app.type(deploy))}; API ${apiOf(app)}` : ''
  return [`| ${[story.fault, story.migration, by, ...cells, again].join(' | ')} |`]
}

test('each fault, migration and interruption has its recorded outcome', { timeout: 600_000 }, async () => {
  const rows = [
    '| fault | migration | interruption | ending | API | `rollback 1` | advice | the deploy again |',
    '|---|---|---|---|---|---|---|---|',
  ]
  for (const story of appStories) for (const by of interruptions) rows.push(...(await rowOf(story, by)))
  await expect(`${rows.join('\n')}\n`).toMatchFileSnapshot('fixtures/outcomes.md')
})
