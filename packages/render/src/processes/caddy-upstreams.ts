import { withdrawalFile } from '@windlass/contract/watcher-config'
import type { Component } from '@windlass/stack/component'
import { originalNameOf } from '@windlass/stack/former-name'
import type { Stack } from '@windlass/stack/stack'
import { serviceProbes } from '../service-health.ts'

/** Caddy passes over a replica that has just refused a connection, or that fails its ready probe on the routed port. */
export function healthChecksOf(component: Component, port: string): object {
  const probes =
    component.kind === 'service' ? serviceProbes(component) : component.kind === 'detector' ? component.probes : {}
  const path = probes.ready?.port === port ? probes.ready.path : undefined
  return {
    passive: { fail_duration: '1s' },
    active: path && { uri: path, interval: '1s', timeout: '5s' },
  }
}

/**
 * The addresses of the nodes of a chain, of which the watcher can withdraw some by creating files. Caddy cannot drop an
 * upstream without a reload, so `handlers` put the address of a good node in the place of each withdrawn one.
 */
export function judgedUpstreams(
  components: Stack['components'],
  { watcher, chain }: { readonly watcher: string; readonly chain: string },
  addresses: readonly string[],
): { readonly handlers: readonly object[]; readonly dials: readonly string[] } {
  const root = `{env.XDG_DATA_HOME}/../${originalNameOf({ components }, watcher)}-0`
  const variableOf = (address: string) => `upstream_${address.split(':').at(-1)}`
  const forGoodNodes = (variables: (address: string) => readonly string[]) =>
    addresses.map((address, ordinal) => ({
      match: [{ not: [{ file: { root, try_files: [withdrawalFile(chain, ordinal)] } }] }],
      handle: [{ handler: 'vars', ...Object.fromEntries(variables(address).map((name) => [name, address])) }],
    }))
  const routes = [
    { handle: [{ handler: 'vars', ...Object.fromEntries(addresses.map((one) => [variableOf(one), one])) }] },
    ...forGoodNodes(() => addresses.map(variableOf)),
    ...forGoodNodes((address) => [variableOf(address)]),
  ]
  return {
    handlers: [{ handler: 'subroute', routes }],
    dials: addresses.map((one) => `{http.vars.${variableOf(one)}}`),
  }
}
