import { expect, test } from 'vitest'
import { parseOutputs } from './job-outputs.ts'

test.each([
  ['{"id": 123456789012345678901234567890}', '123456789012345678901234567890'],
  ['{"id": 1.10}', '1.10'],
  ['{"id": false}', 'false'],
  ['{"id": "first\\nsecond"}', 'first\nsecond'],
  ['\ufeff# written by the job\r\n\r\nother=1\r\nid=a=b==\r\n', 'a=b=='],
])('the output in %j arrives as it was written', (text, id) => {
  expect(parseOutputs(text, ['id'])).toEqual({ values: { id } })
})

test.each(['id=-----BEGIN KEY-----\nprivate\n-----END KEY-----\n', 'id=c2VjcmV0\ncHJpdmF0ZQ==\n'])(
  'a value of several lines is refused, not cut: %j',
  (text) => {
    expect(parseOutputs(text, ['id'])).toEqual({ problem: expect.stringContaining('line 2 is not NAME=VALUE') })
  },
)

test.each(['', 'id=', '{"id": null}', '{"id": {}}', '{"id": '])('%j has no output', (text) => {
  expect(parseOutputs(text, ['id'])).toEqual({ problem: expect.stringContaining('did not write the output id') })
})

test('invalid JSON is named as the cause, without its text', () => {
  expect(parseOutputs('{"id": 0x12}', ['id'])).toEqual({
    problem: expect.stringMatching(/names: [a-z ]+ not valid JSON$/),
  })
})

test.each([
  ['id="0x12"', '0x12'],
  ["id = 'jar #1' # its name", 'jar #1'],
  ['id=0x12 # the "token"', '0x12'],
  ['id=#a#b', '#a#b'],
  ['id="a","b"', '"a","b"'],
])('quotes and comments in %j are read as in a .env', (text, id) => {
  expect(parseOutputs(text, ['id'])).toEqual({ values: { id } })
})
