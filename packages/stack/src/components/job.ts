import { defaultDeadlineSeconds } from '@windlass/interfaces/job-deadline'
import { z } from 'zod'
import { ownProgramFields } from './settings/container.ts'
import { placementFields } from './settings/placement.ts'
import { releaseDirectoryFields } from './settings/release-directory.ts'
import { programFields, resourcesDefault, workloadFields } from './settings/workload.ts'

const outputNamesSchema = z
  .array(z.string().regex(/^[A-Za-z_]\w*$/, 'expected the name of an output: letters, digits, underscores'))
  .optional()

export const jobSchema = z
  .strictObject({
    kind: z.literal('job').describe('A program that runs once per release and succeeds with exit code 0'),
    ...placementFields('application'),
    ...programFields,
    ...releaseDirectoryFields,
    config: z.record(z.string(), z.unknown()).default({}).describe('Passed to the program as a JSON file'),
    schedule: z
      .string()
      .regex(/^(\S+\s+){4}\S+$/, 'expected five cron fields: 0 3 * * *')
      .optional()
      .describe('Runs the job repeatedly, as five cron fields in UTC'),
    before: z
      .array(z.string())
      .default([])
      .describe(
        'Components that wait for this job; it runs again whenever one of them changes, for example a migration',
      ),
    after: z
      .array(z.string())
      .default([])
      .describe(
        'Components that this job waits for; it runs again whenever one of them changes, for example a smoke test',
      ),
    outputs: outputNamesSchema.describe(
      'What it writes to the file in WINDLASS_OUTPUTS_FILE; others use it as $(JOB.NAME)',
    ),
    secretOutputs: outputNamesSchema.describe('On a local target: outputs that are stored apart from the release'),
    rerunOn: z
      .array(
        z.string().regex(/^!?[^!/]/, 'expected a file, a directory or a pattern relative to `directory`: contracts'),
      )
      .optional()
      .describe(
        'On a local target, with `run`: the only files whose change runs the job again, such as its migrations',
      ),
    retries: z
      .int()
      .min(0)
      .max(100)
      .default(0)
      .describe('Number of retries after a failure or an eviction; each repeats what the last attempt has done'),
    deadlineSeconds: z
      .int()
      .min(1)
      .max(86_400)
      .default(defaultDeadlineSeconds)
      .describe('Time limit, including all retries; in a cluster, the default never kills a migration'),
    isDeadlineSet: z
      .boolean()
      .optional()
      .describe('Set by Windlass: whether the stack file states the default deadline'),
    ...workloadFields,
    ...ownProgramFields,
    resources: resourcesDefault({ cpu: '100m', memory: '128Mi' }, { cpu: '500m', memory: '512Mi' }),
  })
  .meta({ id: 'job' })
