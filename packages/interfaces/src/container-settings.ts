import { z } from 'zod'

/* What a container on one machine gets from its engine, in a description or from a compose file. */

const wordsSchema = z.array(z.string())

export const mountSchema = z.discriminatedUnion('kind', [
  z.strictObject({
    kind: z.literal('volume'),
    target: z.string(),
    /** Omitted for a volume that only this replica has. */
    name: z.string().optional(),
    options: wordsSchema,
    /** Options of `volume create`; omitted for a volume that others make and delete. */
    creation: wordsSchema.optional(),
  }),
  z.strictObject({
    kind: z.literal('path'),
    target: z.string(),
    /** A file or directory of this machine. */
    source: z.string(),
    options: wordsSchema,
    /** Whether a missing source becomes a directory. */
    isCreated: z.boolean(),
    /** A release keeps no copy of a secret. */
    isSecret: z.boolean().optional(),
  }),
  z.strictObject({ kind: z.literal('text'), target: z.string(), text: z.string(), mode: z.int().optional() }),
])

export const publishedPortSchema = z.strictObject({
  /** All addresses of the machine if omitted. */
  address: z.string().optional(),
  /** A number or a range; a free one if omitted. */
  port: z.string().optional(),
  inside: z.int(),
  protocol: z.string(),
})

/** A command that runs in the container, and passes with exit code 0. */
export const commandProbeSchema = z.strictObject({
  command: wordsSchema,
  intervalMs: z.number(),
  timeoutMs: z.number(),
  /** Failures in a row after which the container is not ready. */
  retries: z.int(),
  /** Failures in this time after the start do not count. */
  startMs: z.number(),
})

export const imageBuildSchema = z.strictObject({
  /** A directory, or the address of a repository. */
  context: z.string(),
  file: z.string().optional(),
  /** The instructions themselves, instead of a file. */
  text: z.string().optional(),
  /** Further options of `build`, each as `--name=value`. */
  options: wordsSchema,
})

const networkSchema = z.strictObject({
  name: z.string(),
  aliases: wordsSchema,
  address: z.string().optional(),
  address6: z.string().optional(),
  /** Options of `network create`; omitted for a network that others make and delete. */
  creation: wordsSchema.optional(),
})

/** One container of a compose project. Each text in it can be a {@link hiddenValue}. */
export const composeContainerSchema = z.strictObject({
  project: z.string(),
  directory: z.string(),
  service: z.string(),
  /** From 1, among the containers of the service. */
  number: z.int(),
  name: z.string(),
  image: z.string(),
  build: imageBuildSchema.optional(),
  pull: z.enum(['missing', 'always', 'never']),
  entrypoint: wordsSchema.optional(),
  command: wordsSchema,
  variables: z.record(z.string(), z.string()),
  /** Further options of `run`, each as `--name=value`. */
  options: wordsSchema,
  /** Empty if an option names its network. */
  networks: z.array(networkSchema),
  published: z.array(publishedPortSchema),
  mounts: z.array(mountSchema),
  /** What the file says; the image has the rest. `false` switches that of the image off. */
  health: z.union([commandProbeSchema.partial(), z.literal(false)]).optional(),
  /** `job` is a service that others wait for until it has ended. */
  kind: z.enum(['service', 'job']),
  restart: z.enum(['always', 'on-failure', 'no']),
  retries: z.int().optional(),
  stopGraceMs: z.int(),
  /** Services that must be ready before it starts. */
  needs: wordsSchema,
  /** Services with which it is replaced. */
  follows: wordsSchema,
  /** Set by the target: the image that its name stood for, and digests of its mounted files and of what it follows. */
  imageId: z.string().optional(),
  content: z.string().optional(),
  followed: z.string().optional(),
})

export type Mount = z.infer<typeof mountSchema>
export type PublishedPort = z.infer<typeof publishedPortSchema>
export type CommandProbe = z.infer<typeof commandProbeSchema>
export type ImageBuild = z.infer<typeof imageBuildSchema>
export type JoinedNetwork = z.infer<typeof networkSchema>
export type ComposeContainer = z.infer<typeof composeContainerSchema>

/** Stands in a release for a value that is stored apart. */
export function hiddenValue(number: number): string {
  return `(hidden value ${number})`
}

/** Finds each {@link hiddenValue} in a text, with its number. */
export const hiddenValues = /\(hidden value (\d+)\)/g

/** Whether only this machine reaches a port. */
export function isOnLoopback({ address = '' }: PublishedPort): boolean {
  return address.startsWith('127.') || address === '::1'
}

/** Whether the mount at `target` holds a path of its container. */
export function isInMount(path: string, target: string): boolean {
  return `${path}/`.startsWith(target.replace(/\/?$/, '/'))
}
