import type { CommandProbe, Mount } from '@windlass/interfaces/container-settings'
import type { Component, ComponentOf } from '@windlass/stack/component'
import { buildContextOf, publicationOf, publishedPorts } from '@windlass/stack/container'
import { isBuiltinProgram, isProgramFile } from '@windlass/stack/program'
import type { Stack } from '@windlass/stack/stack'
import type { ProcessSet } from '@windlass/target/process-set'

type Program = ComponentOf<'service' | 'job' | 'database'>

export function isContainer({ run, build, image }: Program): boolean {
  return run === undefined && (build !== undefined || !(isBuiltinProgram(image) || isProgramFile(image)))
}

/** The components with the ports that they have on this machine, which are those that others call. */
export function withPublishedPorts(components: Stack['components']): Stack['components'] {
  const published = (component: Component): Component =>
    (component.kind === 'service' || component.kind === 'database') && component.publish && isContainer(component)
      ? { ...component, ports: publishedPorts(component.ports, component.publish) }
      : component
  return Object.fromEntries(Object.entries(components).map(([name, component]) => [name, published(component)]))
}

/** What a container has only where its description sets it. */
export function containerSettings(program: Program): Partial<NonNullable<ProcessSet['container']>> {
  const { build, mounts } = program
  const publish = program.kind === 'job' ? undefined : program.publish
  const opened = Object.keys(publish ?? {})
    .map((port) => [port, publicationOf(publish, port)] as const)
    .filter(([, { address, udp }]) => address !== undefined || udp)
    .map(([port, { address, udp }]) => [port, { address, udp }])
  const options = typeof build === 'object' ? build : undefined
  return {
    build: build && buildContextOf(build),
    buildFile: options?.dockerfile,
    buildOptions: options && [
      ...(options.target === undefined ? [] : [`--target=${options.target}`]),
      ...Object.entries(options.args ?? {}).map(([name, value]) => `--build-arg=${name}=${value}`),
    ],
    opened: opened.length > 0 ? Object.fromEntries(opened) : undefined,
    mounts: mounts && Object.entries(mounts).map(([target, mount]) => mountOf(target, mount)),
  }
}

function mountOf(
  target: string,
  { text = '', volume, directory, readOnly }: NonNullable<Program['mounts']>[string],
): Mount {
  const options = readOnly ? ['ro'] : []
  if (volume !== undefined) return { kind: 'volume', target, name: volume, options, creation: [] }
  if (directory !== undefined) return { kind: 'path', target, source: directory, options, isCreated: false }
  return { kind: 'text', target, text }
}

/** As on Kubernetes. A start takes as long as the gate waits. */
export function commandProbeOf(command: readonly string[]): CommandProbe {
  return { command: [...command], intervalMs: 5_000, timeoutMs: 3_000, retries: 3, startMs: 86_400_000 }
}
