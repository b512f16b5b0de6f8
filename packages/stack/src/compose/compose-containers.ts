import { isAbsolute, resolve } from 'node:path'
import { CodedError } from '@windlass/errors/coded-error'
import type { ComposeContainer } from '@windlass/interfaces/container-settings'
import {
  hiddenValues,
  type ImageBuild,
  type JoinedNetwork,
  type PublishedPort,
} from '@windlass/interfaces/container-settings'
import { looksSecret, passwordOfAddress } from '@windlass/interfaces/secret-names'
import { ComposeFields, type ComposeProject, containerNameOf, entryOptions, optionsOf } from './compose-fields.ts'
import { hostsOf, limitsOf, runOptionsOf, sharedServicesOf } from './run-options.ts'
import { mountsOf } from './service-mounts.ts'

export interface ComposeOutput {
  /** The output of `docker compose config --format json`, in which `$$` stands for `$`. */
  readonly json: string
  /** The compose files themselves. */
  readonly texts: readonly string[]
  readonly directory: string
  readonly variable: ComposeProject['variable']
}

/** As compose waits by default. */
const defaultGraceMs = 10_000

/**
 * The containers of a compose project. Variables, arguments and labels that do not stand in its files word for word, or that
 * look secret, are replaced by what `keepApart` returns. Throws `STACK_COMPOSE_UNSUPPORTED` with every setting that cannot be kept.
 */
export function composeContainers(output: ComposeOutput, keepApart: (value: string) => string): ComposeContainer[] {
  const unescaped = (text: string) => text.replaceAll('$$', () => '$')
  const written = unescaped(output.texts.join('\n'))
  const fields = new ComposeFields(JSON.parse(unescaped(output.json)), '')
  const project = {
    name: fields.text('name') ?? '',
    directory: output.directory,
    fields,
    hide: hidingOf(written, output.variable, keepApart),
    variable: output.variable,
  }
  const services = fields.part('services')
  const containers = services.keys.flatMap((name) => containersOf(name, services.part(name), project))
  fields.ignore('version')
  for (const section of ['networks', 'volumes', 'secrets', 'configs'].map((key) => fields.part(key)))
    section.ignore(...section.keys)
  const refusals = fields.refusals()
  if (containers.length === 0) refusals.push('services: none is enabled; name a profile')
  if (refusals.length === 0) return containers
  const message = `Windlass cannot run the compose project ${project.name} as it is:\n  ${refusals.join('\n  ')}`
  throw new CodedError('STACK_COMPOSE_UNSUPPORTED', message, {
    hint: 'Nothing was changed. Remove these settings, or reset them with `!reset` in one more compose file.',
    details: { refusals },
  })
}

/** Maps each service to those of its dependencies that only have to be started. */
export type StartedNeeds = ReadonlyMap<string, readonly string[]>

/** Reads the dependencies with `condition: service_started` from the output of `docker compose config`. */
export function startedNeedsIn(json: string): StartedNeeds {
  const services = new ComposeFields(JSON.parse(json), '').part('services')
  const startedBy = (service: ComposeFields) => {
    const awaited = service.part('depends_on')
    // A container cannot be created before the one whose network or volumes it shares.
    const shared = sharedServicesOf(service)
    return awaited.keys.filter(
      (one) => awaited.part(one).text('condition') === 'service_started' && !shared.includes(one),
    )
  }
  return new Map(services.keys.map((name) => [name, startedBy(services.part(name))]))
}

function containersOf(name: string, service: ComposeFields, project: ComposeProject): ComposeContainer[] {
  const { hide } = project
  const { mounts, options } = mountsOf(service, project)
  const variables = service.entries('environment').map(([key, value]) => [key, hide(value, looksSecret(key))])
  const container = {
    project: project.name,
    directory: project.directory,
    service: name,
    ...imageOf(name, service, project),
    entrypoint: service.value('entrypoint') === undefined ? undefined : wordsOf(service.texts('entrypoint'), project),
    command: wordsOf(service.texts('command'), project),
    variables: Object.fromEntries(variables),
    options: [...runOptionsOf(service, project), ...options],
    networks: networksOf(name, service, project),
    published: publishedOf(service),
    mounts,
    health: healthOf(service, project),
    ...restartOf(service),
    stopGraceMs: Math.ceil(service.milliseconds('stop_grace_period') ?? defaultGraceMs),
    ...relationsOf(name, service, project),
  }
  // Compose has merged the files into the variables and labels. `develop` is for `compose watch`.
  service.ignore('profiles', 'env_file', 'label_file', 'attach', 'develop', 'links', 'container_name')
  return Array.from({ length: countOf(service, container.published) }, (_, index) => ({
    ...container,
    number: index + 1,
    name: containerNameOf(project, name, index + 1),
  }))
}

function wordsOf(words: readonly string[], { hide }: ComposeProject): string[] {
  return words.map((word) => hide(word))
}

