import { createHash, scryptSync } from 'node:crypto'
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { expect, onTestFinished, test } from 'vitest'
import { passwordRule } from '../../../rollout/src/safety/release/ethereum-rules.ts'
import { keystoreChecker } from './open-keystore.ts'

function keystoreWith(password: string): string {
  const key = scryptSync(password, Buffer.from([1]), 32, { cost: 2 })
  const message = createHash('sha256').update(key.subarray(16)).update('02', 'hex').digest('hex')
  const kdf = { function: 'scrypt', params: { salt: '01', n: 2, r: 8, p: 1 } }
  return JSON.stringify({ crypto: { kdf, checksum: { function: 'sha256', message }, cipher: { message: '02' } } })
}

const many = Array<string>(40).fill('one')

test.each([
  ['a wrong password is refused', 'two', ['one'], 0, '0.json'],
  ['a password is normalized', ' caf\u00e9\r\n', [' cafe\u0301'], 0, undefined],
  ['a password that is not set here gets a warning', undefined, ['one'], 0, undefined],
  ['a changed password must open the running keys', 'two', ['one', 'two'], 1, '0.json'],
  ['a key that is added to many is opened', 'one', [...many, 'two', 'one'], 40, '40.json'],
  ['a later batch with another password is found', 'one', [...many, 'two'], 0, '40.json'],
  ['only a sample of many keys is opened', 'one', ['one', 'two', ...many], 0, undefined],
])('%s', async (_, password, passwords, running, refused) => {
  const path = mkdtempSync(join(tmpdir(), 'windlass-keystores-'))
  onTestFinished(() => rmSync(path, { recursive: true }))
  for (const [index, own] of passwords.entries()) writeFileSync(join(path, `${index}.json`), keystoreWith(own))
  const publicKeys = Object.keys(passwords)
  const validators = {
    kind: 'validator',
    signing: true,
    publicKeys,
    keys: { from: 'file', path },
    password: { from: 'env', variable: 'PASSWORD' },
  }
  const description = { components: { validators: { ...validators, publicKeys: publicKeys.slice(0, running) } } }
  const refusal = await passwordRule.riskOf({
    stack: { components: { validators } },
    changeContext: { target: { isWrongPassword: keystoreChecker({ PASSWORD: password }) } },
    plan: { operations: [{ kind: 'apply', component: 'validators' }] },
    releases: [{ status: 'deployed', intent: { kind: 'deploy' }, description }],
  } as never)
  expect(Object(refusal).message).toEqual(refused && expect.stringContaining(`the keystore ${refused},`))
  if (!refused)
    expect(refusal).toEqual({ unverified: [], warnings: password ? [] : [expect.stringContaining('could not check')] })
})
