import type { Component } from '../component.ts'
import { isDefaultTag } from '../components/ethereum.ts'
import { isRecord, valueAt } from '../path.ts'
import { imageRepository } from '../references.ts'
import type { Stack } from '../stack.ts'

const images = [['image'], ['beacon', 'image']]
/** These settings are on by default on one machine. */
const ingressSwitches = ['healthChecks', 'graceful']
const keptSettings = [...images, ['history'], ['newHistoryUntil'], ['importedHistory']]

/** The settings that a description leaves to Windlass and that a running component keeps, each with its component first. */
export function unwrittenSettings(written: Readonly<Record<string, unknown>>, { components, target }: Stack) {
  const settingsOf = (component: Component) => {
    if (component.kind === 'job') return [['retries']]
    if (component.kind === 'ingress') return target === 'local' ? ingressSwitches.map((key) => [key]) : []
    return component.kind === 'validator' || (component.kind === 'chain' && component.beacon) ? keptSettings : []
  }
  return Object.entries(components)
    .flatMap(([name, component]) => settingsOf(component).map((path) => [name, ...path]))
    .filter((path) => valueAt(written, path) === undefined)
}

/** A job that has got this many retries by default keeps them until its next change. */
const formerRetries = 3

/** Time in which a new validator must have started once. */
const firstStartMs = 2 * 3_600_000

/**
 * A stack with the defaults that its clients got when they were first deployed. A later Windlass has later ones, but must
 * not upgrade a database or drop old blocks by itself.
 */
export function withRunningDefaults(
  { unwritten = [], ...stack }: Stack,
  running: Stack | undefined,
  nowMs: number,
): Stack {
  const components: Record<string, Component> = structuredClone(stack.components)
  for (const path of unwritten) {
    const [holderPath, key = ''] = [path.slice(0, -1), path.at(-1)]
    const [holder, before] = [valueAt(components, holderPath), valueAt(running?.components, holderPath)]
    if (!isRecord(holder)) continue
    const isSame = isRecord(before) && before['client'] === holder['client'] && before['kind'] === holder['kind']
    if (key === 'retries' && valueAt(before, [key]) !== formerRetries) continue
    if (ingressSwitches.includes(key)) holder[key] ??= true
    else if (key === 'image' && isSame && holder[key] !== undefined)
      holder[key] = keptImage(holder['client'], String(holder[key]), String(before[key]))
    else if (key !== 'image' && isSame && before[key] === undefined) delete holder[key]
    else if (key !== 'image' && isSame) holder[key] = before[key]
    else if (key === 'newHistoryUntil' && holder['keys'] !== undefined)
      holder[key] = new Date(nowMs + firstStartMs).toISOString()
  }
  return { ...stack, components }
}

/** `images` of the environment may have moved the default to a mirror, or pinned it to a digest. */
function keptImage(client: unknown, wanted: string, running: string): string {
  const tagOf = (image: string) => image.slice(imageRepository(image).length + 1).split('@', 1)[0] ?? ''
  const isDefault = [wanted, running].every((image) => isDefaultTag(client, tagOf(image)))
  if (!isDefault || wanted.includes('@') || tagOf(wanted) === tagOf(running)) return wanted
  return imageRepository(wanted) === imageRepository(running) ? running : `${imageRepository(wanted)}:${tagOf(running)}`
}
