import type { Component, ComponentOf } from '@windlass/stack/component'
import type { ProcessSecret, ProcessSet } from '@windlass/target/process-set'
import { scriptText } from '../script-text.ts'
import { addressPrefixes, portVariable, secretFileVariable } from '../variable-names.ts'
import { loopback } from './process-set.ts'

type Database = ComponentOf<'database'>

export function hasPostgresPreset(component: Component): component is Database & { readonly preset: 'postgres' } {
  return component.kind === 'database' && component.preset === 'postgres'
}

/** Wraps the server of a database with `preset: postgres` in the script that prepares its data. `name` is its original name. */
export function withPostgresServer(set: ProcessSet, name: string, { ports }: Database): ProcessSet {
  const [port = ''] = Object.keys(ports)
  const portNumber = `$(${portVariable(port)})`
  const server = /^[^/]+\//.test(set.program) ? `${set.directory}/${set.program}` : set.program
  const password = passwordOf(name, 'postgres-password')
  return {
    ...set,
    program: 'sh',
    arguments: ['-c', scriptText('start-postgres'), 'postgres', server, portNumber, ...set.arguments],
    // No file of the project is its code.
    directory: undefined,
    // With these, backups and `windlass exec` can log in.
    environment: { PGHOST: loopback, PGPORT: portNumber, PGUSER: 'postgres', ...set.environment },
    secrets: [...set.secrets, password],
    secretVariables: { ...set.secretVariables, PGPASSWORD: password.name },
    probes: { ready: { port, path: '', protocol: 'postgres' }, ...set.probes },
  }
}

/** Gives a program NAME_URL and NAME_PASSWORD for each database with the preset that it calls at `host`. */
export function withPostgresLogins(
  set: ProcessSet,
  options: {
    readonly caller: Component
    readonly called: readonly (readonly [string, Component])[]
    readonly host: string
  },
): ProcessSet {
  const { caller, called, host } = options
  let client = set
  for (const [name, database] of called) {
    if (!hasPostgresPreset(database)) continue
    const originalName = database.formerName ?? name
    const password = passwordOf(originalName, `${originalName}-password`)
    const [port] = Object.values(database.ports)
    const prefixes = addressPrefixes(caller, name, database.formerName, 'URL|PASSWORD')
    const url = `postgresql://postgres:$(${prefixes[0]}_PASSWORD)@${host}:${port}/postgres`
    const variables = (suffix: string, value: string) =>
      Object.fromEntries(prefixes.map((prefix) => [`${prefix}_${suffix}`, value]))
    client = {
      ...client,
      environment: { ...variables('URL', url), ...client.environment },
      secrets: [...client.secrets, password],
      secretVariables: { ...variables('PASSWORD', password.name), ...client.secretVariables },
    }
  }
  return client
}

function passwordOf(database: string, name: string): ProcessSecret {
  return { name, fileVariable: secretFileVariable(name), source: { from: 'generated', label: `postgres ${database}` } }
}
