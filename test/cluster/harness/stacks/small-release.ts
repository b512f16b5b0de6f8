import { outside } from '../clients/outside-client.ts'
import { CommandPlace } from '../command-place.ts'
import { standInImages, standInService, standInStore } from './stand-in-components.ts'

interface SmallReleaseOptions {
  readonly reached?: 'from outside'
  /** Replicas of the API. */
  readonly replicas?: number
}

/** A store with a volume, and an API of two replicas that needs it: a release that can be changed within seconds. */
export async function smallRelease({ reached, replicas = 2 }: SmallReleaseOptions = {}): Promise<CommandPlace> {
  const api = { ...standInService, phase: 'core', needs: ['store'], replicas }
  const components = { store: standInStore, api, ...(reached && { outside }) }
  return CommandPlace.make({ stack: { components }, images: await standInImages() })
}

/** A change that replaces every pod of the release. */
export function versionOf(version: string | number) {
  const env = { VERSION: String(version) }
  return { store: { env }, api: { env } }
}

/** The same, with a store that starts slowly, so that a deploy waits for it. */
export function slowVersionOf(version: string | number) {
  const { store, api } = versionOf(version)
  return { store: { env: { ...store.env, START_DELAY_MS: '15000' } }, api }
}
