import { z } from 'zod'
import { adoptedMigratesSchema, adoptedSignsSchema, statefulSetChainsSchema } from './adopted-chain.ts'
import { kubernetesObjectSchema } from './manifests.ts'
import { dnsLabelSchema } from './name.ts'
import { statefulSetBackupsSchema } from './settings/backup.ts'
import { placementFields } from './settings/placement.ts'
import { adoptedChecksSchema, testPodSchema } from './settings/request-check.ts'

/** helm would parse a leading dash as an option. */
const chartReferenceSchema = z
  .string()
  .regex(/^[A-Za-z0-9./][^\s]*$/, 'expected a chart: its name in a repository, oci://registry/name, or ./directory')

export const chartSchema = z
  .strictObject({
    kind: z.literal('chart').describe('A Helm chart'),
    ...placementFields('infrastructure'),
    chart: chartReferenceSchema.describe(
      'Name in the repository, an oci:// address, or the path of a directory or archive',
    ),
    repository: z
      .url({ protocol: /^https?$/ })
      .optional()
      .describe('Address of the chart repository'),
    version: z
      .string()
      .regex(/^[^-\s]\S*$/, 'expected a version: 1.2.3')
      .optional()
      .describe('Version of the chart'),
    releaseName: dnsLabelSchema
      .optional()
      .describe('Release name passed to the chart; defaults to that of an adopted Helm release, or STACK-COMPONENT'),
    valuesFiles: z.array(z.string().min(1)).optional().describe('Files with values; later ones win, and `values` last'),
    values: z.record(z.string(), z.unknown()).default({}).describe('Values of the chart'),
    talksTo: z.array(z.string()).default([]).describe('Components that its pods call'),
    signs: adoptedSignsSchema,
    migrates: adoptedMigratesSchema,
    chains: statefulSetChainsSchema,
    checks: adoptedChecksSchema,
    testPod: testPodSchema,
    backups: statefulSetBackupsSchema,
    isGuest: z.boolean().optional().describe('Set by Windlass: whether its objects are applied without added labels'),
    objects: z
      .array(kubernetesObjectSchema)
      .optional()
      .describe('Set by Windlass: the objects that the chart was rendered to'),
  })
  .meta({ id: 'chart' })
