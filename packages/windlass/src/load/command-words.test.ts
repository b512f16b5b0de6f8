import { expect, test } from 'vitest'
import { commandWords } from './command-words.ts'

test.each([
  ['/project/.windlass', 'windlass scale node 4 --file stack.yaml --env test'],
  ['/a place/home', "windlass --home '/a place/home' scale node 4 --file stack.yaml --env test"],
])('a command to copy selects the same release: %s', (home, expected) => {
  const context = { home, directory: '/project', environment: {} }
  const words = commandWords({ file: 'stack.yaml', env: 'test' }, undefined, context)
  expect(words.windlass('scale node 4')).toBe(expected)
})

test.each([
  ['plan', 'windlass plan'],
  ['rollback --emergency', 'windlass rollback --emergency'],
])('without a known file, commands find the stack file themselves: %s', (command, expected) => {
  const words = commandWords({}, undefined, { home: '/project/.windlass', directory: '/project', environment: {} })
  expect(words.windlass(command)).toBe(expected)
})
