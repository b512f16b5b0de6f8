import { z } from 'zod'
import { nameSchema } from './components/name.ts'
import { registryNameSchema } from './registry.ts'

const pathSchema = z
  .string()
  .regex(/^(\.|[\w@-][\w.@-]*(\/[\w@-][\w.@-]*)*)$/, 'expected a path inside the repository: images/node')

/** How one image is built from the repository of the description. */
const ciImageSchema = z.strictObject({
  context: pathSchema.default('.').describe('Build context, relative to the root of the repository'),
  file: pathSchema
    .optional()
    .describe('Containerfile, relative to the root of the repository; defaults to the Dockerfile in the context'),
  target: nameSchema.optional().describe('Build stage; defaults to the last one'),
  platforms: z
    .array(z.enum(['linux/amd64', 'linux/arm64']))
    .min(1)
    .default(['linux/amd64', 'linux/arm64'])
    .describe('Platforms to build for'),
})

export const ciSchema = z
  .strictObject({
    registry: registryNameSchema.optional().describe('Registry and namespace that images are pushed to'),
    images: z
      .record(nameSchema, ciImageSchema)
      .default({})
      .describe('Images built by the pipeline, by their name in the registry'),
    secretFiles: z
      .record(
        z
          .string()
          .regex(
            /^(?!(.*\/)?\.\.?(\/|$))[\w.@-]+(\/[\w.@-]+)*$/,
            'expected a file inside the repository: charts/secret.yaml',
          ),
        z.string().regex(/^(?!GITHUB_)[A-Z_][A-Z0-9_]*$/, 'expected the name of a secret: CHART_VALUES'),
      )
      .optional()
      .describe(
        'Files that the pipeline writes, each from the secret of this name; relative to the root of the repository',
      ),
    notify: z
      .strictObject({
        slack: z
          .string()
          .regex(/^(?!GITHUB_)[A-Z_][A-Z0-9_]*$/, 'expected the name of a repository secret: SLACK_WEBHOOK_URL')
          .default('SLACK_WEBHOOK_URL')
          .describe('Repository secret with an incoming webhook; no notifications if omitted'),
      })
      .prefault({}),
  })
  .refine(({ registry, images }) => registry !== undefined || Object.keys(images).length === 0, {
    path: ['registry'],
    message: 'is missing, but `images` are pushed to it',
  })
  .describe('Image builds and notifications of the pipeline')

export type Ci = z.infer<typeof ciSchema>
