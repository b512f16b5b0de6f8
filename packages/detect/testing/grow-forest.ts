import { forestInSteps, type GrowOptions, type IsolationForest } from '../src/models/isolation-forest.ts'
import { allAtOnce } from '../src/read/waiting/in-turns.ts'

export function growForest(options: GrowOptions): IsolationForest {
  return allAtOnce(forestInSteps(options))
}
