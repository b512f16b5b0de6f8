import { join } from 'node:path'
import { parseEnvFile } from '@windlass/interfaces/env-file'
import { looksSecret, passwordOfAddress } from '@windlass/interfaces/secret-names'
import { gap } from '@windlass/stack/gaps'
import { bytesWithin, usesLibPq, usesPostgres } from './project-files.ts'

/** The variables that a program expects, sorted by where they get their values. */
export interface ProjectVariables {
  readonly env: Readonly<Record<string, string>>
  /** The names of those that come from the shell or `.env`. */
  readonly secrets: readonly string[]
  /** The names of those that have no value in any file. */
  readonly unset: readonly string[]
  /** The names of those whose value is only in `.env.local`, which a deploy does not read. */
  readonly local: readonly string[]
  /** Whether `env` refers to a new PostgreSQL, the component `db`. */
  readonly needsDatabase: boolean
  /** The value of PORT in the example. */
  readonly port: number | undefined
}

/** These files hold a developer's real values. */
export const privateEnvFiles = ['.env', '.env.local']
const exampleFiles = ['.env.template', '.env.sample', '.env.example']
const mostEnvFileKiB = 1024

const postgresUrl = /^(postgres(?:ql)?)(\+\w+)?:\/\//
const otherDatabaseUrl = /^(jdbc|mysql\w*|mariadb|mongodb|sqlserver|mssql|sqlite\d?)(\+\w+)?:/
const databaseVariable = /^(?:DB|DATABASE|PG|POSTGRES(?:QL)?)_?([A-Z]+)$/
const databaseAddress = /^(DB|DATABASE|PG|POSTGRES(QL)?|MYSQL|MONGO(DB)?)_?(HOST(NAME)?|UR[LI])$/

/** The values for the new database, by the last word of a variable such as PGHOST or DB_NAME. */
const loginParts: Readonly<Record<string, string>> = {
  URL: '$(DB_URL)',
  URI: '$(DB_URL)',
  HOST: '$(DB_HOST)',
  HOSTNAME: '$(DB_HOST)',
  PORT: '$(DB_PORT)',
  PASS: '$(DB_PASSWORD)',
  PASSWORD: '$(DB_PASSWORD)',
  USER: 'postgres',
  USERNAME: 'postgres',
  NAME: 'postgres',
  DATABASE: 'postgres',
  DB: 'postgres',
}

/**
 * Reads the variables in the env files of a folder. A real value stays in its file. `defaults`, and then the example, only fill the gaps,
 * and no value that may be a secret is copied.
 */
export function readProjectVariables(
  folder: string,
  defaults: Readonly<Record<string, string>> = {},
): ProjectVariables {
  const { PORT: port, ...ofExample } = valuesIn(folder, exampleFiles)
  const { PORT: _, ...real } = valuesIn(folder, privateEnvFiles)
  const example = { ...ofExample, ...defaults }
  const sampleOf = (name: string) => real[name] || example[name] || ''
  const written = Object.keys({ ...example, ...real })
  const samples = written.map(sampleOf)
  const needsDatabase =
    samples.some((value) => postgresUrl.test(value)) ||
    (usesPostgres(folder) && !samples.some((value) => otherDatabaseUrl.test(value)))

  const env: Record<string, string> = {}
  const secrets: string[] = []
  const unset: string[] = []
  for (const name of new Set([...(needsDatabase ? ['DATABASE_URL'] : []), ...written])) {
    const sample = sampleOf(name)
    // Tools empty such databases, so they must not be the real one.
    if (/TEST|SHADOW/.test(name) && postgresUrl.test(sample)) continue
    const login = needsDatabase ? loginOf(name, sample, usesLibPq(folder)) : undefined
    // Clients of `db` get its own variables anyway.
    if (login === `$(${name})`) continue
    if (login !== undefined) env[name] = login
    else if (databaseAddress.test(name) || otherDatabaseUrl.test(sample))
      env[name] = gap('the address of a database that this stack may change, or move it to secretEnv')
    else if (sample === '') unset.push(name)
    else if (real[name] || mayBeSecret(name, sample)) secrets.push(name)
    else env[name] = sample.replaceAll(/\$\{(\w+)\}/g, '$$($1)')
  }
  const isUsablePort = Number(port) >= 1024 && Number(port) < 65_536
  const deployed = valuesIn(folder, ['.env'])
  const local = secrets.filter((name) => real[name] && real[name] !== deployed[name])
  return { env, secrets, unset, local, needsDatabase, port: isUsablePort ? Number(port) : undefined }
}

function valuesIn(folder: string, files: readonly string[]): Readonly<Record<string, string | undefined>> {
  const entries = files.flatMap((file) =>
    Object.entries(parseEnvFile(bytesWithin(join(folder, file), mostEnvFileKiB)).values),
  )
  return Object.fromEntries(entries.filter(([name]) => /^[A-Za-z_]\w*$/.test(name)))
}

/** Returns the value of a variable that belongs to the login to PostgreSQL. */
function loginOf(name: string, sample: string, demandsTls: boolean): string | undefined {
  const [, scheme, driver] = postgresUrl.exec(sample) ?? []
  const address = '://postgres:$(DB_PASSWORD)@$(DB_HOST):$(DB_PORT)/postgres'
  if (driver) return scheme + driver + address
  if (otherDatabaseUrl.test(sample)) return undefined
  const login = scheme ? '$(DB_URL)' : loginParts[databaseVariable.exec(name)?.[1] ?? '']
  return login === '$(DB_URL)' && demandsTls ? `postgresql${address}?sslmode=disable` : login
}

/** An example may hold a real key, so a doubtful value counts as a secret. */
function mayBeSecret(name: string, value: string): boolean {
  if (/^0x[0-9a-f]{40}$/i.test(value)) return false
  const hasSecretName = looksSecret(name) || /(^|_)(keys?|salt|dsn|phrase|seed|pass|pwd|pk|webhook)(_|$)/i.test(name)
  const hasRandomWord = /(?=[\w+=-]*\d)[\w+=-]{20,}/.test(value)
  return hasSecretName || hasRandomWord || value.search(passwordOfAddress) !== -1
}
