import { readFileSync } from 'node:fs'
import { join } from 'node:path'
import { CodedError } from '@windlass/errors/coded-error'
import { type ProcessSecret, processSetSchema } from '@windlass/target/process-set'
import type { Resource } from '@windlass/target/resource'
import { listFiles, readFileIfPresent } from '../files/atomic-file.ts'
import type { Home } from '../files/home.ts'
import { type DesiredSet, type Launch, readDesiredSet } from './desired-set.ts'
import { HiddenValues } from './hidden-values.ts'
import { builtDirectory } from './release-directories.ts'
import { RevisionRecord } from './revision-record.ts'

/** A secret with its value, which exists only in memory and in its file. */
export interface ResolvedSecret {
  readonly name: string
  readonly fileVariable: string
  readonly value: string
}

export interface SecretFile extends ResolvedSecret {
  /** Contains a fingerprint of the value, so that a changed secret restarts the process. */
  readonly path: string
}

/** Finds the secret values of a component; throws `LOCAL_SECRET_MISSING` if one has none. */
export function resolveSecrets(options: {
  readonly home: Home
  readonly component: string
  readonly secrets: readonly ProcessSecret[]
  readonly environment: Readonly<Record<string, string | undefined>>
  /** A command that deploys must pass its record, whose key may not be stored yet. */
  readonly revisions?: RevisionRecord | undefined
  /** Values that are not read from their source, by the name of the secret. */
  readonly known?: ReadonlyMap<string, string> | undefined
}): ResolvedSecret[] {
  return options.secrets.map((secret) => {
    const value = options.known?.get(secret.name) ?? readValue(secret, options)
    return { name: secret.name, fileVariable: secret.fileVariable, value }
  })
}

/** The value of a secret that was applied last. */
export function runningSecret(set: DesiredSet | undefined, name: string): string | undefined {
  const path = set?.applied[0]?.launch.secretFiles[name]
  return path === undefined ? undefined : readFileIfPresent(path)
}

/** The name of the secret whose value a file holds. */
export function secretOfFile(file: string): string | undefined {
  return /^(.+)-([0-9a-f]{8}|[0-9a-f]{16}\.secret)$/.exec(file)?.[1]
}

/** All stored values of secrets with this name, also those of earlier releases. */
export function storedSecrets(home: Home, name: string): readonly string[] {
  const files = listFiles(home.secrets).filter((file) => secretOfFile(file) === name)
  return files.flatMap((file) => readFileIfPresent(join(home.secrets, file)) ?? [])
}

/**
 * Says which secrets of a job with outputs have another value now, which alone does not run it again. Throws like
 * {@link resolveSecrets}.
 */
export function changedSecrets(
  home: Home,
  { id, component, body }: Resource,
  environment: Readonly<Record<string, string | undefined>>,
): readonly string[] {
  const { secrets } = processSetSchema.parse(body)
  const running = readDesiredSet(home, id)
  const changed = resolveSecrets({ home, component, secrets, environment })
    .filter(({ name, value }) => (runningSecret(running, name) ?? value) !== value)
    .map(({ name }) => name)
  if (changed.length === 0) return []
  return [
    `${component} has outputs, so it does not run again for the new value of ${changed.join(', ')}. It gets that value with its next change.`,
  ]
}

function readValue(secret: ProcessSecret, options: Parameters<typeof resolveSecrets>[0]): string {
  const { home, component, environment, revisions = new RevisionRecord(home) } = options
  const { name, source } = secret
  const missing = (from: string, rest: { hint: string; cause?: unknown }) => {
    const message = `The secret ${name} of ${component} comes from ${from}.`
    return new CodedError('LOCAL_SECRET_MISSING', message, { ...rest, details: { secret: name, component } })
  }
  if (source.from === 'literal') return source.value
  if (source.from === 'generated') return revisions.generatedSecret(source.label)
  if (source.from === 'env') {
    const value = environment[source.variable]
    if (value) return value
    const hint = `Set ${source.variable} and run the command again.`
    throw missing(`the variable ${source.variable}, which is not set`, { hint })
  }
  try {
    return readFileSync(source.path, 'utf8')
  } catch (cause) {
    const hint = `Write the value to ${source.path} and run the command again.`
    throw missing(`the file ${source.path}, which cannot be read`, { hint, cause })
  }
}

/**
 * Completes a launch for a start, with the real location of its build, its hidden values and those of its secret variables, also
 * where others refer to them as `$(NAME)`. The result is never stored.
 */
export function withSecretVariables(home: Home, launch: Launch): Launch {
  const hidden = new HiddenValues(home)
  // Editors end a file with a line break.
  const textOf = (secret: string) => readFileSync(launch.secretFiles[secret] ?? '', 'utf8').replace(/\r?\n$/, '')
  const values = new Map(
    Object.entries(launch.secretVariables ?? {}).map(([variable, secret]) => [variable, textOf(secret)]),
  )
  const filled = (text: string) =>
    hidden.reveal(text).replace(/\$\((\w+)\)/g, (reference, name: string) => values.get(name) ?? reference)
  const variables = Object.entries(launch.environment).map(([variable, value]) => [variable, filled(value)] as const)
  return {
    ...launch,
    directory: launch.directory && builtDirectory(home, launch.directory),
    arguments: launch.arguments.map(filled),
    environment: Object.fromEntries([...variables, ...values]),
  }
}
