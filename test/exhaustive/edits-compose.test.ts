import { test } from 'vitest'
import { machineProject } from '../edits/machine-project.ts'
import { playEdits } from '../edits/play.ts'
import { requireCompose } from '../harness/docker-engine.ts'
import { needsProgram } from '../harness/needs-program.ts'

test('no edit of a compose project fails a request unannounced', { timeout: 3_600_000 }, async (context) => {
  needsProgram(context, 'caddy')
  requireCompose(context)
  await using project = await machineProject('compose')
  await playEdits(context, project, () => true)
})
