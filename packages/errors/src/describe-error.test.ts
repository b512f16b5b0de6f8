import { expect, test } from 'vitest'
import { CodedError } from './coded-error.ts'
import { describeError } from './describe-error.ts'

test('describes an error with its hint, its details and the chain of its causes', () => {
  const missing = Object.assign(new Error('no such file', { cause: 'a thrown text' }), { code: 'ENOENT' })
  const error = new CodedError('UNREADABLE', 'cannot read', {
    hint: 'Create it.',
    cause: missing,
    details: { line: 3 },
  })
  expect(describeError(error)).toEqual({
    code: 'UNREADABLE',
    message: 'cannot read',
    hint: 'Create it.',
    details: { line: 3 },
    cause: { code: 'ENOENT', message: 'no such file', cause: { code: 'UNEXPECTED', message: 'a thrown text' } },
  })
})
