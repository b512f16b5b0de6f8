import { resolve } from 'node:path'
import { looksSecret } from '@windlass/interfaces/secret-names'
import { type ComposeFields, type ComposeProject, containerNameOf, entryOptions, optionsOf } from './compose-fields.ts'

/** Keys of a service whose values are those of an option of `run`. */
const plainOptions: Readonly<Record<string, string>> = {
  cap_add: 'cap-add',
  cap_drop: 'cap-drop',
  cgroup: 'cgroupns',
  cgroup_parent: 'cgroup-parent',
  cpu_period: 'cpu-period',
  cpu_quota: 'cpu-quota',
  cpu_rt_period: 'cpu-rt-period',
  cpu_rt_runtime: 'cpu-rt-runtime',
  cpu_shares: 'cpu-shares',
  cpus: 'cpus',
  cpuset: 'cpuset-cpus',
  device_cgroup_rules: 'device-cgroup-rule',
  dns: 'dns',
  dns_opt: 'dns-option',
  dns_search: 'dns-search',
  domainname: 'domainname',
  expose: 'expose',
  external_links: 'link',
  group_add: 'group-add',
  hostname: 'hostname',
  init: 'init',
  mac_address: 'mac-address',
  mem_limit: 'memory',
  mem_reservation: 'memory-reservation',
  mem_swappiness: 'memory-swappiness',
  memswap_limit: 'memory-swap',
  oom_kill_disable: 'oom-kill-disable',
  oom_score_adj: 'oom-score-adj',
  pids_limit: 'pids-limit',
  platform: 'platform',
  privileged: 'privileged',
  read_only: 'read-only',
  runtime: 'runtime',
  shm_size: 'shm-size',
  stdin_open: 'interactive',
  stop_signal: 'stop-signal',
  tmpfs: 'tmpfs',
  tty: 'tty',
  user: 'user',
  userns_mode: 'userns',
  uts: 'uts',
  working_dir: 'workdir',
}

/** Keys that may name another service as `service:NAME`. */
const sharedNamespaces = { network_mode: 'network', pid: 'pid', ipc: 'ipc' } as const

/** The settings of a service that are plain options of `run`. */
export function runOptionsOf(service: ComposeFields, project: ComposeProject): string[] {
  const hidden = (entries: readonly [string, string][]) =>
    entries.map(([key, value]) => [key, project.hide(value, looksSecret(key))] as const)
  const logging = service.part('logging')
  const inProject = (option: string) =>
    option.replace(/(?<=^seccomp[=:])(?!unconfined$|builtin$).*/, (path) => resolve(project.directory, path))
  const ofService = (text: string) =>
    text.replace(/^service:(.*)/, (_, other: string) => `container:${containerNameOf(project, other)}`)
  return [
    ...Object.entries(plainOptions).flatMap(([key, option]) => optionsOf(option, service.texts(key))),
    ...Object.entries(sharedNamespaces).flatMap(([key, option]) =>
      optionsOf(option, service.texts(key).map(ofService)),
    ),
    ...entryOptions('label', hidden(service.entries('labels'))),
    ...entryOptions('annotation', hidden(service.entries('annotations'))),
    ...entryOptions('sysctl', service.entries('sysctls')),
    ...entryOptions('storage-opt', service.entries('storage_opt')),
    ...optionsOf('log-driver', [logging.text('driver')]),
    ...entryOptions('log-opt', hidden(logging.entries('options'))),
    ...optionsOf('security-opt', service.texts('security_opt').map(inProject)),
    ...optionsOf('add-host', hostsOf(service)),
    ...optionsOf('device', devicesOf(service)),
    ...optionsOf('ulimit', limitsOf(service)),
    ...optionsOf('volumes-from', volumeSourcesOf(service, project)),
    ...resourceOptions(service),
  ]
}

/** The services whose namespaces or volumes a service uses. */
export function sharedServicesOf(service: ComposeFields): string[] {
  const shared = Object.keys(sharedNamespaces).flatMap(
    (key) => /^service:(.*)/.exec(service.text(key) ?? '')?.[1] ?? [],
  )
  const sources = service.texts('volumes_from').filter((source) => !source.startsWith('container:'))
  return [...shared, ...sources.map((source) => source.replace(/:r[ow]$/, ''))]
}

/** `name:address` for each of `extra_hosts`; versions of compose differ in how they write them. */
export function hostsOf(fields: ComposeFields): string[] {
  if (!Array.isArray(fields.value('extra_hosts'))) return fields.entries('extra_hosts').map((entry) => entry.join(':'))
  return fields.texts('extra_hosts').map((host) => host.replace('=', ':'))
}

function devicesOf(service: ComposeFields): string[] {
  if (typeof Object(service.value('devices'))[0] === 'string') return service.texts('devices')
  return service.parts('devices').map((device) => {
    const [source, target, permissions] = ['source', 'target', 'permissions'].map((key) => device.text(key))
    return source?.startsWith('/') ? [source, target ?? source, permissions ?? 'rwm'].join(':') : String(source)
  })
}

export function limitsOf(fields: ComposeFields): string[] {
  const limits = fields.part('ulimits')
  return limits.keys.map((name) => {
    if (typeof limits.value(name) !== 'object') return `${name}=${limits.text(name)}`
    const limit = limits.part(name)
    return `${name}=${limit.text('soft') ?? 0}:${limit.text('hard') ?? 0}`
  })
}

function volumeSourcesOf(service: ComposeFields, project: ComposeProject): string[] {
  return service.texts('volumes_from').map((source) => {
    if (source.startsWith('container:')) return source.slice('container:'.length)
    return source.replace(/^[^:]+/, (other) => containerNameOf(project, other))
  })
}

/** The part of `deploy` that compose uses without a swarm, and `gpus`. */
function resourceOptions(service: ComposeFields): string[] {
  const resources = service.part('deploy').part('resources')
  const [limits, reservations] = [resources.part('limits'), resources.part('reservations')]
  reservations.ignore('cpus')
  const devices = [...reservations.parts('devices'), ...service.parts('gpus')]
  return [
    ...optionsOf('cpus', [limits.text('cpus')]),
    ...optionsOf('memory', [limits.text('memory')]),
    ...optionsOf('pids-limit', [limits.text('pids')]),
    ...optionsOf('memory-reservation', [reservations.text('memory')]),
    ...optionsOf('gpus', devices.map(gpuRequestOf)),
  ]
}

/** The engine reads a request as one line of CSV. */
function gpuRequestOf(device: ComposeFields): string {
  const ids = device.texts('device_ids')
  const count = device.text('count') ?? '-1'
  const capabilities = device.texts('capabilities').filter((capability) => capability !== 'gpu')
  const settings = [
    ids.length > 0 ? `device=${ids.join(',')}` : `count=${count === '-1' ? 'all' : count}`,
    ...device.texts('driver').map((driver) => `driver=${driver}`),
    ...(capabilities.length > 0 ? [`capabilities=${capabilities.join(',')}`] : []),
  ]
  return settings.map((setting) => `"${setting}"`).join(',')
}
