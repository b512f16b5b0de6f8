import { posix } from 'node:path'
import type { Mount } from '@windlass/interfaces/container-settings'
import { type ComposeFields, type ComposeProject, entryOptions, optionsOf } from './compose-fields.ts'

/** The volumes, secrets and configs of a service. Mounts in memory are options of `run`. */
export function mountsOf(service: ComposeFields, project: ComposeProject): { mounts: Mount[]; options: string[] } {
  const volumes = service.parts('volumes')
  const isInMemory = (volume: ComposeFields) => volume.text('type') === 'tmpfs'
  return {
    mounts: [
      ...volumes.filter((volume) => !isInMemory(volume)).flatMap((volume) => volumeOf(volume, project) ?? []),
      ...service.parts('secrets').flatMap((use) => fileOf('secrets', use, project) ?? []),
      ...service.parts('configs').flatMap((use) => fileOf('configs', use, project) ?? []),
    ],
    options: optionsOf('tmpfs', volumes.filter(isInMemory).map(memoryMountOf)),
  }
}

function volumeOf(volume: ComposeFields, project: ComposeProject): Mount | undefined {
  const [type, source] = [volume.text('type'), volume.text('source')]
  const target = posix.resolve('/', volume.text('target') ?? '')
  const access = volume.value('read_only') ? ['ro'] : []
  volume.ignore('consistency')
  if (`${source}${target}`.includes(':')) volume.refuse('source', 'a path with a colon cannot be mounted')
  if (type === 'bind' && source !== undefined) {
    const bind = volume.part('bind')
    const options = [...access, ...bind.texts('selinux'), ...bind.texts('propagation')]
    // Compose writes an empty `bind` for the short form, which creates the directory.
    const isCreated = bind.value('create_host_path') !== false && volume.value('bind') !== undefined
    return { kind: 'path', target, source, options, isCreated }
  }
  if (type !== 'volume') {
    volume.refuse('type', `${type} is not supported`)
    return undefined
  }
  const options = [...access, ...(volume.part('volume').value('nocopy') ? ['nocopy'] : [])]
  if (source === undefined) return { kind: 'volume', target, options, creation: [] }
  const defined = project.fields.part('volumes').part(source)
  const creation = [
    ...optionsOf('driver', [defined.text('driver')]),
    ...entryOptions(
      'opt',
      defined.entries('driver_opts').map(([key, value]) => [key, project.hide(value)]),
    ),
    ...entryOptions('label', defined.entries('labels')),
    ...entryOptions('label', [
      ['com.docker.compose.project', project.name],
      ['com.docker.compose.volume', source],
    ]),
  ]
  const name = defined.text('name') ?? `${project.name}_${source}`
  return { kind: 'volume', target, name, options, creation: defined.value('external') ? undefined : creation }
}

function memoryMountOf(volume: ComposeFields): string {
  const settings = volume.part('tmpfs')
  const options = [
    ...(volume.value('read_only') ? ['ro'] : []),
    ...settings.texts('size').map((size) => `size=${size}`),
    ...settings.texts('mode').map((mode) => `mode=${Number(mode).toString(8)}`),
  ]
  return [volume.text('target'), ...(options.length > 0 ? [options.join(',')] : [])].join(':')
}

function fileOf(section: 'secrets' | 'configs', use: ComposeFields, project: ComposeProject): Mount | undefined {
  const name = use.text('source') ?? ''
  const defined = project.fields.part(section).part(name)
  const isSecret = section === 'secrets'
  const target = posix.resolve(isSecret ? '/run/secrets' : '/', use.text('target') ?? name)
  const [source, variable, content] = ['file', 'environment', 'content'].map((key) => defined.text(key))
  defined.ignore('name', 'labels')
  if (defined.value('external')) {
    defined.refuse('external', 'needs a swarm')
    return undefined
  }
  if (source !== undefined) {
    // A mounted file keeps its owner and mode, also under compose.
    use.ignore('uid', 'gid', 'mode')
    return { kind: 'path', target, source, options: ['ro'], isCreated: false, isSecret }
  }
  const text = variable === undefined ? content : (project.variable(variable) ?? content)
  if (text === undefined) defined.refuse('environment', `the variable ${variable} is not set`)
  const written = use.value('mode')
  const mode = typeof written === 'string' ? Number.parseInt(written, 8) : (written as number | undefined)
  return { kind: 'text', target, text: project.hide(text ?? '', isSecret || variable !== undefined), mode }
}