function countOf(service: ComposeFields, published: ComposeContainer['published']): number {
  const deploy = service.part('deploy')
  const replicas = deploy.value('replicas')
  const count = Number(service.value('scale') ?? replicas ?? 1)
  if (deploy.text('mode') === 'global') deploy.refuse('mode', 'needs a swarm')
  // Compose writes an empty one by itself.
  deploy.part('placement')
  if (count > 1 && published.some(({ port }) => /^\d+$/.test(port ?? '')))
    service.refuse('ports', `${count} containers cannot publish the same port`)
  return count
}

function healthOf(service: ComposeFields, project: ComposeProject): ComposeContainer['health'] {
  if (service.value('healthcheck') === undefined) return undefined
  const check = service.part('healthcheck')
  const [form, ...words] = check.texts('test')
  const retries = check.value('retries')
  const probe = {
    command:
      form === undefined ? undefined : [...(form === 'CMD' ? [] : ['/bin/sh', '-c']), ...wordsOf(words, project)],
    intervalMs: check.milliseconds('interval'),
    timeoutMs: check.milliseconds('timeout'),
    retries: retries === undefined ? undefined : Number(retries),
    startMs: check.milliseconds('start_period'),
  }
  // A container that starts is asked every second.
  check.ignore('start_interval')
  return check.value('disable') || form === 'NONE' ? false : probe
}

function restartOf(service: ComposeFields): Pick<ComposeContainer, 'restart' | 'retries'> {
  const policy = service.part('deploy').part('restart_policy')
  const [condition, attempts] = [policy.text('condition'), policy.text('max_attempts')]
  const written = service.text('restart')
  // Compose has no use for them either.
  policy.ignore('delay', 'window')
  const [name = 'no', count = attempts] = (condition ?? written)?.split(':') ?? []
  if (name === 'on-failure') return { restart: name, retries: Number(count) || undefined }
  return { restart: ['no', 'none'].includes(name) ? 'no' : 'always' }
}

function relationsOf(
  name: string,
  service: ComposeFields,
  project: ComposeProject,
): Pick<ComposeContainer, 'kind' | 'needs' | 'follows'> {
  const services = project.fields.part('services')
  const awaited = service.part('depends_on')
  const present = awaited.keys.filter((other) => services.keys.includes(other))
  for (const other of awaited.keys) awaited.part(other).ignore('condition', 'required', 'restart')
  const isAwaitedBy = (other: string) =>
    services.part(other).part('depends_on').part(name).text('condition') === 'service_completed_successfully'
  const shared = sharedServicesOf(service)
  const restarting = present.filter((other) => awaited.part(other).value('restart') === true)
  return {
    kind: services.keys.some(isAwaitedBy) ? 'job' : 'service',
    needs: [...new Set([...present, ...shared])],
    follows: [...new Set([...restarting, ...shared])],
  }
}

/** Shorter values are not masked in a program's output, since they would match ordinary words. */
const shortestMasked = 6

/**
 * Decides which texts of a project are kept apart: those that are not `written` in its files, or that look secret. The value of a
 * variable inside a longer text is kept apart by itself, so that it is masked when a program prints only that value.
 */
