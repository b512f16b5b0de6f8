import { podsOf } from '../pods.ts'
import { type LapseWatch, watchLapses } from './watch-lapses.ts'

/** Polls how many pods of a namespace, or `of` one component, are ready: fewer than `least` is a lapse. */
export function watchReady(
  namespace: string,
  { least, of }: { readonly least: number; readonly of?: string },
): LapseWatch {
  return watchLapses(async () => {
    const pods = (await podsOf(namespace)).filter(({ component }) => of === undefined || component === of)
    if (pods.filter(({ ready }) => ready).length >= least) return undefined
    return `${least} needed: ${pods.map(({ name, ready, reason }) => `${name} ${ready ? 'ready' : reason}`).join(', ')}`
  })
}
