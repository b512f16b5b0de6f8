import { defaultDutySeconds } from '@windlass/interfaces/gate-spec'
import { omitEmpty } from '@windlass/interfaces/omit-empty'
import { variableOfKey } from '@windlass/interfaces/process-environment'
import type { Component, ComponentOf } from '@windlass/stack/component'
import { originalNameOf } from '@windlass/stack/former-name'
import { localPort } from '@windlass/stack/replicas'
import { keyedSource } from '@windlass/stack/secret'
import type { Stack } from '@windlass/stack/stack'
import { startPermit, validatorKeysVariable } from '@windlass/target/ethereum-operations'
import type { Workload } from '@windlass/target/resource'
import { doppelgangerWords, historyArguments, validatorArguments, validatorEntry } from '../ethereum-clients.ts'
import { clientArguments, filled, heapVariables, networkDirectory, networkFiles } from '../ethereum-commands.ts'
import { scriptText } from '../script-text.ts'
import { unrenderable } from '../unrenderable.ts'
import { objectNameOf } from './context.ts'
import { headlessServiceOf } from './service-names.ts'

type Validator = ComponentOf<'validator'>

/**
 * Replaces validators by databases, which have what they need: one process with a fixed name and its own volume, whose
 * successor starts only after it has certainly ended. On Kubernetes, a pod on a lost machine counts as running until
 * an operator deletes it.
 */
export function withValidators(stack: Stack): Stack {
  const components = Object.entries(stack.components).map(([name, component]): [string, Component] => [
    name,
    component.kind === 'validator'
      ? Object.assign(programOf(stack, originalNameOf(stack, name), component), { [described]: component })
      : component,
  ])
  return { ...stack, components: Object.fromEntries(components) }
}

/** A symbol is no part of any digest. */
const described = Symbol('validator')

/** The validator that a component was made of; undefined for all others. */
export function validatorOf(component: Component): Validator | undefined {
  return (component as { [described]?: Validator })[described]
}

/** The gates of a workload, and for a validator that signs the one for its duties. */
export function withDuties<W extends Pick<Workload, 'gates'>>(workload: W, { components }: Stack, name: string): W {
  const validator = components[name]
  if (validator?.kind !== 'validator' || !validator.signing) return workload
  const { node = name, beaconNodes, publicKeys, dutySeconds = defaultDutySeconds } = validator
  const chain = components[node]
  const nodes = chain?.kind === 'chain' ? chain.replicas : 0
  const duties = { kind: 'validator-duties', chain: node, nodes, beaconNodes, publicKeys, waitMs: dutySeconds * 1_000 }
  return { ...workload, gates: [...workload.gates, duties] }
}

const dataVariable = variableOfKey('dataDir')
const data = `$(${dataVariable})`
const exported = 'slashing-history.json'
const initHistory = '--init-slashing-protection'

