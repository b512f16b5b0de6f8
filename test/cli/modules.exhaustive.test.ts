import { describeLoadedModules, describing, reaching } from '../support/harness/loaded-modules.ts'

describeLoadedModules([
  { words: ['schema'], packages: describing },
  { words: ['init'], packages: describing },
  { words: ['health'], packages: reaching },
  { words: ['logs'], packages: reaching },
  { words: ['history'], packages: reaching },
  { words: ['down', '--yes'], packages: reaching },
])
