import { healthPaths } from '@windlass/interfaces/health'
import { variableOfKey } from '@windlass/interfaces/process-environment'
import { loginSource, type ReceiverConfig, type WatcherConfig } from '@windlass/interfaces/watcher-config'
import { backupsOf } from '@windlass/stack/backups'
import { checkSecretsOf } from '@windlass/stack/checked-workloads'
import type { Component, ComponentOf } from '@windlass/stack/component'
import { loginsOfChain } from '@windlass/stack/external-chain'
import { bytes } from '@windlass/stack/quantity'
import { secretsOf } from '@windlass/stack/references'
import type { SecretSource } from '@windlass/stack/secret'
import type { Stack } from '@windlass/stack/stack'
import { detectorsReadBy, secretOfReceiver, type Watcher } from '@windlass/stack/watcher'
import { hasReaderKey, readerKeyOfPods } from '../detector-access.ts'
import { secretFileVariable } from '../variable-names.ts'

/**
 * Replaces the watcher by a service with one replica and a volume. It comes before the other replacements, because its
 * settings follow from the components as they are described.
 */
export function withWatcher(stack: Stack): Stack {
  const components = Object.entries(stack.components).map(([name, component]): [string, Component] => [
    name,
    component.kind === 'watcher'
      ? Object.assign(serviceOf(stack, component), { [described]: { watcher: component, described: stack.components } })
      : component,
  ])
  return { ...stack, components: Object.fromEntries(components) }
}

/** A symbol is no part of any digest. */
const described = Symbol('watcher')

interface Origin {
  readonly watcher: Watcher
  /** All components, before any was replaced. */
  readonly described: Stack['components']
}

/** The watcher that a component was made of; undefined for all others. */
export function watcherOf(component: Component): Origin | undefined {
  return (component as { [described]?: Origin })[described]
}

function serviceOf(stack: Stack, watcher: Watcher): ComponentOf<'service'> {
  const {
    notify,
    heartbeat,
    afterSeconds,
    alerts = [],
    repairs,
    upgrades,
    volumeUsage,
    withdraw: _,
    pod,
    ...shared
  } = watcher
  const { target, environment, cluster } = stack
  // On one machine, the key is added to the processes.
  const secrets = target !== 'local' && hasReaderKey(stack, watcher) ? { ...readerKeyOfPods(stack) } : {}
  const fileOf = (name: string, source: SecretSource) => {
    secrets[name] = source
    return `$${secretFileVariable(name)}`
  }
  const components = Object.entries(stack.components)
  const runs = (name: string) => Object.hasOwn(stack.components, name)
  const { grow, revert } = target === 'local' ? { grow: {}, revert: [] } : repairs
  const judged = judgedChains(stack)
  const config = {
    stack: stack.name,
    environment: cluster === undefined ? environment : `${environment}/${cluster}`,
    cluster:
      target === 'local'
        ? undefined
        : { namespace: target.kubernetes.namespace, volumeUsage, makesReleases: upgrades?.some(runs) || undefined },
    receivers: notify.map((receiver, index): ReceiverConfig => {
      const secretFile = fileOf(`notify-${index}`, secretOfReceiver(receiver).source)
      const { only } = receiver
      if (receiver.kind === 'telegram')
        return { kind: receiver.kind, secretFile, chat: String(receiver.chat), api: receiver.api, only }
      if (receiver.kind === 'pagerduty') return { kind: receiver.kind, secretFile, api: receiver.api, only }
      return { kind: receiver.kind, secretFile, only }
    }),
    heartbeatFile: heartbeat && fileOf('heartbeat', heartbeat),
    afterSeconds,
    uses: Object.fromEntries(components.map(([name, one]) => [name, usedBy(one)])),
    logins: [...loginsOf(stack)].map(([source, secret], index) => ({
      source,
      secretFile: fileOf(`login-${index}`, secret),
    })),
    backups: [...backupsOf({ components: Object.fromEntries(components) })].map(([component, backup]) => ({
      component,
      recoveryPointHours: backup.recoveryPointHours,
      schedule: target === 'local' ? backup.schedule : undefined,
    })),
    certificates: components.flatMap(([component, one]) =>
      one.kind === 'ingress' && one.tls
        ? { component, host: one.host, port: (target === 'local' && one.listen?.https) || 443 }
        : [],
    ),
    alerts: alerts
      .filter(({ component }) => runs(component))
      .map(({ component, minSeverity = 'high', apiKey }, index) => ({
        component,
        minSeverity,
        secretFile: apiKey && fileOf(`alerts-${index}`, apiKey),
      })),
    withdraw: judged.length > 0 ? judged : undefined,
    repairs: {
      restart: repairs.restart.filter(runs),
      grow: Object.fromEntries(
        Object.entries(grow).flatMap(([name, size]) => (runs(name) ? [[name, bytes(size)]] : [])),
      ),
      revert: revert.filter(runs),
      perDay: repairs.perDay,
    },
  } satisfies Omit<WatcherConfig, 'name' | 'dataDir' | 'listenHost' | 'apiPort' | 'logLevel'>
  const probe = (path: string) => ({ port: 'api', path })
  return {
    ...shared,
    kind: 'service',
    replicas: 1,
    args: [],
    env: { ...ownAlertsVariable(stack, watcher), ...shared.env },
    config: JSON.parse(JSON.stringify(config)),
    secrets,
    front: {},
    // Its other rights follow from the objects of the whole release.
    pod: {
      ...pod,
      rights: [{ apiGroups: [''], resources: ['pods', 'events'], verbs: ['get', 'list', 'watch'] }, ...pod.rights],
    },
    probes: { startup: probe(healthPaths.startup), ready: probe(healthPaths.ready), live: probe(healthPaths.live) },
  }
}

