import { test } from 'vitest'
import { machineProject } from '../../support/edits/machine-project.ts'
import { playEdits } from '../../support/edits/play.ts'
import { needsProgram } from '../../support/harness/needs-program.ts'

const parts = [0, 1]

test.concurrent.for(parts)(
  'no edit of programs fails a request, part %i',
  { timeout: 3_600_000 },
  async (part, context) => {
    needsProgram(context, 'caddy')
    await using project = await machineProject('programs')
    await playEdits(context, project, (_, index) => index % parts.length === part)
  },
)
