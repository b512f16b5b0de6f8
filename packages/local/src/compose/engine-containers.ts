import { CodedError } from '@windlass/errors/coded-error'
import { jsonIn } from '@windlass/interfaces/json-text'
import { z } from 'zod'
import { answerMs, askRuntime, type ContainerRuntime } from '../processes/container-runtime.ts'

export const composeLabels = {
  project: 'com.docker.compose.project',
  service: 'com.docker.compose.service',
  number: 'com.docker.compose.container-number',
  directory: 'com.docker.compose.project.working_dir',
  files: 'com.docker.compose.project.config_files',
  variableFiles: 'com.docker.compose.project.environment_file',
  hash: 'com.docker.compose.config-hash',
  image: 'com.docker.compose.image',
  isOneOff: 'com.docker.compose.oneoff',
} as const

const inspectedSchema = z.object({
  Id: z.string(),
  Name: z.string().transform((name) => name.replace(/^\//, '')),
  Image: z.string(),
  Created: z.string().default(''),
  State: z.object({
    Status: z.string(),
    ExitCode: z.number(),
    StartedAt: z.string(),
    FinishedAt: z.string().default(''),
  }),
  Config: z.object({
    Labels: z.record(z.string(), z.string()).nullish(),
    Cmd: z.array(z.string()).nullish(),
    Env: z.array(z.string()).nullish(),
  }),
  HostConfig: z.object({ RestartPolicy: z.object({ Name: z.string(), MaximumRetryCount: z.number() }).nullish() }),
  NetworkSettings: z.object({ Networks: z.record(z.string(), z.unknown()).nullish() }).nullish(),
  Mounts: z
    .array(
      z.object({
        Type: z.string(),
        Name: z.string().optional(),
        Source: z.string().optional(),
        Destination: z.string(),
        RW: z.boolean().optional(),
      }),
    )
    .nullish(),
})

export type EngineContainer = z.infer<typeof inspectedSchema>

/** The containers that match all filters, stopped ones too. Throws `LOCAL_NO_CONTAINERS` if the engine does not say. */
export function listContainers(runtime: ContainerRuntime, filters: readonly string[]): readonly EngineContainer[] {
  const words = ['ps', '--all', '--quiet', '--no-trunc', ...filters.flatMap((filter) => ['--filter', filter])]
  const endMs = Date.now() + answerMs
  // One that is removed between the two questions fails the second.
  for (let tries = 0; tries < 3 && Date.now() < endMs; tries++) {
    const ids = askRuntime(runtime, words, answerMs)
    if (ids === '') return []
    const answer = ids && askRuntime(runtime, ['container', 'inspect', ...ids.split('\n')], answerMs)
    const found = z.array(inspectedSchema).safeParse(jsonIn(answer ?? '')).data
    if (found !== undefined) return found
  }
  throw new CodedError('LOCAL_NO_CONTAINERS', `${runtime} does not list its containers.`, {
    hint: `See why \`${runtime} inspect --format '{{.Name}}' $(${runtime} ps --all --quiet)\` fails or hangs.`,
  })
}

export function labelOf({ Config }: EngineContainer, name: string): string | undefined {
  return Config.Labels?.[name]
}

/** A container that is paused, or waits for its next restart, has not ended. */
export function hasEnded({ State }: EngineContainer): boolean {
  return ['created', 'configured', 'exited', 'stopped', 'dead'].includes(State.Status)
}

export function volumesOf({ Mounts }: EngineContainer): readonly string[] {
  return (Mounts ?? []).flatMap(({ Type, Name }) => (Type === 'volume' && Name ? Name : []))
}
