import { readFile } from 'node:fs/promises'
import module from 'node:module'
import { join } from 'node:path'
import { CodedError, isCodedError } from '@windlass/errors/coded-error'
import { onIgnoredError } from '@windlass/errors/may-fail'
import { destination } from 'pino'
import type { z } from 'zod'
import { readConfiguration } from './configuration.ts'
import { createLogger, type Logger, type LogLevel } from './logger.ts'

/**
 * Starts a program whose modules `start` imports, with a cache of their compiled code in its data directory: other users
 * can write to the default one.
 */
export async function withCompileCache<Started>(dataDir: string, start: () => Promise<Started>): Promise<Started> {
  // Node.js 20 has no compile cache.
  module.enableCompileCache?.(join(dataDir, 'compile-cache'))
  const started = await start()
  // Otherwise a process that is killed leaves no cache for its next start.
  module.flushCompileCache?.()
  return started
}

/** The configuration that every process has. */
interface ProcessConfig {
  readonly name: string
  readonly logLevel: LogLevel
}

interface RunProcessOptions<Config extends ProcessConfig> {
  /** Name of the program, used until the configuration provides the name of this process: `chain`. */
  readonly name: string
  readonly schema: z.ZodObject & z.ZodType<Config>
  /**
   * Starts everything and returns when it runs; the returned value is disposed of at the end.
   *
   * `signal` aborts when the process is asked to stop. This function should import the program itself, because loading
   * takes longest: until signal handlers are installed, the first process of a container ignores signals.
   */
  readonly start: (options: {
    readonly config: Config
    readonly logger: Logger
    readonly signal: AbortSignal
  }) => Promise<AsyncDisposable>
  /** Time limit for draining. Must be less than the grace period after which a supervisor kills the process. */
  readonly drainTimeoutMs?: number
}

/** EX_CONFIG of sysexits.h. */
const invalidConfigurationExitCode = 78
const interruptedExitCode = 130

/** The exit code of a process that could not start. */
export function startFailureExitCode(error: unknown): number {
  return isCodedError(error, 'SERVICE_CONFIGURATION_INVALID') ? invalidConfigurationExitCode : 1
}

/**
 * The main function of an entry file: runs one process from its configuration to its end.
 *
 * SIGTERM or SIGINT drains and exits with 0; a second signal exits at once with 130. A failed start writes one line to
 * standard error and exits with 78 if the configuration is invalid, else with 1. An unhandled error, or a drain that
 * takes too long, is written the same way and exits with 1.
 */
export async function runProcess<Config extends ProcessConfig>(options: RunProcessOptions<Config>): Promise<never> {
  const { schema, start, drainTimeoutMs = 8_000 } = options
  let stage: 'start' | 'run' | 'drain' = 'start'
  let name = options.name

  const fail = (error: unknown): never => {
    const stderr = createLogger({ name, level: 'error', stream: destination({ dest: 2, sync: true }) })
    stderr.fatal({ err: error }, `${stage} failed`)
    return process.exit(stage === 'start' ? startFailureExitCode(error) : 1)
  }
  process.on('uncaughtException', fail)
  process.on('unhandledRejection', fail)

  const stop = new AbortController()
  const stopped = new Promise<void>((resolve) => {
    const onSignal = (): void => {
      if (stop.signal.aborted) process.exit(interruptedExitCode)
      stop.abort()
      setTimeout(() => fail(drainTimeout(drainTimeoutMs)), drainTimeoutMs)
      resolve()
    }
    process.on('SIGTERM', onSignal).on('SIGINT', onSignal)
  })
  // Signal handlers alone do not keep a process alive.
  setInterval(() => {}, 2 ** 31 - 1)

  try {
    const config = await readConfiguration({
      schema,
      environment: process.env,
      readFile: (path) => readFile(path, 'utf8'),
    })
    name = config.name
    const logger = createLogger({ name, level: config.logLevel })
    onIgnoredError((error) => logger.debug({ ignored: error }, 'a step has failed, and the work goes on'))
    const running = await start({ config, logger, signal: stop.signal })
    stage = 'run'
    await stopped
    stage = 'drain'
    logger.info('draining')
    await running[Symbol.asyncDispose]()
    logger.info('drained')
  } catch (error) {
    // An error from a start that was asked to stop is not a failure.
    if (stage !== 'start' || !stop.signal.aborted) fail(error)
  }
  return process.exit(0)
}

function drainTimeout(drainTimeoutMs: number): CodedError {
  return new CodedError('SERVICE_DRAIN_TIMEOUT', `Draining took longer than ${drainTimeoutMs} ms`, {
    hint: 'Unfinished requests are lost; the log lines above show which.',
  })
}
