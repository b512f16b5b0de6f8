import { testSeed } from '@windlass/interfaces/testing/generated-inputs'
import { expect, test } from 'vitest'
import { type Ended, type Interruption, SimulatedApp } from '../../../testing/simulated-app.ts'
import { type AppFile, appStories } from '../../../testing/simulated-app-files.ts'
import { type Command, commandOf, commandText } from '../../store/command.ts'

type Story = Omit<AppFile, 'version'>

const deploy = commandOf('deploy')
const mostAdvisedSteps = 4

/** A run takes one breaking migration and one other story, which depend on the seed. `SIMULATION_STORIES` is a pattern for others. */
function chosenStories(): readonly Story[] {
  const pattern = process.env['SIMULATION_STORIES']
  if (pattern) return appStories.filter(({ fault, migration }) => new RegExp(pattern).test(`${fault}, ${migration}`))
  const groups = Map.groupBy(appStories, ({ migration }) => migration === 'breaking')
  return [...groups.values()].flatMap((stories) => stories.at(-1 - (testSeed() % stories.length)) ?? [])
}

/** Returns the command that the operator is advised to type next, after doing what only a person can do. */
async function advisedAfter(app: SimulatedApp, end: Ended): Promise<Command | undefined> {
  if (end === 'killed') return (await app.simulation.health()).openChange?.command
  const [step, ...others] = end.verdict.next
  expect(others).toEqual([])
  if (step?.kind !== 'person') return step?.command
  app.file = { ...app.file, version: 3, fault: 'none' }
  return step.afterwards
}

/** Plays a story with one interruption, follows the advice to its end, and returns what went wrong, unless the deploy ended first. */
async function harmsOf(story: Story, interruption: Interruption): Promise<readonly string[] | undefined> {
  const app = await SimulatedApp.start(story)
  let end = await app.type(deploy, interruption)
  if (!app.wasInterrupted) return undefined
  // Ctrl-C only cuts the last checks of a complete release short. The verdict says so, and knows no fault to advise on.
  if (end !== 'killed' && end.state === 'deployed' && end.verdict.outcome === 'not-verified' && !end.verdict.next[0])
    return app.harms
  const hasNewApi = app.apis.some(({ version, works }) => version === 2 && works)
  if (story.migration === 'breaking' && hasNewApi && (await app.rollbackRefusal()) !== 'ROLLOUT_MIGRATED_DATA')
    app.harms.push('A rollback to the broken API is accepted.')
  for (let step = 0; step < mostAdvisedSteps; step++) {
    const command = await advisedAfter(app, end)
    if (command === undefined) break
    const hasWorked = app.hasWorkingApi
    if (command.arguments.includes('--restore') && hasWorked)
      app.harms.push('A restore is advised while the API works.')
    end = await app.type(command)
    // The operator's own version may break the API, which the next advice must then repair.
    const isOwnFault = command.name === 'deploy' && app.file.fault.startsWith('API')
    if (hasWorked && !app.hasWorkingApi && !isOwnFault) app.harms.push(`\`${commandText(command)}\` broke the API.`)
  }
  const isRepaired = app.apis.length === 2 && app.apis.every(({ works }) => works)
  return isRepaired ? app.harms : [...app.harms, 'The advice has not led to a working API.']
}

test.each(chosenStories().flatMap((story) => (['Ctrl-C', 'kill'] as const).map((by) => ({ ...story, by }))))(
  'fault $fault, migration $migration: after $by at any step, neither Windlass nor its advice breaks the API',
  { timeout: 600_000 },
  async ({ by, ...story }) => {
    const found: string[] = []
    let at = 0
    for (; ; at++) {
      const harms = await harmsOf(story, { by, at })
      if (harms === undefined) break
      found.push(...harms.map((harm) => `step ${at}: ${harm}`))
    }
    expect(found).toEqual([])
    expect(at).toBeGreaterThan(10)
  },
)
