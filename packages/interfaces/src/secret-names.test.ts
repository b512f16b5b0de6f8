import { expect, test } from 'vitest'
import { maskValues } from './secret-names.ts'

test('values of secrets are masked in all output, as plain text and in base64', () => {
  const text = 'user admin, password s3cret-value!, header czNjcmV0LXZhbHVlIQ==\n'
  expect(maskValues(text, ['s3cret-value!\n'])).toBe('user admin, password ***, header ***==\n')
})

test('a value that contains another is masked completely, and common words are not', () => {
  expect(maskValues('abcdef abcdefghi on', ['abcdef', 'abcdefghi', 'on'])).toBe('*** *** on')
})

test('each line of a key is masked separately', () => {
  expect(maskValues('read MIIEvQIBADAN from disk', ['-----BEGIN KEY-----\nMIIEvQIBADAN\n'])).toBe('read *** from disk')
})

test('a secret is masked in an address and in JSON, and an address in parts too', () => {
  const text = 'postgres://user:p%40ss%2Fword@store, {"password":"say \\"please\\""}, user with hunter-22'
  const values = ['p@ss/word', 'say "please"', 'redis://user:hunter-22@cache:6379/0']
  expect(maskValues(text, values)).toBe('postgres://user:***@store, {"password":"***"}, user with ***')
})
