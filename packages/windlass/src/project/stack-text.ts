import { basename, relative } from 'node:path'
import { nameFrom } from '@windlass/stack/name'
import { stringify } from 'yaml'
import { type ProjectVariables, privateEnvFiles } from './project-variables.ts'

/* The stack file of a project is written line by line, because it has comments and settings that are commented out. */

export type Lines = readonly string[]

/** Writes a setting on one line, or nothing if it has no value. */
export function setting(key: string, value: unknown, comment?: string): Lines {
  if (value === undefined) return []
  const options = { collectionStyle: 'flow', flowCollectionPadding: false, lineWidth: 0 } as const
  const isMultiline = typeof value === 'string' && value.includes('\n')
  const text = isMultiline ? JSON.stringify(value) : stringify(value, options).trimEnd()
  return [`${key}: ${text}${comment ? ` # ${comment}` : ''}`]
}

export function commentedOut(lines: Lines): Lines {
  return lines.map((line) => `# ${line}`)
}

/** The settings of a migration job. It runs for every edit, because no file says what its command reads. */
export function migrationLines(migrationFiles: readonly string[] | undefined): Lines {
  return commentedOut(setting('rerunOn', migrationFiles, 'spares it for other edits; list all that it reads'))
}

/** The setting that replaces a web server without an outage. Two copies of one that may sign could pay twice. */
export function replacementLines(variables: ProjectVariables): Lines {
  return signingKeyAmong(variables)
    ? ['# replace: side-by-side # no outage, but two versions would use the signing key at once']
    : ['replace: side-by-side # the old version serves until the new one has passed']
}

export function replacementRemark(component: string, variables: ProjectVariables): string {
  const key = signingKeyAmong(variables)
  return key
    ? `${key} looks like a signing key, so ${component} stops before its next version starts, which is a short outage.`
    : `During a deploy, two versions of ${component} run at once. If it also does scheduled work or pays, remove \`replace\`.`
}

function signingKeyAmong({ secrets, unset }: ProjectVariables): string | undefined {
  const signingKey =
    /PRIV(ATE)?_?KEY|MNEMONIC|SEED_PHRASE|(^|_)PK$|(WALLET|SIGNER|RELAYER|KEEPER|DEPLOYER)_(KEY|SECRET)/i
  const ofOtherKind = /JWT|VAPID|SSH|TLS|SSL|RSA|FIREBASE|GOOGLE|GITHUB|CAPTCHA/i
  return [...secrets, ...unset].find((name) => signingKey.test(name) && !ofOtherKind.test(name))
}

export function block(heading: string, lines: Lines): Lines {
  return [heading, ...lines.map((line) => `  ${line}`)]
}

/** The nearest valid name. One that does not begin with a letter gets `prefix`. */
export function validName(text: string, prefix: string): string {
  return nameFrom(/^[a-z]/i.test(text) ? text : `${prefix}-${text}`)
}

/** Joins the components of the project in `folder` to a stack file. */
export function stackText(folder: string, components: readonly Lines[]): string {
  const body = components
    .filter((lines) => lines.length > 0)
    .map((lines) => lines.map((line) => `  ${line}\n`).join(''))
  const [name] = setting('name', validName(basename(folder), 'app'))
  return `# yaml-language-server: $schema=./windlass.schema.json\n${name}\n\ncomponents:\n${body.join('\n')}`
}

export const databaseLines = block('db: # a new, empty database', ['kind: database', 'preset: postgres'])

/** The ingress, with a route for each component and its path. */
export function ingressLines(port: number, routes: Readonly<Record<string, string>>): Lines {
  const items = Object.entries(routes).map(([name, path]) => `- { path: ${path}, component: ${name}, port: http }`)
  const listen = `listen: { address: 127.0.0.1, http: ${port} }`
  return block('entry: # needs caddy', ['kind: ingress', 'host: localhost', listen, ...block('routes:', items)])
}

/** The settings that choose the sources of a program, for a stack file in `directory`. */
export function sourceLines(folder: string, directory: string): Lines {
  const omitted = privateEnvFiles.map((name) => `!${name}`)
  return [
    ...setting('directory', relative(directory, folder) || undefined),
    ...setting('files', omitted, 'these may name a production database'),
  ]
}

/** Writes `env` and `secretEnv`. With `anchor`, others can refer to them as `*ANCHOR-env` and `*ANCHOR-secrets`. */
export function variableLines({ env, secrets, unset }: ProjectVariables, anchor?: string): Lines {
  const heading = (key: string, suffix: string) => (anchor ? `${key}: &${anchor}-${suffix}` : `${key}:`)
  const existing = 'for an existing database, move this to secretEnv'
  const plain = Object.entries(env).flatMap(([name, value]) =>
    setting(name, value, value === '$(DB_URL)' ? existing : undefined),
  )
  // In braces, the map stays valid whichever of its lines are comments.
  const hidden = [...secrets, ...unset.map((name) => `# ${name}`)].map((name) => `${name}: { from: env },`)
  return [
    ...(plain.length > 0 ? block(heading('env', 'env'), plain) : []),
    ...(hidden.length > 0
      ? block(`${heading('secretEnv', 'secrets')} { # from your shell, or else from the .env beside this file`, [
          ...hidden,
          '}',
        ])
      : []),
  ]
}

/** Refers to what {@link variableLines} has written with this anchor, and adds the variables in `own`. */
export function sharedVariableLines(
  { env, secrets, unset }: ProjectVariables,
  anchor: string,
  own: Readonly<Record<string, string>> = {},
): Lines {
  const plain = [
    ...(Object.keys(env).length > 0 ? [`<<: *${anchor}-env`] : []),
    ...Object.entries(own).flatMap(([name, value]) => setting(name, value)),
  ]
  return [
    ...(plain.length > 0 ? block('env:', plain) : []),
    ...(secrets.length + unset.length > 0 ? [`secretEnv: *${anchor}-secrets`] : []),
  ]
}

/** Says what the user has to know about the variables. `available` has the values that a deploy would find. */
export function variableRemarks(all: readonly ProjectVariables[], available: NodeJS.ProcessEnv): Lines {
  const listed = (names: readonly string[]) => [...new Set(names)].join(', ')
  const local = all.flatMap((one) => one.local)
  const missing = listed(
    all.flatMap(({ secrets }) => secrets).filter((name) => !available[name] && !local.includes(name)),
  )
  const unset = listed(all.flatMap((one) => one.unset))
  return [
    ...(all.some(({ needsDatabase }) => needsDatabase)
      ? ['DATABASE_URL leads to a new, empty PostgreSQL, which must be installed. No existing database is used.']
      : []),
    ...(missing ? [`Set these secrets in your shell, or in the .env beside the stack file: ${missing}.`] : []),
    ...(local.length > 0
      ? [`A deploy does not read .env.local. Move these values to the .env beside the stack file: ${listed(local)}.`]
      : []),
    ...(unset ? [`These variables have no value, and are commented out: ${unset}.`] : []),
  ]
}
