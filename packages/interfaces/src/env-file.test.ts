import { expect, test } from 'vitest'
import { parseEnvFile } from './env-file.ts'

const parse = (value: string) => parseEnvFile(Buffer.from(`export A=${value}\r\nB=1\r\n`))

test.each(['k7#Qw9z', '#k7', 'pa$word', 'two words', 'a\\b', 'a;b', '"a"b', '`id`'])(
  'a shell reads %s differently',
  (value) => {
    expect(parse(value).ambiguous).toEqual(['A'])
  },
)

test.each(['', 'k7 # a comment', "'k7#Qw9z' # it's quoted", '"a\nC=x y"', 'aGk/+==', 'https://a:b@example.com/?c=d'])(
  '%s is unambiguous',
  (value) => {
    expect(parse(value).ambiguous).toEqual([])
  },
)

test('a value still ends at #, because existing backups are encrypted with that part', () => {
  expect(parse('k7#Qw9z').values).toEqual({ A: 'k7', B: '1' })
})

test.each([
  ['k7#Qw9z', ['A']],
  ['two words#more # a comment', ['A']],
  ['k7 # see issue#1', []],
  ["'k7#Qw9z'", []],
  ['"k7"#comment', []],
])('of the value %s, a # cuts short %j', (value, names) => {
  expect(parse(value).cutShort).toEqual(names)
})
