import { CodedError } from '@windlass/errors/coded-error'
import type { ComposeContainer } from '@windlass/interfaces/container-settings'
import { hiddenValues } from '@windlass/interfaces/container-settings'
import { looksSecret, passwordOfAddress } from '@windlass/interfaces/secret-names'
import { ComposeFields, type ComposeProject, containerNameOf } from './compose-fields.ts'
import { runOptionsOf, sharedServicesOf } from './run-options.ts'
import { imageOf } from './service-image.ts'
import { mountsOf } from './service-mounts.ts'
import { networksOf, publishedOf } from './service-networks.ts'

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
