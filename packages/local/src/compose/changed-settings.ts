import type { ComposeContainer } from '@windlass/interfaces/container-settings'
import { jsonIn } from '@windlass/interfaces/json-text'
import { z } from 'zod'
import { askRuntime, type ContainerRuntime } from '../processes/container-runtime.ts'
import type { HiddenValues } from '../state/hidden-values.ts'
import type { EngineContainer } from './engine-containers.ts'

/** Engines give these to every container. */
const engineVariable = /^(PATH|HOME|HOSTNAME|TERM|container|\w+_proxy|\w+_PROXY)$/

/**
 * In which settings a successor differs from the container of compose, in words and without values. Compose does not record
 * the variables of the shell that started it, so even the same files can give another container.
 */
export function changedSettings(options: {
  readonly runtime: ContainerRuntime
  readonly found: EngineContainer
  readonly successor: ComposeContainer
  readonly values: HiddenValues
}): readonly string[] {
  const { runtime, found, successor, values } = options
  const { Cmd, Env } = found.Config
  const answer = askRuntime(runtime, ['image', 'inspect', '--format', '{{json .Config.Env}}', found.Image])
  const ofImage = z.array(z.string()).safeParse(jsonIn(answer ?? '')).data ?? []
  const changed = Object.entries(successor.variables).flatMap(([name, value]) =>
    Env?.includes(`${name}=${values.reveal(value)}`) ? [] : name,
  )
  const lost = (Env ?? [])
    .filter((entry) => entry.includes('=') && !ofImage.includes(entry))
    .map((entry) => entry.slice(0, entry.indexOf('=')))
    .filter((name) => !Object.hasOwn(successor.variables, name) && !engineVariable.test(name))
  const command = successor.command.map((word) => values.reveal(word))
  // The labels of compose give a built image another ID.
  const hasImage = successor.build !== undefined || found.Image.endsWith(successor.imageId ?? '')
  // With `network_mode`, the files list none.
  const joined = successor.networks.length > 0 ? Object.keys(found.NetworkSettings?.Networks ?? {}) : []
  const left = joined.filter((name) => !successor.networks.some((network) => network.name === name))
  return [
    ...(hasImage ? [] : ['its image']),
    ...(command.length === 0 || JSON.stringify(Cmd) === JSON.stringify(command) ? [] : ['its command']),
    ...changed,
    ...lost,
    ...left.map((name) => `it leaves the network ${name}`),
  ]
}
