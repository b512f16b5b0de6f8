import { test } from 'vitest'
import { machineProject } from '../../support/edits/machine-project.ts'
import { playEdits } from '../../support/edits/play.ts'
import { needsProgram } from '../../support/harness/needs-program.ts'

const sample = [
  'release the frontend',
  'scale down',
  'rename and move a routed port',
  'move a path to another service',
  'remove a route',
]

test('a sample of the edits fails no request on one machine', async (context) => {
  needsProgram(context, 'caddy')
  await using project = await machineProject('programs')
  await playEdits(context, project, ({ name }) => sample.includes(name))
})
