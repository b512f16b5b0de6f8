import { isRecord, recordAt } from '../path.ts'

interface DeclaredSecrets {
  readonly component: unknown
  /** The variable under `secretEnv` at which each new secret was written, by the name of the secret. */
  readonly variables: ReadonlyMap<string, string>
}

/** Moves the sources that a raw component has under `secretEnv` to `secrets`, and leaves their names behind. */
export function declareInlineSecrets(component: unknown): DeclaredSecrets {
  const variables = new Map<string, string>()
  if (!isRecord(component) || !isRecord(component['secrets'] ?? {})) return { component, variables }
  const secrets = { ...recordAt(component, ['secrets']) }
  const secretEnv = { ...recordAt(component, ['secretEnv']) }
  for (const [variable, source] of Object.entries(secretEnv)) {
    if (!isRecord(source)) continue
    const name = unusedName(variable, secrets)
    secrets[name] = source['from'] === 'env' ? { variable, ...source } : source
    secretEnv[variable] = name
    variables.set(name, variable)
  }
  return { component: variables.size === 0 ? component : { ...component, secrets, secretEnv }, variables }
}

/** The prefix keeps `NAME_FILE` unset. Many programs, such as the image of PostgreSQL, refuse to get it beside `NAME`. */
function unusedName(variable: string, secrets: Readonly<Record<string, unknown>>): string {
  const words = variable.toLowerCase().match(/[a-z0-9]+/g) ?? []
  const plain = ['env', ...words].join('-').slice(0, 58).replace(/-$/, '')
  let name = plain
  for (let number = 2; Object.hasOwn(secrets, name); number++) name = `${plain}-${number}`
  return name
}
