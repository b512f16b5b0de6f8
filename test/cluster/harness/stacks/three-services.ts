import { CommandPlace, type PlaceOptions } from '../command-place.ts'
import { standInImages, standInService, standInStore } from './stand-in-components.ts'

/** A store with a volume, an API that needs it, and a page that needs the API, in three phases. */
const components = {
  store: standInStore,
  api: { ...standInService, phase: 'core', needs: ['store'], replicas: 2 },
  page: { ...standInService, phase: 'application', needs: ['api'] },
}

/** Nothing of them is deployed yet. */
export async function threeServices(settings: PlaceOptions['settings'] = {}): Promise<CommandPlace> {
  return CommandPlace.make({ stack: { components }, settings, images: await standInImages() })
}
