import { z } from 'zod'
import { containerPathSchema, objectNameSchema, secretNameSchema } from '../name.ts'
import { secretSourceSchema } from './secret.ts'

const fields = {
  schedule: z
    .string()
    .regex(/^(\S+\s+){4}\S+$/, 'expected five cron fields: 0 */6 * * *')
    .default('0 */6 * * *')
    .describe('Schedule, as five cron fields in UTC'),
  keep: z.int().min(1).default(28).describe('Number of snapshots or archives to keep; older ones are deleted'),
  recoveryPointHours: z
    .number()
    .positive()
    .default(12)
    .describe('Maximum data loss: the allowed age of the last successful backup'),
  recoveryTimeMinutes: z.number().positive().default(60).describe('Maximum duration of a restore'),
}

const command = z.array(z.string().min(1)).min(1).optional()

const destination =
  /^(s3:https?:\/\/[^\s/]+\/\S+|sftp:\/\/[^\s/@]+@[^\s/]+\/\S+|rest:https?:\/\/\S+|claim:[a-z0-9.-]+(\/\S+)?|\/.+)$/
const forms =
  's3:https://HOST/BUCKET, sftp://USER@HOST/PATH, rest:https://HOST/PATH, /DIRECTORY on one machine, or claim:NAME/PATH'

export const copiesSchema = z
  .strictObject({
    to: z
      .string()
      .regex(destination, `expected ${forms}`)
      .describe(`Where restic keeps a repository for each component: ${forms}, a directory on another volume`),
    password: secretSourceSchema.describe(
      'Password that encrypts the copies; keep it outside the cluster too, because nothing can be restored without it',
    ),
    secrets: z
      .record(secretNameSchema, secretSourceSchema)
      .default({})
      .describe(
        'Credentials, which restic gets as variables: aws-access-key-id and aws-secret-access-key for S3; ssh-key for SFTP',
      ),
    hostKey: z.string().min(1).optional().describe('Public key of the SFTP server: ssh-ed25519 AAAA…'),
    keep: z
      .strictObject({
        days: z.int().min(1).default(14),
        weeks: z.int().min(0).default(8),
        months: z.int().min(0).default(12),
      })
      .prefault({})
      .describe('For how many days, weeks and months one copy each is kept'),
    appendOnly: z
      .boolean()
      .default(false)
      .describe('Never delete copies from the cluster: the destination refuses it, and others delete old copies'),
    class: objectNameSchema
      .optional()
      .describe(
        'StorageClass of the temporary volumes that copies are read from, by default that of `storage`; it must delete released volumes',
      ),
    image: z.string().min(1).default('restic/restic:0.18.1').describe('Image with sh and restic, and ssh for SFTP'),
  })
  .meta({ id: 'copies', description: 'Encrypted copies outside the cluster, made by restic' })

/** Of a third party, so only for environments without a registry. */
export const defaultBackupImage = 'alpine/k8s:1.34.2'

const copying = {
  image: z
    .string()
    .min(1)
    .default(defaultBackupImage)
    .describe('Image with sh and kubectl, which requests the snapshots; an environment with `registry` builds its own'),
  before: z
    .array(z.string().min(1))
    .optional()
    .describe(
      'Command that runs in each replica before its volume is read: a flush or a lock; [] if the files are safe to copy in use',
    ),
  after: command.describe('Command that runs in each replica afterwards, even if the backup failed'),
  stop: z
    .boolean()
    .optional()
    .describe('On one machine: stop each replica while it is copied, even if nothing serves meanwhile'),
  preset: z
    .enum(['postgres', 'mongodb'])
    .optional()
    .describe('On one machine: dump and load this database with its own tools, instead of copying its files'),
  dump: command.describe(
    'On one machine: command that prints a dump in each replica, which is stored instead of its files',
  ),
  load: command.describe(
    'Command that reads such a dump from its input, in an isolated replica that started with empty data',
  ),
  offlineLoad: z.boolean().optional().describe('`load` writes the data itself, so the program does not run meanwhile'),
  check: command.describe('Command that succeeds in a restored replica if its data is right; `drill` runs it'),
}

export const backupSchema = z
  .discriminatedUnion('method', [
    z.strictObject({
      method: z.literal('snapshot').describe("Snapshots of the volumes, made by the cluster's storage"),
      snapshotClass: objectNameSchema.optional().describe('VolumeSnapshotClass; defaults to that of the cluster'),
      copies: copiesSchema.optional(),
      ...copying,
      ...fields,
    }),
    z.strictObject({
      method: z
        .literal('copy')
        .describe('Only copies outside the cluster, read from the volumes in use: for storage without snapshots'),
      copies: copiesSchema,
      ...copying,
      ...fields,
    }),
    z.strictObject({
      method: z.literal('archive').describe('A program that writes an archive to a separate volume'),
      image: z.string().min(1),
      args: z.array(z.string()).default([]).describe('Arguments of the program; the volume is mounted at /backup'),
      size: z
        .string()
        .regex(/^\d+(\.\d+)?(Mi|Gi|Ti)$/)
        .describe('Size of the backup volume'),
      ...fields,
    }),
  ])
  .meta({ id: 'backup', description: 'Scheduled backups, with their recovery objectives' })

const [bySnapshot, byCopy] = backupSchema.options

/** `backups` of a compose project. */
export const serviceBackupsSchema = z
  .record(
    z.string().min(1),
    byCopy
      .extend({
        paths: z
          .array(containerPathSchema)
          .min(1)
          .optional()
          .describe(
            'The mounts to copy, by their paths in the container; by default all volumes and directories that it writes to',
          ),
      })
      .meta({ id: 'serviceBackup' }),
  )
  .optional()
  .describe('By the name of a service, or of an entry under `chains`: its `backup`')

const volume = z.string().min(1).optional().describe('Name of the volumeClaimTemplate, if the StatefulSet has several')

/** `backups` of manifests and charts. */
export const statefulSetBackupsSchema = z
  .record(
    z.string().min(1),
    z
      .discriminatedUnion('method', [bySnapshot.extend({ volume }), byCopy.extend({ volume })])
      .meta({ id: 'statefulSetBackup' }),
  )
  .optional()
  .describe('By the name of a StatefulSet: its `backup`')

export type Backup = z.infer<typeof backupSchema>
export type Copies = z.infer<typeof copiesSchema>
