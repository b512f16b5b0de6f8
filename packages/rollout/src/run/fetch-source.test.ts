import { expect, test } from 'vitest'
import { misplacedArchive } from './fetch-source.ts'

const databases = ['application.db', 'state.db']
const below = (parent: string, paths = databases) => [parent, ...paths.map((path) => `${parent}/${path}`)]
const node = [...below('data'), 'wasm']

test.each([
  ['--into data', databases],
  ['--into data', [...databases, 'wasm']],
  ['--strip-components 1', below('.gaia', below('data'))],
])('an archive at another depth is refused, with the advice %s', (flag, source) => {
  expect(misplacedArchive(source, node, {})?.hint).toContain(flag)
})

test.each([
  ['has more directories', node],
  ['is empty', []],
  ['has only a renamed copy', below('data.old')],
  ['also has a copy', [...node, ...below('backup', below('data'))]],
])('an archive fits a node that %s', (_, directories) => {
  expect(misplacedArchive(below('data'), directories, {})).toBeUndefined()
})
