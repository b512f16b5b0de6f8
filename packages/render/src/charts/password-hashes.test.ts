import { hashSync } from 'bcryptjs'
import { expect, test } from 'vitest'
import { withKeptValues } from './kept-values.ts'
import { withChosenHashes } from './password-hashes.ts'

const secretOf = (users: string) => ({
  apiVersion: 'v1',
  kind: 'Secret',
  metadata: { name: 'login' },
  data: { users: Buffer.from(users).toString('base64') },
})

const hashed = (users: Record<string, string>) =>
  Object.entries(users)
    .map(([name, password]) => `${name}:${hashSync(password, 4)}`)
    .join('\n')

/** Returns the lines that a chart gets which hashes these passwords, if the cluster has `live`. */
function updated(users: Record<string, string>, live: string, values: unknown = { auth: { users } }) {
  const rendering = () => ({ objects: [secretOf(hashed(users))], hooks: [] })
  const sources = [[secretOf(live)]]
  const chosen = withChosenHashes([rendering(), rendering()], sources, values)
  const [rendered, again] = withKeptValues(chosen, sources, () => new Error('refused'))
  expect(again).toEqual(rendered)
  return Buffer.from(Object(rendered.objects[0]).data.users, 'base64').toString().split('\n')
}

const users = { ci: 'first', ops: 'first', web: 'zoë' }
const live = hashed(users)
const [ci, ops, web] = live.split('\n')

test('unchanged passwords keep their hashes', () => {
  expect(updated(users, live)).toEqual([ci, ops, web])
})

test('only a changed password gets a new hash', () => {
  const lines = updated({ ...users, ci: 'second' }, live)
  expect(lines).toEqual([expect.stringMatching(/^ci:/), ops, web])
  expect(lines[0]).not.toBe(ci)
})

test('users come and go', () => {
  expect(updated({ admin: 'third', web: 'zoë' }, live)).toEqual([expect.stringMatching(/^admin:/), web])
})

test('the hash of a password that the chart generates is kept', () => {
  expect(updated({ ci: 'generated' }, String(ci), { auth: { enabled: true, user: 'ci' } })).toEqual([ci])
})
