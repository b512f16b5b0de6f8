import { outputReferences } from '@windlass/interfaces/job-outputs'
import { tcpPortSchema } from '@windlass/interfaces/quantities'
import { z } from 'zod'
import { containerPathSchema, nameSchema, portNameSchema, secretNameSchema, variablesSchema } from '../name.ts'
import { secretSourceSchema } from './secret.ts'

/** All files of a component share one ConfigMap, which holds 1 MiB. */
export const mostMountedBytes = 900_000

const mountSchema = z
  .strictObject({
    file: z
      .string()
      .min(1)
      .optional()
      .describe('Text file, relative to the stack file; read-only, and part of the release'),
    text: z.string().max(mostMountedBytes).optional().describe('Content of a read-only file'),
    volume: nameSchema.optional().describe('On a local target: a volume, shared by all containers that name it'),
    directory: z.string().min(1).optional().describe('On a local target: a directory of this machine; never deleted'),
    readOnly: z.boolean().optional().describe('For a volume or a directory'),
  })
  .refine(
    ({ file, text, volume, directory }) =>
      [file ?? text, volume, directory].filter((one) => one !== undefined).length === 1,
    'expected one of `file`, `text`, `volume` and `directory`',
  )
  .meta({ id: 'mount', description: 'What a container sees at a path' })

const publicationSchema = z
  .strictObject({
    port: tcpPortSchema.optional().describe('Port of this machine; that of the container by default'),
    address: z.union([z.ipv4(), z.ipv6()]).optional().describe('One more address besides 127.0.0.1; 0.0.0.0 for all'),
    udp: z.boolean().optional().describe('Whether UDP is published too'),
  })
  .meta({ id: 'publication', description: 'How a port of a container is reached on this machine' })

export const buildSchema = z
  .union([
    z.string().min(1),
    z.strictObject({
      context: z.string().min(1).default('.').describe('Directory with the sources'),
      dockerfile: z.string().min(1).optional().describe('Instructions, relative to the context'),
      target: z.string().min(1).optional().describe('Stage to build'),
      args: variablesSchema
        .refine(
          (args) => JSON.stringify(args).search(outputReferences) < 0,
          'an image is built before any job runs: pass the output in `env`',
        )
        .optional()
        .describe('Values of ARG'),
    }),
  ])
  .describe('Directory with the Containerfile or Dockerfile of the image, or a map; in a cluster `image` wins')

export type Build = z.infer<typeof buildSchema>

export function buildContextOf(build: Build): string {
  return typeof build === 'string' ? build : build.context
}

const migratesSchema = z
  .boolean()
  .optional()
  .describe('Whether a new version may migrate data at its start, so that it must not be stopped')

/** Loading moves each source to `secrets`, so a loaded component has only names here. */
const secretOfVariableSchema = z
  .union([secretNameSchema, z.strictObject({ from: z.literal('env') }), secretSourceSchema])
  .pipe(secretNameSchema)

/** Fields of every component that runs a program of the user. None has a default, so that no earlier release changes. */
export const ownProgramFields = {
  migrates: migratesSchema,
  mounts: z
    .record(containerPathSchema, mountSchema)
    .optional()
    .describe('Files, volumes and directories by their path'),
  secretEnv: z
    .record(variablesSchema.keyType, secretOfVariableSchema)
    .optional()
    .describe('Variables that hold the value of a secret, each with its source, or the name of one under `secrets`'),
}

/** Fields of such a component that keeps running. */
export const servingProgramFields = {
  ...ownProgramFields,
  signs: z.boolean().optional().describe('Whether it signs with a key that must never run in two places'),
  publish: z
    .record(portNameSchema, z.union([tcpPortSchema, publicationSchema]))
    .optional()
    .describe('On a local target, by the name of a port: its number on this machine, or a map'),
  healthCommand: z
    .array(z.string())
    .min(1)
    .optional()
    .describe('Command in the container that exits with 0 when it is ready, instead of a request'),
}

type Publish = z.infer<typeof servingProgramFields.publish>

export function publicationOf(publish: Publish, port: string): z.infer<typeof publicationSchema> {
  const written = publish?.[port]
  return typeof written === 'number' ? { port: written } : (written ?? {})
}

/** The ports of a component as this machine has them. */
export function publishedPorts(ports: Readonly<Record<string, number>>, publish: Publish): Record<string, number> {
  return Object.fromEntries(
    Object.entries(ports).map(([name, own]) => [name, publicationOf(publish, name).port ?? own]),
  )
}