/**
 * Names the detectors for which the user has chosen no severity. It is a variable, because pods keep their image, which refuses a
 * file with a setting that it does not know.
 */
function ownAlertsVariable({ components }: Stack, watcher: Watcher): Readonly<Record<string, string>> {
  const hasSeverity = (name: string) => watcher.alerts?.some((one) => one.component === name && one.minSeverity)
  const names = detectorsReadBy(watcher, Object.entries(components)).filter((name) => !hasSeverity(name))
  return names.length === 0 ? {} : { [variableOfKey('ownAlerts')]: JSON.stringify(names.toSorted()) }
}

/** The chains whose wrong nodes the watcher withdraws. On one machine these are all behind an ingress with health checks. */
export function judgedChains({ components, target }: Pick<Stack, 'components' | 'target'>): string[] {
  const names = Object.values(components).flatMap((one) => {
    if (target !== 'local') return (one.kind === 'watcher' && one.withdraw) || []
    return one.kind === 'ingress' && one.healthChecks ? one.routes.map(({ component }) => component) : []
  })
  return [...new Set(names)].filter((name) => components[name]?.kind === 'chain')
}

function usedBy(component: Component): string[] {
  return [...new Set([...component.needs, ...('talksTo' in component ? component.talksTo : [])])].toSorted()
}

/** The secrets that checks and the gates of chains read on the machine of a command. */
function loginsOf({ components, externalChains = {} }: Stack): ReadonlyMap<string, SecretSource> {
  const sources = Object.values(components)
    .flatMap(secretsOf)
    .filter(({ path }) => path.includes('reference') || path.at(-1) === 'auth')
    .filter(({ path }) => path[0] !== 'secrets')
    .map(({ source }) => source)
    .concat(Object.values(externalChains).flatMap(loginsOfChain), deployedCheckSecrets(components))
  return new Map(
    sources.flatMap((source) =>
      source.from === 'env' || source.from === 'file' ? [[loginSource(source), source] as const] : [],
    ),
  )
}

/** A missing secret of a check must not fail a deploy, so the watcher gets only those that a deploy needs anyway. */
function deployedCheckSecrets(components: Stack['components']): readonly SecretSource[] {
  const all = Object.values(components)
  const checked = all.flatMap(checkSecretsOf).flatMap((one) => (one.from === 'literal' ? [] : loginSource(one)))
  return all
    .flatMap(secretsOf)
    .map(({ source }) => source)
    .filter((source) => (source.from === 'env' || source.from === 'file') && checked.includes(loginSource(source)))
}
