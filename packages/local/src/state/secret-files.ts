import { createHash } from 'node:crypto'
import { readFileSync } from 'node:fs'
import { join } from 'node:path'
import { maskValues } from '@windlass/contract/secret-names'
import { CodedError } from '@windlass/errors/coded-error'
import { type ProcessSecret, processSetSchema } from '@windlass/target/process-set'
import type { Resource } from '@windlass/target/resource'
import { listFiles, readFileIfPresent } from '../files/atomic-file.ts'
import type { Home } from '../files/home.ts'
import { type Launch, readDesiredSet } from './desired-set.ts'
import { HiddenValues, hiddenValuesFile, storedHiddenValues } from './hidden-values.ts'
import { writtenSecretOutputs } from './job-outputs.ts'

/** A secret with its value, which exists only in memory and in its file. */
export interface ResolvedSecret {
  readonly name: string
  readonly fileVariable: string
  readonly value: string
  /** Contains a hash of the value, so that a changed secret restarts the process. */
  readonly path: string
}

/** Finds the secret values of a component; throws `LOCAL_SECRET_MISSING` if one has none. */
export function resolveSecrets(options: {
  readonly home: Home
  readonly component: string
  readonly secrets: readonly ProcessSecret[]
  readonly environment: Readonly<Record<string, string | undefined>>
}): ResolvedSecret[] {
  return options.secrets.map((secret) => {
    const value = readValue(secret, options)
    const hash = createHash('sha256').update(value).digest('hex').slice(0, 8)
    const path = join(options.home.secrets, `${secret.name}-${hash}`)
    return { name: secret.name, fileVariable: secret.fileVariable, value, path }
  })
}

/**
 * Says which secrets of a running component have another value now, which alone is no change of a release. Throws like
 * {@link resolveSecrets}.
 */
export function changedSecrets(
  home: Home,
  { id, component, body }: Resource,
  environment: Readonly<Record<string, string | undefined>>,
): readonly string[] {
  const { secrets } = processSetSchema.parse(body)
  const running = readDesiredSet(home, id)?.applied[0]?.launch.secretFiles ?? {}
  const changed = resolveSecrets({ home, component, secrets, environment })
    .filter(({ name, path }) => name in running && running[name] !== path)
    .map(({ name }) => name)
  if (changed.length === 0) return []
  return [
    `${component} gets the new value of ${changed.join(', ')} with its next change, or after \`down\` and \`up\`.`,
  ]
}

function readValue(secret: ProcessSecret, { component, environment }: Parameters<typeof resolveSecrets>[0]): string {
  const { name, source } = secret
  const missing = (from: string, rest: { hint: string; cause?: unknown }) => {
    const message = `The secret ${name} of ${component} comes from ${from}.`
    return new CodedError('LOCAL_SECRET_MISSING', message, { ...rest, details: { secret: name, component } })
  }
  if (source.from === 'literal') return source.value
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

/** Masks every secret value of the home in a text, so that it can be shown and stored. */
export function maskSecrets(home: Home, text: string): string {
  const files = listFiles(home.secrets).filter((file) => file !== hiddenValuesFile)
  const values = files.flatMap((file) => readFileIfPresent(join(home.secrets, file)) ?? [])
  return maskValues(
    maskValues(text, [...values, ...writtenSecretOutputs(home)], shortestMasked),
    storedHiddenValues(home),
  )
}

const shortestMasked = 4

/** A launch with its hidden values and those of its secret variables, also where others refer to them as `$(NAME)`. It is never stored. */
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
    arguments: launch.arguments.map(filled),
    environment: Object.fromEntries([...variables, ...values]),
  }
}
