import { omitEmpty } from '@windlass/interfaces/omit-empty'
import { backupsIn, type DescribedBackup } from '@windlass/stack/backups'
import type { Component, ComponentOf } from '@windlass/stack/component'
import { originalNameOf } from '@windlass/stack/former-name'
import { isBuiltinProgram } from '@windlass/stack/program'
import type { SecretSource } from '@windlass/stack/secret'
import type { LocalPods, Stack } from '@windlass/stack/stack'
import { digestOf } from '@windlass/target/canonical-json'
import type { LocalBackup } from '@windlass/target/local-backup'
import type { ProcessSet } from '@windlass/target/process-set'
import { phases, type Rendered, type Workload } from '@windlass/target/resource'
import { chainWorkload } from '../chain-workload.ts'
import { hasReaderKey, readerKeyOfProcesses } from '../detector-access.ts'
import { savingSeconds } from '../drain-seconds.ts'
import { isEthereum } from '../ethereum-commands.ts'
import { customChainWorkload, lastVoteOf, withCustomChains } from '../object/with-custom-chains.ts'
import { withDuties, withValidators } from '../object/with-validators.ts'
import { withWatcher } from '../object/with-watcher.ts'
import { unrenderable } from '../unrenderable.ts'
import { environmentName } from '../variable-names.ts'
import { withJobs } from '../with-jobs.ts'
import { caddyProcesses, withOneIngress } from './caddy.ts'
import { chainProcesses } from './chain.ts'
import { type ComposePart, composeParts, routedReplicas } from './compose.ts'
import { withPublishedPorts } from './container-settings.ts'
import { detectorProcesses, detectorWorkload } from './detector.ts'
import { ethereumProcesses } from './ethereum.ts'
import { callablePorts, calledBy, programProcesses, programWorkload } from './program.ts'

/**
 * Renders a stack to processes of one host: one resource and one workload for each component, by phase and then by
 * name.
 *
 * `needs` only contains the dependencies in the description; the rollout itself runs one phase after the other. Throws
 * `RENDER_NO_LOCAL_FORM` for a component that the checks of a local environment refuse.
 */
export function renderProcesses(options: { readonly stack: Stack }): Rendered {
  const stack = withJobs(withCustomChains(withValidators(withWatcher(withOneIngress(options.stack)))))
  const ordered = Object.entries(stack.components).toSorted(
    ([a, one], [b, other]) => phases.indexOf(one.phase) - phases.indexOf(other.phase) || (a < b ? -1 : 1),
  )
  const parts = new Map(ordered.map(([name, component]) => [name, partsOf(name, component, stack, options.stack)]))
  refuseSameNames(parts)
  const rendered = ordered.flatMap(([name, { phase, needs: others }]) =>
    (parts.get(name) ?? []).map(({ name: component, needs: siblings, body, workload }) => {
      const id = idOf(stack, component)
      const needed = others.flatMap((other) => neededParts(stack, { name, other }, parts.get(other)))
      const needs = [...needed, ...siblings].map((need) => idOf(stack, need)).toSorted()
      const facts = omitEmpty({ passesSignal: runsClientScript(options.stack.components[name]) || undefined })
      return {
        resource: { id, component, phase, needs, digest: digestOf(body), body, ...facts },
        workload: { component, resource: id, ...workload },
      }
    }),
  )
  return {
    resources: rendered.map(({ resource }) => resource),
    workloads: rendered.map(({ workload }) => workload),
  }
}

/** Windlass's own scripts start a validator, and the two clients of an Ethereum node. */
function runsClientScript(component: Component | undefined): boolean {
  return component?.kind === 'validator' || (component?.kind === 'chain' && isEthereum(component))
}

/** An ingress does not wait for the services of a compose project that it has no route to. After a reboot, one may stay down. */
function neededParts(
  { components }: Stack,
  { name, other }: { readonly name: string; readonly other: string },
  parts: readonly ComposePart[] | undefined,
): readonly string[] {
  const project = components[other]
  const routed =
    components[name]?.kind === 'ingress' && project?.kind === 'compose'
      ? routesTo(other, components).flatMap((route) => routedReplicas(project, route).replicas.map((one) => one.name))
      : []
  const isNeeded = ({ body }: ComposePart) =>
    routed.length === 0 || body.replicas.some((one) => routed.includes(one.name))
  return parts?.filter(isNeeded).map((part) => part.name) ?? [other]
}

function routesTo(name: string, components: Stack['components']): ComponentOf<'ingress'>['routes'] {
  return Object.values(components)
    .flatMap((one) => (one.kind === 'ingress' ? one.routes : []))
    .filter(({ component }) => component === name)
}

/** A compose project has a part for each service; any other component is one part. */
function partsOf(name: string, component: Component, stack: Stack, described: Stack): readonly ComposePart[] {
  if (component.kind === 'compose') {
    const calls = callablePorts(calledBy(component.needs, withPublishedPorts(stack.components)))
    const routes = routesTo(name, stack.components)
    return composeParts(name, component, { calls, routes }).map((part) => {
      const { backup } = backupsIn(component).find((one) => one.part === part.name) ?? {}
      return backup ? { ...part, body: { ...part.body, backup: localBackupOf(described, name, backup) } } : part
    })
  }
  if (component.kind === 'broker' && component.form === 'external') return []
  if (component.kind === 'ingress') {
    const caddy = caddyProcesses(name, withPublishedPorts(stack.components))
    const workload = { replicas: 1, rolling: { kind: 'together' }, gates: [{ kind: 'replicas-ready' }] } as const
    return caddy ? [{ name, needs: [], body: caddy, workload }] : []
  }
  const { body, workload } = formOf(originalNameOf(stack, name), component, stack)
  const drainSeconds = savingSeconds(described, name)
  return [
    {
      name,
      needs: [],
      body: {
        ...withOwnSettings(body, component, { drainSeconds, ...stack.localPods?.[name] }),
        ...watchedWorkOf(described, name),
        lastVote: lastVoteOf(described, name),
        secrets: hasReaderKey(described, described.components[name])
          ? [...body.secrets, readerKeyOfProcesses]
          : body.secrets,
      },
      workload: {
        ...withDuties(workload, described, name),
        ...turnoverOf(drainSeconds),
        ...customChainWorkload(described, name),
      },
    },
  ]
}

