import { z } from 'zod'
import { adoptedMigratesSchema, adoptedSignsSchema, statefulSetChainsSchema } from './adopted-chain.ts'
import { statefulSetBackupsSchema } from './settings/backup.ts'
import { placementFields } from './settings/placement.ts'
import { adoptedChecksSchema, testPodSchema } from './settings/request-check.ts'

/** One Kubernetes object, with whatever fields its kind has. */
export const kubernetesObjectSchema = z.looseObject({
  apiVersion: z.string(),
  kind: z.string().regex(/^[A-Z][A-Za-z0-9]*(?<!List)$/, 'expected the kind of one object: ConfigMap'),
  metadata: z.looseObject({ name: z.string() }),
})

export const manifestsSchema = z
  .strictObject({
    kind: z.literal('manifests').describe('Kubernetes objects, applied as they are'),
    ...placementFields('infrastructure'),
    path: z
      .union([z.string().min(1), z.array(z.string().min(1)).min(1)])
      .optional()
      .describe('A file, a folder or a kustomize tree, or a list of them; read at each deploy'),
    signs: adoptedSignsSchema,
    migrates: adoptedMigratesSchema,
    chains: statefulSetChainsSchema,
    checks: adoptedChecksSchema,
    testPod: testPodSchema,
    backups: statefulSetBackupsSchema,
    objects: z
      .array(kubernetesObjectSchema)
      .min(1, 'expected at least one object')
      .optional()
      .describe('Instead of `path`: the objects, each with apiVersion, kind and metadata.name'),
  })
  .refine(({ path, objects }) => path !== undefined || objects !== undefined, {
    path: ['path'],
    message: 'is missing',
  })
  .meta({ id: 'manifests' })
