import { CodedError } from '@windlass/errors/coded-error'
import { nameFrom } from '../components/name.ts'
import { unwrittenSettings } from '../derived/running-defaults.ts'
import { nameIn } from '../former-name.ts'
import { resolveComponents } from '../load/resolve.ts'
import { formatPath } from '../path.ts'
import { invalidStack, unknownComponent } from '../problem.ts'
import { adoptedImageHint, imageRepository, imagesOf, referencesOf } from '../references.ts'
import type { Stack } from '../stack.ts'

/** Replaces the components of a stack and checks the result like a file. Throws `STACK_INVALID` if it is invalid. */
export function withComponents(options: {
  readonly stack: Stack
  readonly components: Readonly<Record<string, unknown>>
  /** Another stack, whose images are checked too. */
  readonly beside?: Stack
  /** The components that come from a file. */
  readonly taken?: readonly string[]
  /** Replacements of images; those of the environment are already applied. */
  readonly images?: Readonly<Record<string, string>>
  /** Base directory of relative paths. */
  readonly directory?: string | undefined
  /** Whether a file exists, such as a new program. By default, all files are assumed to exist. */
  readonly exists?: ((path: string) => boolean) | undefined
}): Stack {
  const { stack, beside = stack, images = {}, directory = '.', exists = () => true } = options
  const present = new Set([...imagesIn(stack), ...imagesIn(beside)])
  const known = new Set(Object.keys({ ...beside.components, ...options.components }))
  const { components, findings } = resolveComponents({
    ...stack,
    stack: stack.name,
    images,
    // Images and programs that the release already runs were checked when it was deployed.
    mayLackDigest: (image) => present.has(image),
    exists: (path) => present.has(path) || exists(path),
    components: options.components,
    isToDeploy: (name) => options.taken?.includes(name) === true,
    omitted: [stack, beside].flatMap(omittedFrom).filter((name) => !known.has(name)),
    directory,
  })
  const errors = findings.filter(({ severity }) => severity !== 'warning')
  // A stored client that lacks a setting has just got the present default, which it must not keep.
  const unwritten = [...(stack.unwritten ?? []), ...unwrittenSettings(options.components, { ...stack, components })]
  if (errors.length === 0)
    return unwritten.length === 0 ? { ...stack, components } : { ...stack, components, unwritten }
  const file = `release of ${stack.name}`
  throw invalidStack(
    errors.map(({ path, at: _, ...finding }) => ({ severity: 'error', file, path: formatPath(path), ...finding })),
  )
}

/**
 * Updates only the named components of the running stack to their wanted state: added, changed, or removed if they are
 * no longer wanted. If nothing runs, the result has only these components.
 *
 * Throws `STACK_COMPONENT_UNKNOWN` for a name that is in neither stack, and `STACK_INVALID` if the resulting stack is
 * invalid.
 */
export function takeComponents(running: Stack | undefined, wanted: Stack, names: readonly string[]): Stack {
  const components = { ...running?.components }
  for (const name of names) {
    const component = wanted.components[name]
    const runningName = component && nameIn({ components }, wanted, name)
    if (runningName !== undefined && runningName !== name) delete components[runningName]
    if (component !== undefined) components[name] = component
    else if (running?.components[name] !== undefined) delete components[name]
    else throw partOfProject(name, running ?? wanted) ?? unknownComponent(name, Object.keys(wanted.components))
  }
  const pods = Object.keys(components).flatMap((name) => {
    const pod = (names.includes(name) ? wanted : running)?.localPods?.[name]
    return pod ? [[name, pod] as const] : []
  })
  const localPods = pods.length > 0 ? Object.fromEntries(pods) : undefined
  const stack = { ...(running ?? wanted), localPods }
  const taken = wanted.unwritten ? { ...stack, unwritten: wanted.unwritten } : stack
  return withComponents({ stack: taken, components, beside: wanted, taken: names })
}

/** Throws `STACK_COMPONENT_UNKNOWN` for a name that is not among the `known` ones. */
export function refuseUnknownComponents(names: readonly string[], running: Stack, known: readonly string[]): void {
  for (const name of names.filter((one) => !known.includes(one)))
    throw partOfProject(name, running) ?? unknownComponent(name, Object.keys(running.components))
}

/**
 * Replaces the images of a stack by `references` to the same repositories.
 *
 * Throws `STACK_IMAGE_UNUSED` for a reference whose repository no component uses, so that a typo does not deploy the
 * previous image again, and `STACK_INVALID` if the environment does not allow one of them.
 */
export function pinImages(options: {
  readonly stack: Stack
  readonly references: readonly string[]
  /** Base directory of program files; `exists` checks them. */
  readonly directory?: string
  readonly exists?: (path: string) => boolean
}): Stack {
  const { stack, references, directory, exists } = options
  if (references.length === 0) return stack
  const named = [...imagesIn(stack)]
  const images = references.flatMap((reference) => {
    const repository = imageRepository(reference)
    const replaced = named.filter((image) => imageRepository(image) === repository)
    if (replaced.length === 0) throw unusedImage(repository, stack)
    return replaced.map((image) => [image, reference] as const)
  })
  return withComponents({ stack, components: stack.components, images: Object.fromEntries(images), directory, exists })
}

/** Returns the error for a name that belongs to a service or a chain of a compose project. Only a release lists its services. */
function partOfProject(name: string, { components }: Stack): CodedError | undefined {
  for (const [project, component] of Object.entries(components)) {
    if (component.kind !== 'compose') continue
    const parts = [...(component.containers ?? []).map(({ service }) => service), ...Object.keys(component.chains)]
    if (!parts.some((part) => part === name || nameFrom(part) === name)) continue
    const message = `\`${name}\` is part of a compose project, which is deployed as a whole.`
    return new CodedError('STACK_COMPONENT_UNKNOWN', message, {
      hint: `Use \`--component ${project}\`, or omit the flag. \`windlass plan\` shows which services have changed and would be replaced.`,
      details: { name, names: Object.keys(components) },
    })
  }
  return undefined
}

/** Lists the disabled components that the jobs and the watcher of a valid stack still name. */
function omittedFrom({ components }: Stack): readonly string[] {
  const references = Object.entries(components).flatMap(([name, component]) => referencesOf(name, component))
  return references.map(({ name }) => name).filter((name) => !Object.hasOwn(components, name))
}

function imagesIn({ components }: Stack): ReadonlySet<string> {
  const images = Object.values(components).flatMap(imagesOf)
  return new Set(images.map(({ image }) => image))
}

function unusedImage(repository: string, { environment, components }: Stack): CodedError {
  const hasObjects = Object.values(components).some(({ kind }) => kind === 'chart' || kind === 'manifests')
  return new CodedError(
    'STACK_IMAGE_UNUSED',
    `No component in environment ${environment} has ${repository} as its \`image\`.`,
    {
      hint: hasObjects
        ? adoptedImageHint
        : 'Use an image from a repository in the stack file, or `windlass set image` for a different one.',
      details: { repository, environment },
    },
  )
}
