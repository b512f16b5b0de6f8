import { readFile } from 'node:fs/promises'
import { resolve } from 'node:path'
import { CodedError } from '@windlass/errors/coded-error'
import { systemClock } from '@windlass/facts/clock'
import { callReplica, jsonBody } from '@windlass/facts/replica-call'
import type { CallRequest } from '@windlass/interfaces/caller'
import { apiRoleSchema } from '@windlass/interfaces/service-settings'
import { unknownComponent } from '@windlass/stack/problem'
import type { Stack } from '@windlass/stack/stack'
import type { Target } from '@windlass/target/target'
import { z } from 'zod'
import { type CommandContext, usageError } from '../command.ts'
import { openRunningTarget, type RunningFlags, stackOfRunning } from '../load/running-release.ts'
import { readStackSecret } from '../load/stack-secret.ts'

/** Selects the detector that a command is about. */
export interface DetectorFlags extends RunningFlags {
  readonly component?: string
  /** File with an API key. */
  readonly keyFile?: string
}

type DetectorComponent = Extract<Stack['components'][string], { readonly kind: 'detector' }>

/** Sends a request to the detector and returns the checked answer. */
export type AskDetector = <Schema extends z.ZodType>(
  request: Pick<CallRequest, 'method' | 'path'> & {
    readonly body?: unknown
    readonly answer: Schema
    readonly callMs?: number
  },
) => Promise<z.output<Schema>>

/** Replaces the detector's own hint, which is for HTTP clients. */
const keyHint = "Pass --key-file FILE, where the file contains only the secret of one of the detector's `apiKeys`."

const errorSchema = z.object({
  code: z.string().default('WINDLASS_DETECTOR_SILENT'),
  message: z.string(),
  hint: z.string().optional(),
})

/**
 * Lets `task` ask a detector of the running release.
 *
 * Throws as {@link callDetector} does.
 */
export async function withDetector<Result>(
  flags: DetectorFlags,
  context: CommandContext,
  task: (ask: AskDetector, settings: DetectorComponent['config'] | undefined) => Promise<Result>,
): Promise<Result> {
  await using target = await openRunningTarget(flags, context)
  const stack = await stackOfRunning(flags, target, context)
  const component = detectorOf(stack, flags.component)
  const authorization = await detectorAuthorization(stack, { ...flags, component }, context)
  const ask: AskDetector = async ({ method, path, body, answer, callMs }) => {
    const headers = body === undefined ? authorization : { ...authorization, 'content-type': 'application/json' }
    const request =
      body === undefined ? { method, path, headers } : { method, path, headers, body: JSON.stringify(body) }
    return answer.parse(await callDetector({ target, component, signal: context.interruption.drain, request, callMs }))
  }
  const detector = stack?.components[component]
  return await task(ask, detector?.kind === 'detector' ? detector.config : undefined)
}

/**
 * Sends a request to a replica of a detector, by default the first, and returns the body of its answer.
 *
 * @throws CodedError the error that the detector answers with, or `WINDLASS_DETECTOR_SILENT`; `details.status` is the
 *   status of an answer.
 */
export async function callDetector(options: {
  readonly target: Target
  readonly component: string
  readonly ordinal?: number
  /** What errors call the replica. */
  readonly name?: string
  readonly signal: AbortSignal
  readonly request: CallRequest
  readonly callMs?: number | undefined
}): Promise<unknown> {
  const { component, ordinal = 0, name = component, ...call } = options
  const answer = await callReplica({ ...call, clock: systemClock, component, ordinal, port: 'api' })
  if (answer.state === 'silent')
    throw new CodedError('WINDLASS_DETECTOR_SILENT', `${name} does not answer: ${answer.reason}.`, {
      hint: '`windlass health` shows its state.',
    })
  const { status } = answer.reply
  const body = jsonBody(answer.reply)
  if (status < 400) return body
  const { data } = errorSchema.safeParse(body)
  const {
    code = 'WINDLASS_DETECTOR_SILENT',
    message = `${name} answered with status ${status}`,
    hint = `\`windlass logs ${component}\` may say more.`,
  } = data ?? {}
  throw new CodedError(code, message, { hint: code === 'SERVICE_KEY_REQUIRED' ? keyHint : hint, details: { status } })
}

/** The detector that answers requests; named by the user if there are several. */
export function detectorOf(stack: Stack | undefined, wanted: string | undefined): string {
  const names = Object.entries(stack?.components ?? {}).flatMap(([name, component]) =>
    component.kind === 'detector' && component.role !== 'consumer' ? [name] : [],
  )
  if (wanted !== undefined && (names.length === 0 || names.includes(wanted))) return wanted
  if (wanted !== undefined) throw unknownComponent(wanted, names)
  const [name, ...others] = names
  if (name !== undefined && others.length === 0) return name
  const message = name === undefined ? 'No detector is known to run.' : 'The release has several detectors.'
  throw usageError(
    message,
    name === undefined ? 'Pass the stack file with --file.' : `Choose one with --component: ${names.join(', ')}.`,
  )
}

/** Returns the header with the key of `keyFile`, or else with the most privileged key of the stack that this machine has. */
export async function detectorAuthorization(
  stack: Stack | undefined,
  flags: Pick<DetectorFlags, 'keyFile'> & { readonly component: string },
  context: CommandContext,
): Promise<Readonly<Record<string, string>>> {
  const detector = stack?.components[flags.component]
  if (flags.keyFile !== undefined || !stack || detector?.kind !== 'detector') return authorizationOf(flags, context)
  const roles = apiRoleSchema.options
  for (const { secret } of detector.apiKeys.toSorted((a, b) => roles.indexOf(b.role) - roles.indexOf(a.role))) {
    const key = await readStackSecret(stack, detector.secrets[secret], context)
    if (key !== undefined) return { authorization: `Bearer ${key}` }
  }
  return {}
}

/** The header with the key of `keyFile`, if there is one. Throws `WINDLASS_USAGE`. */
export async function authorizationOf(
  { keyFile }: Pick<DetectorFlags, 'keyFile'>,
  { directory }: Pick<CommandContext, 'directory'>,
): Promise<Readonly<Record<string, string>>> {
  if (keyFile === undefined) return {}
  try {
    return { authorization: `Bearer ${(await readFile(resolve(directory, keyFile), 'utf8')).trim()}` }
  } catch (cause) {
    throw new CodedError('WINDLASS_USAGE', `The key file ${keyFile} cannot be read.`, {
      hint: 'Pass a file that contains an API key of the detector.',
      cause,
    })
  }
}