function hidingOf(
  written: string,
  variable: ComposeProject['variable'],
  keepApart: (value: string) => string,
): ComposeProject['hide'] {
  const names = new Set([...written.matchAll(/\$\{?(\w+)/g)].map(([, name = '']) => name))
  const inserted = [...names]
    .flatMap((name) => variable(name) ?? [])
    .filter((value) => value.length >= shortestMasked && !written.includes(value))
    .toSorted((one, other) => other.length - one.length)
  const hideParts = (text: string, hasPassword: boolean): string => {
    const value = inserted.find((one) => text.includes(one))
    if (value === undefined) return text === '' || (written.includes(text) && !hasPassword) ? text : keepApart(text)
    const others = text.split(value).map((part) => hideParts(part, hasPassword))
    return others.join(keepApart(value))
  }
  return (text, isSecret = false) => {
    if (text !== '' && (isSecret || text.search(hiddenValues) >= 0)) return keepApart(text)
    return hideParts(text, text.search(passwordOfAddress) >= 0)
  }
}

/** The networks of a service, that of the highest priority first, each with the names that it has there. */
function networksOf(name: string, service: ComposeFields, project: ComposeProject): JoinedNetwork[] {
  const joined = service.part('networks')
  const priorityOf = (key: string) => Number(joined.part(key).value('priority') ?? 0)
  const keys = joined.keys.toSorted((a, b) => priorityOf(b) - priorityOf(a))
  return keys.map((key) => {
    const endpoint = joined.part(key)
    const defined = project.fields.part('networks').part(key)
    const creation = creationOf(key, defined, project)
    endpoint.ignore('priority')
    return {
      name: defined.text('name') ?? `${project.name}_${key}`,
      aliases: [...new Set([name, ...endpoint.texts('aliases'), ...linkedNames(name, project)])],
      address: endpoint.text('ipv4_address'),
      address6: endpoint.text('ipv6_address'),
      creation: defined.value('external') ? undefined : creation,
    }
  })
}

/** The other names that services give to this one under `links`. */
function linkedNames(name: string, { fields }: ComposeProject): string[] {
  const services = fields.part('services')
  const links = services.keys.flatMap((other) => services.part(other).texts('links'))
  return links.flatMap((link) => (link.startsWith(`${name}:`) ? [link.slice(name.length + 1)] : []))
}

function creationOf(key: string, network: ComposeFields, project: ComposeProject): string[] {
  const addresses = network.part('ipam')
  const driver = addresses.text('driver')
  return [
    ...optionsOf('driver', [network.text('driver')]),
    ...entryOptions('opt', network.entries('driver_opts')),
    ...optionsOf('internal', [network.text('internal')]),
    ...optionsOf('attachable', [network.text('attachable')]),
    ...optionsOf('ipv4', [network.text('enable_ipv4')]),
    ...optionsOf('ipv6', [network.text('enable_ipv6')]),
    ...optionsOf('ipam-driver', [driver === 'default' ? undefined : driver]),
    ...entryOptions('ipam-opt', addresses.entries('options')),
    ...addresses
      .parts('config')
      .flatMap((pool) => [
        ...optionsOf('subnet', [pool.text('subnet')]),
        ...optionsOf('gateway', [pool.text('gateway')]),
        ...optionsOf('ip-range', [pool.text('ip_range')]),
        ...entryOptions('aux-address', pool.entries('aux_addresses')),
      ]),
    ...entryOptions('label', [
      ...network.entries('labels'),
      ['com.docker.compose.project', project.name],
      ['com.docker.compose.network', key],
    ]),
  ]
}

function publishedOf(service: ComposeFields): PublishedPort[] {
  return service.parts('ports').map((port) => {
    port.ignore('mode', 'name', 'app_protocol')
    return {
      address: port.text('host_ip'),
      port: port.text('published')?.replace(/^0$/, '') || undefined,
      inside: Number(port.value('target')),
      protocol: port.text('protocol') ?? 'tcp',
    }
  })
}

/** Where the image of a service comes from. */
function imageOf(
  name: string,
  service: ComposeFields,
  project: ComposeProject,
): Pick<ComposeContainer, 'image' | 'build' | 'pull'> {
  const policy = service.text('pull_policy') ?? 'missing'
  if (!['missing', 'if_not_present', 'build', 'always', 'never'].includes(policy))
    service.refuse('pull_policy', `${policy} is not supported`)
  return {
    image: service.text('image') ?? `${project.name}-${name.toLowerCase()}`,
    build: service.value('build') === undefined ? undefined : buildOf(service, project),
    pull: policy === 'always' || policy === 'never' ? policy : 'missing',
  }
}

function buildOf(service: ComposeFields, project: ComposeProject): ImageBuild {
  const build = service.part('build')
  const written = build.text('context') ?? project.directory
  // The address of a repository may contain a token.
  const context = isAbsolute(written) ? written : project.hide(written)
  const [file, text] = [build.text('dockerfile'), build.text('dockerfile_inline')]
  const platforms = service.value('platform') === undefined ? build.texts('platforms') : service.texts('platform')
  const contexts = build.entries('additional_contexts')
  if (platforms.length > 1) build.refuse('platforms', 'more than one is not supported: set `platform` of the service')
  if (contexts.some(([, source]) => source.startsWith('service:')))
    build.refuse('additional_contexts', 'another service is not supported')
  // They decide how fast an image is built, or where it is pushed.
  build.ignore('cache_to', 'tags', 'platforms', 'provenance', 'sbom')
  const hidden = (key: string) =>
    build.entries(key).map(([name, value]) => [name, project.hide(value, looksSecret(name))] as const)
  return {
    context,
    file: file && isAbsolute(written) ? resolve(written, file) : file,
    text: text && project.hide(text),
    options: [
      ...entryOptions('build-arg', hidden('args')),
      ...entryOptions('label', hidden('labels')),
      ...entryOptions('build-context', contexts),
      ...optionsOf('platform', platforms),
      ...optionsOf('target', [build.text('target')]),
      ...optionsOf('network', [build.text('network')]),
      ...optionsOf('shm-size', [build.text('shm_size')]),
      ...optionsOf('no-cache', [build.text('no_cache')]),
      ...optionsOf('pull', [build.text('pull')]),
      ...optionsOf('cache-from', build.texts('cache_from')),
      ...optionsOf('ssh', build.texts('ssh')),
      ...optionsOf('add-host', hostsOf(build)),
      ...optionsOf('ulimit', limitsOf(build)),
      ...optionsOf('secret', secretsOf(build, project)),
    ],
  }
}

function secretsOf(build: ComposeFields, project: ComposeProject): string[] {
  return build.parts('secrets').map((use) => {
    const name = use.text('source') ?? ''
    const defined = project.fields.part('secrets').part(name)
    const [file, variable] = [defined.text('file'), defined.text('environment')]
    defined.ignore('name', 'content')
    return `id=${use.text('target') ?? name},${file === undefined ? `env=${variable}` : `src=${file}`}`
  })
}
