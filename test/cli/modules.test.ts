import { describeLoadedModules, describing, reaching } from '../support/harness/loaded-modules.ts'

describeLoadedModules([
  {
    words: ['check', 'stack.yaml'],
    packages: describing,
    libraries: ['@scure/base', 'commander', 'croner', 'fastest-levenshtein', 'yaml', 'zod'],
  },
  { words: ['ci', 'github', 'stack.yaml'], packages: [...describing, 'render'] },
  { words: ['status'], packages: reaching },
  { words: ['plan', 'stack.yaml'], packages: [...reaching, 'render'] },
])
