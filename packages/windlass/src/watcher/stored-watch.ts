import { join } from 'node:path'
import { type FigureRows, figureRowsSchema, type WatchState, watchStateSchema } from '@windlass/rollout/watch-state'
import { SlotFile } from './slot-file.ts'

/** A watcher keeps this in its data directory. */
export interface StoredWatch {
  readonly state: WatchState
  readonly figures: FigureRows
  saveState(): Promise<void>
  saveFigures(): Promise<void>
}

/** Reads the state and the figures. What is damaged begins again empty: a watcher must start in any case. */
export async function readStoredWatch(directory: string, nowMs: number): Promise<StoredWatch> {
  const stateFile = new SlotFile(join(directory, 'state'), 2 ** 19)
  const figuresFile = new SlotFile(join(directory, 'figures'), 2 ** 21)
  const stored = watchStateSchema.safeParse(await stateFile.read()).data
  const state = stored ?? watchStateSchema.parse({ sinceMs: nowMs, ownAlertsSinceMs: 0 })
  const figures = figureRowsSchema.safeParse(await figuresFile.read()).data ?? []
  return { state, figures, saveState: () => stateFile.write(state), saveFigures: () => figuresFile.write(figures) }
}
