import { commandProbeSchema, composeContainerSchema, mountSchema } from '@windlass/interfaces/container-settings'
import { stopSignalSchema } from '@windlass/interfaces/stop-signal'
import { z } from 'zod'
import { localBackupSchema } from './local-backup.ts'
import { secretValueSourceSchema } from './secret-source.ts'

/** A probe of a process: `GET path` of a named port, 2xx and 3xx pass. With an empty path, it only connects. */
export const processProbeSchema = z.strictObject({
  port: z.string(),
  path: z.string(),
  /** Begins a login instead, as `pg_isready` does. */
  protocol: z.literal('postgres').optional(),
})

export const processReplicaSchema = z.strictObject({
  /** `node-0` */
  name: z.string(),
  ordinal: z.int().min(0),
  /** Named ports on loopback. */
  ports: z.record(z.string(), z.int().min(1).max(65535)),
  /** Variables of this replica, in addition to those of the set. */
  environment: z.record(z.string(), z.string()),
  /** A container of a compose project. It replaces the program of the set, and how that is probed, restarted and stopped. */
  compose: composeContainerSchema.optional(),
})

/** Source of a secret's value. A value that protects something is never part of a body. */
export const processSecretSchema = z.strictObject({
  name: z.string(),
  /** Variable that contains the path of the file with the value. */
  fileVariable: z.string(),
  source: z.union([
    secretValueSourceSchema,
    /** The target generates the value. It is the same for all secrets with this label. */
    z.strictObject({ from: z.literal('generated'), label: z.string() }),
  ]),
})

/**
 * Body of a resource of the local target: one program, run as one process per replica.
 *
 * Every process gets `WINDLASS_DATA_DIR` (its own directory, kept across restarts) and `WINDLASS_CONFIG_FILE` (a file
 * that contains `config` as JSON).
 */
export const processSetSchema = z.strictObject({
  kind: z.literal('processes'),
  /**
   * `builtin:chain`, `builtin:detect`, …, the path of a JavaScript or TypeScript file, any other executable (a path, or a
   * name on the PATH), or the reference of an image if there is a `container`.
   */
  program: z.string(),
  arguments: z.array(z.string()).default([]),
  config: z.record(z.string(), z.unknown()).default({}),
  environment: z.record(z.string(), z.string()).default({}),
  /** Working directory of a program of the user; its data directory if omitted. */
  directory: z.string().optional(),
  /** The user's choice of the files that are its code. */
  files: z.array(z.string()).optional(),
  /** The commands that build a release directory. If they are omitted, the program runs in `directory` itself. */
  prepare: z.array(z.array(z.string())).optional(),
  /** The paths in `directory` that are linked into each release directory. */
  shared: z.array(z.string()).optional(),
  /** Digest of the program's files; the local target sets it, so that changed code is a change of the resource. */
  content: z.string().optional(),
  /** Runs `program` in a container. */
  container: z
    .strictObject({
      /** Directory with a Containerfile or Dockerfile from which the image is built. */
      build: z.string().optional(),
      buildFile: z.string().optional(),
      buildOptions: z.array(z.string()).optional(),
      /** Ports that the program listens on in its container, each published on the replica's port of the same name. */
      ports: z.record(z.string(), z.int().min(1).max(65535)),
      /** Mount path of the replica's data directory. */
      dataPath: z.string(),
      /** Ports of this machine that it calls as `host.docker.internal`. */
      calls: z.array(z.int().min(1).max(65535)),
      /** Replace the user and the entry point of the image. */
      user: z.int().min(1).optional(),
      command: z.array(z.string()).optional(),
      /** The ports that are published on another address than loopback, or for UDP too. */
      opened: z
        .record(z.string(), z.strictObject({ address: z.string().optional(), udp: z.boolean().optional() }))
        .optional(),
      mounts: z.array(mountSchema).optional(),
    })
    .optional(),
  secrets: z.array(processSecretSchema).default([]),
  /** Variables that hold the value of a secret, with its name. */
  secretVariables: z.record(z.string(), z.string()).optional(),
  replicas: z.array(processReplicaSchema).min(1),
  /** Set for `replace: side-by-side`. The versions of a single replica run in turn under its own name and ports, and those of `spare`. */
  sideBySide: z.strictObject({ spare: processReplicaSchema.optional() }).optional(),
  probes: z.strictObject({
    startup: processProbeSchema.optional(),
    ready: processProbeSchema.optional(),
    live: processProbeSchema.optional(),
    /** Decides whether a container is ready, instead of the others. */
    command: commandProbeSchema.optional(),
  }),
  restart: z
    .strictObject({
      /** `always` for services, `on-failure` for jobs: exit code 0 then means completed and ready. */
      policy: z.enum(['always', 'on-failure']).default('always'),
      /** Restarts allowed within `windowMs`; beyond them the replica has failed. */
      budget: z.int().min(0).default(3),
      windowMs: z.int().min(1).default(60_000),
    })
    .prefault({}),
  /** A job runs at these times, five cron fields in UTC, and not when it is applied. */
  schedule: z.string().optional(),
  backup: localBackupSchema.optional(),
  /** The file with the last vote of a replica: a path in its data, or an absolute one in its container. */
  lastVote: z.string().optional(),
  /** The signal that stops a program; SIGTERM if omitted. */
  stopSignal: stopSignalSchema.optional(),
  /** Time to drain after the stop signal before SIGKILL. */
  stopGraceMs: z.int().min(0).default(10_000),
})

export type ProcessSet = z.infer<typeof processSetSchema>
export type ProcessReplica = z.infer<typeof processReplicaSchema>
export type ProcessSecret = z.infer<typeof processSecretSchema>

/** Caddy takes a new configuration at this socket in its data directory, which only its user can open. */
export const ingressAdminSocket = 'admin.sock'

interface CaddyBody {
  readonly program?: ProcessSet['program']
  readonly config?: { readonly admin?: { readonly listen?: string } }
}

/** Whether the body of a resource is a Caddy that takes another configuration without a restart. */
export function reloadsConfig(body: unknown): boolean {
  const { program, config } = (body ?? {}) as CaddyBody
  return program === 'caddy' && config?.admin?.listen === `unix/${ingressAdminSocket}`
}

/** Whether the body of a resource is a single replica whose new version can start beside the old one. */
export function hasSpareReplica(body: unknown): boolean {
  return processSetSchema.safeParse(body).data?.sideBySide?.spare !== undefined
}
