import { expect, test } from 'vitest'
import lockfile from '../../package-lock.json' with { type: 'json' }

test('npm ci does not compare its own Node.js with `engines` of packages, because they run on the installed one', () => {
  const { '': _, ...installed } = lockfile.packages as Readonly<Record<string, object>>
  const asking = Object.keys(installed).filter((place) => 'engines' in (installed[place] ?? {}))
  expect(asking, 'npm run lockfile removes them').toEqual([])
})
