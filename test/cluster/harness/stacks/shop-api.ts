import { shopProgram } from '../../../support/fixtures/shop-site.ts'
import type { CommandPlace } from '../command-place.ts'
import { versionedApi } from './versioned-api.ts'

export const api = { ...versionedApi, replicas: 1, args: ['node', '--eval', shopProgram], healthPath: '/ready' }

/** For a release whose failure lasts, so that waiting longer would show nothing new. */
export const impatient = { environment: { WINDLASS_MAX_PATIENCE_SECONDS: '10' } }

/** Deploys with a short observation period, and returns the verdict. */
export async function deploy(place: CommandPlace, surroundings = {}) {
  const { stdout } = await place.start(['deploy', '--json', '--observe', '5'], surroundings).ended
  return JSON.parse(stdout).verdict
}