function programOf(stack: Stack, name: string, validator: Validator): ComponentOf<'database' | 'job'> {
  const { client, node, publicKeys, remoteSigner, keys, password, slashingHistory, signing, feeRecipient, ...rest } =
    validator
  const {
    newHistoryUntil,
    keystoreFiles,
    importedHistory,
    beaconNodes = [],
    network: ownNetwork,
    dutySeconds: _,
    ...shared
  } = rest
  const { network = ownNetwork, addresses = [] } = node === undefined ? {} : beaconsOf(stack, node)
  if (network === undefined) throw unrenderable(name, `\`${node}\` is not a chain with a consensus client`)
  const nodes = [...addresses, ...beaconNodes]
  const isLocal = stack.target === 'local'
  const own = typeof network === 'string' ? undefined : network
  const values = {
    data,
    // The client itself prefers those that are in sync.
    nodes: nodes.join(','),
    node: nodes[0],
    keystores: keys && `${data}/keystores`,
    password: keys && '$(PASSWORD_FILE)',
    signer: remoteSigner,
    keys: remoteSigner && publicKeys.join(','),
    feeRecipient,
    initHistory: newHistoryUntil === undefined ? initHistory : undefined,
    listen: isLocal ? '127.0.0.1' : '0.0.0.0',
    hosts: isLocal ? undefined : '*',
    metrics: String(shared.ports.metrics),
    network: own ? undefined : String(network),
    networkOrDev: own ? 'dev' : String(network),
    files: own && (isLocal ? own.files : networkDirectory),
  }
  const { volumes, mounts: volumeMounts } = networkFiles(own?.configMap)
  const patch = (container: object, pod: object = {}) => ({
    kind: 'StatefulSet',
    merge: { spec: { template: { spec: { ...pod, containers: [{ name, ...container }] } } } },
  })
  const database: ComponentOf<'database'> = {
    ...shared,
    kind: 'database',
    // Hundreds of keys would be too long for one argument.
    args: clientArguments(validatorArguments[client], values, shared.args).flatMap((word) => {
      const [flag, value] = word.split('=')
      return value === publicKeys.join(',') ? publicKeys.map((key) => `${flag}=${key}`) : word
    }),
    env: {
      ...(isLocal ? undefined : heapVariables(client, shared.resources)),
      ...shared.env,
      [dataVariable]: '/data',
      [validatorKeysVariable]: signing ? publicKeys.join(' ') : '',
    },
    patches: [patch({ volumeMounts }, { volumes }), ...shared.patches],
    dataPath: '/data',
    metrics: signing ? { port: 'metrics', path: '/metrics' } : undefined,
    talksTo: [...new Set(shared.talksTo.concat(node ?? []))],
    probes: {},
  }

  const history = client === 'prysm' ? undefined : historyArguments[client]
  const entry = shared.run ?? shared.pod.command ?? validatorEntry(client)
  const move = (words: string | undefined, file: string) => [...entry, ...filled(words, { ...values, history: file })]
  const marks = markVariables(importedHistory, publicKeys)
  const importingNamed = slashingHistory ? move(history?.import, '$(SLASHING_HISTORY_FILE)') : []
  const importing = marks
    ? ['sh', '-c', scriptText('import-history'), name, ...move(history?.import, `${data}/import.json`)]
    : importingNamed
  const args = signing
    ? [scriptText('start-validator'), name, ...importing, ...entry, ...database.args]
    : [scriptText('export-history'), name, isLocal ? 'end' : 'stay', ...move(history?.export, `${data}/export.json`)]
  const secrets = { ...shared.secrets }
  if (slashingHistory) secrets['slashing-history'] = slashingHistory
  if (signing && keys && password) {
    for (const [index, key] of publicKeys.entries())
      secrets[`keystore-${index}`] = keyedSource(keys, keystoreFiles?.[key] ?? `${key}.json`)
    secrets['password'] = password
  }
  const scripted = {
    ...database,
    run: isLocal ? ['sh'] : undefined,
    pod: { ...shared.pod, command: ['sh'] },
    args: ['-c', ...args],
    env: signing ? { ...database.env, ...marks, ...startVariables(validator, importing.length) } : database.env,
    secrets,
  }
  const configMapKeyRef = {
    name: startPermit.configMapOf(objectNameOf(stack, name)),
    key: startPermit.key,
    optional: true,
  }
  const permitted = patch({ env: [{ name: startPermit.variable, valueFrom: { configMapKeyRef } }] })
  if (signing) return { ...scripted, patches: [...scripted.patches, permitted] }
  // A release is done once the history is written.
  if (isLocal) return { ...scripted, kind: 'job', config: {}, before: [], after: [], retries: 0, deadlineSeconds: 600 }
  const readinessProbe = { tcpSocket: null, exec: { command: ['test', '-s', `/data/${exported}`] } }
  const stopped = patch({ startupProbe: null, livenessProbe: null, readinessProbe })
  return { ...scripted, patches: [...scripted.patches, stopped] }
}

/** The network of a chain, and the addresses of its consensus clients. */
function beaconsOf(stack: Stack, node: string) {
  const chain = stack.components[node]
  if (chain?.kind !== 'chain' || chain.beacon === undefined) return {}
  const port = chain.beacon.ports.api
  const addresses = Array.from({ length: chain.replicas }, (_, ordinal) =>
    stack.target === 'local'
      ? `http://127.0.0.1:${localPort(port, ordinal)}`
      : `http://${objectNameOf(stack, node)}-${ordinal}.${headlessServiceOf(stack, node)}:${port}`,
  )
  return { network: chain.network, addresses }
}

/** The variables of the script `import-history`; undefined if no key has an imported history. */
function markVariables(
  history: Validator['importedHistory'],
  publicKeys: readonly string[],
): Record<string, string> | undefined {
  if (!history || !publicKeys.some((key) => key in history.lastSigned)) return undefined
  const marks = publicKeys.map((key) => {
    const { sourceEpoch = -1, targetEpoch = -1, slot = -1 } = history.lastSigned[key] ?? {}
    return `${sourceEpoch}:${targetEpoch}:${slot}`
  })
  return { WINDLASS_GENESIS_ROOT: history.genesisRoot, WINDLASS_LAST_SIGNED: marks.join(' ') }
}

/** The variables of the script `start-validator`. */
function startVariables(
  { client, remoteSigner, newHistoryUntil }: Validator,
  importWords: number,
): Record<string, string> {
  // With a remote signer, only Lighthouse needs a history on its volume.
  const until = remoteSigner && client !== 'lighthouse' ? undefined : newHistoryUntil
  return omitEmpty<Record<string, string>>({
    WINDLASS_VALIDATOR_CLIENT: client,
    WINDLASS_DOPPELGANGER_WORDS: doppelgangerWords[client],
    WINDLASS_SIGNER_JSON: remoteSigner && JSON.stringify(remoteSigner),
    WINDLASS_IMPORT_WORDS: importWords > 0 ? String(importWords) : undefined,
    WINDLASS_NEW_HISTORY_UNTIL: until && `${Math.floor(Date.parse(until) / 1_000)} ${until}`,
  })
}
