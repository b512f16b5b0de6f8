import { test } from 'vitest'
import { machineProject } from '../../support/edits/machine-project.ts'
import { playEdits } from '../../support/edits/play.ts'
import { requireCompose } from '../../support/harness/docker-engine.ts'
import { needsProgram } from '../../support/harness/needs-program.ts'

test('no edit of a compose project fails a request unannounced', { timeout: 3_600_000 }, async (context) => {
  needsProgram(context, 'caddy')
  requireCompose(context)
  await using project = await machineProject('compose')
  await playEdits(context, project, () => true)
})
