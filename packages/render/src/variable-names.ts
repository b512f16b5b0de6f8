import { variableOfKey } from '@windlass/interfaces/process-environment'

/** Variable that names the file holding the value of a secret: `api-key` is in the file named by `API_KEY_FILE`. */
export function secretFileVariable(secret: string): string {
  return `${environmentName(secret)}_FILE`
}

/** Converts a name to the form of environment variables: `session-api` becomes `SESSION_API`. */
export function environmentName(name: string): string {
  return name.replaceAll(/[^A-Za-z0-9]+/g, '_').toUpperCase()
}

/**
 * The environment variable a program reads its port from: `WINDLASS_P2P_PORT` for `p2p`, which sets the configuration
 * key `p2pPort`.
 */
export function portVariable(port: string): string {
  return variableOfKey(`${port.replaceAll('-', '_')}Port`)
}

/**
 * The prefixes of the variables in which `caller` gets the address of a component. Those of a former name stay. A job runs
 * again when its variables change, so it gets those of the new name only if its settings refer to them.
 */
export function addressPrefixes(
  caller: object,
  name: string,
  formerName: string | undefined,
  suffixes = 'HOST|PORT',
): readonly string[] {
  const prefix = environmentName(name)
  if (formerName === undefined || formerName === name) return [prefix]
  const isJob = 'kind' in caller && caller.kind === 'job'
  const isReferredTo = new RegExp(`\\b${prefix}_(${suffixes})\\b`).test(JSON.stringify(caller))
  return isJob && !isReferredTo ? [environmentName(formerName)] : [environmentName(formerName), prefix]
}
