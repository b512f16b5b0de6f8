import { missedVolumeNotes } from '../compose/compose-notes.ts'
import { homeAt } from '../files/home.ts'
import { removeImageTags } from '../images/image-tags.ts'
import { imageIdOf } from '../processes/container-images.ts'
import { removeUnit } from '../server/systemd-unit.ts'
import { readDesiredSets } from '../state/desired-set.ts'
import { editedMounts } from './edited-files.ts'

/** Lists the mounted files, images and volumes in which compose would run something else than the home at `root` does. */
export async function handBackDifferences(root: string): Promise<readonly string[]> {
  const home = homeAt(root)
  const differences = new Set(missedVolumeNotes(home))
  for (const replica of readDesiredSets(home).flatMap(({ replicas }) => replicas)) {
    const { runtime, compose } = replica.launch.container ?? {}
    if (runtime === undefined || compose === undefined) continue
    for (const path of await editedMounts(home, replica)) differences.add(`${path} differs from the release.`)
    if (compose.imageId !== undefined && imageIdOf(runtime, compose.image) !== compose.imageId)
      differences.add(
        `The tag ${compose.image} no longer names the image ${compose.imageId.slice(0, 12)} of the release.`,
      )
  }
  return [...differences]
}

/** Removes the systemd unit and the image tags of the home at `root`, unless it still runs something. */
export function vacateMachine(root: string): void {
  const home = homeAt(root)
  if (readDesiredSets(home).length > 0) return
  removeUnit(home)
  removeImageTags(home)
}
