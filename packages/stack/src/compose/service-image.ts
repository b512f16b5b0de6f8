import { isAbsolute, resolve } from 'node:path'
import type { ComposeContainer, ImageBuild } from '@windlass/interfaces/container-settings'
import { looksSecret } from '@windlass/interfaces/secret-names'
import { type ComposeFields, type ComposeProject, entryOptions, optionsOf } from './compose-fields.ts'
import { hostsOf, limitsOf } from './run-options.ts'

/** Where the image of a service comes from. */
export function imageOf(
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