const usualStartSeconds = 60

/** The gate of a new version also waits while the old one saves its data. */
function turnoverOf(drainSeconds: number | undefined): Pick<Workload, 'turnoverMs'> {
  return drainSeconds === undefined ? {} : { turnoverMs: (drainSeconds + usualStartSeconds) * 1_000 }
}

/** Commands and data directories know a service of compose by its name, as they know a component. */
function refuseSameNames(parts: ReadonlyMap<string, readonly ComposePart[]>): void {
  const owners = new Map<string, string>()
  for (const [component, own] of parts)
    for (const name of own.flatMap(({ name, body }) => [`${name} `, ...body.replicas.map((replica) => replica.name)])) {
      const other = owners.get(name)
      if (other !== undefined)
        throw unrenderable(component, `\`${name.trim()}\` is also a name in \`${other}\`: rename one of them`)
      owners.set(name, component)
    }
}

/** Adds the settings that are rendered only where the file has them, so that they change no earlier release. */
function withOwnSettings(set: ProcessSet, component: Component, pod: LocalPods[string] = {}): ProcessSet {
  const { container, program } = set
  const { drainSeconds, user, command } = pod
  const isOwnProgram = !container && !isBuiltinProgram(program)
  const files = 'files' in component && isOwnProgram ? component.files : undefined
  // The script around the clients of Ethereum stops them in their order on SIGTERM.
  const takesSignal = isOwnProgram && !(component.kind === 'chain' && isEthereum(component))
  return {
    ...set,
    files,
    stopSignal: 'stopSignal' in component && takesSignal ? component.stopSignal : undefined,
    container: container && { ...container, user, command },
    stopGraceMs: drainSeconds === undefined ? set.stopGraceMs : drainSeconds * 1_000,
  }
}

interface Form {
  readonly body: ProcessSet
  readonly workload: Omit<Workload, 'component' | 'resource'>
}

function formOf(name: string, component: Component, stack: Stack): Form {
  switch (component.kind) {
    case 'chain':
      return {
        body: isEthereum(component) ? ethereumProcesses(name, component) : chainProcesses(name, component),
        workload: chainWorkload(component),
      }
    case 'detector':
      return {
        body: detectorProcesses(name, component, withPublishedPorts(stack.components)),
        workload: detectorWorkload(component),
      }
    case 'service':
    case 'job':
    case 'database':
      return { body: programProcesses(name, component, stack), workload: programWorkload(component) }
    default:
      throw unrenderable(name, `components of kind ${component.kind} need a cluster`)
  }
}

function idOf(stack: Stack, component: string): string {
  return `processes/${originalNameOf(stack, component)}`
}

/** The schedule and the backup of a component as it is described. A stack without a watcher has neither. */
function watchedWorkOf(stack: Stack, name: string): Pick<ProcessSet, 'schedule' | 'backup'> {
  const component = stack.components[name]
  if (component === undefined || !Object.values(stack.components).some(({ kind }) => kind === 'watcher')) return {}
  return {
    schedule: component.kind === 'job' ? component.schedule : undefined,
    backup: localBackupOf(stack, name, backupsIn(component)[0]?.backup),
  }
}

/** How a backup of the component `name` is taken on one machine. */
function localBackupOf(
  stack: Stack,
  name: string,
  backup: DescribedBackup['backup'] | undefined,
): LocalBackup | undefined {
  const component = stack.components[name]
  if (backup === undefined || backup.method === 'archive' || backup.copies === undefined) return undefined
  const { before, after, stop, copies, preset, dump, load, offlineLoad } = backup
  const { to, password, secrets, hostKey, keep, appendOnly } = copies
  const local = (source: SecretSource): LocalBackup['secrets'][string] => {
    if (source.from === 'literal') return { from: 'literal', value: source.value }
    if (source.from === 'env' || source.from === 'file') return source
    throw unrenderable(name, 'a secret of its copies is stored in a cluster')
  }
  const variables = Object.entries(secrets).map(([key, source]) => [
    key === 'ssh-key' ? key : environmentName(key),
    local(source),
  ])
  const isOwnNode = component?.kind === 'chain' && component.client === 'windlass'
  const fileMethod = stop ? 'stop' : before ? 'commands' : isOwnNode ? 'node' : 'stop'
  const method = preset || dump ? 'dump' : fileMethod
  const runsCommands = method === 'commands' || method === 'dump'
  return {
    to,
    stack: stack.name,
    environment: stack.environment,
    secrets: { ...Object.fromEntries(variables), RESTIC_PASSWORD: local(password) },
    hostKey,
    keep: appendOnly ? undefined : keep,
    method,
    paths: backup.paths,
    before: runsCommands ? before : undefined,
    after: runsCommands ? after : undefined,
    preset,
    dump,
    load,
    offlineLoad,
  }
}
