import { globSync, writeFileSync } from 'node:fs'
import { expect, test } from 'vitest'
import { Place } from '../../support/harness/place.ts'
import { programProject, serverAnswering } from '../../support/harness/program-project.ts'

test('secrets come from the shell, else from --env-file, else from a .env that replaces only its own values', async () => {
  await using place = await Place.make()
  const { describe, windlass, get } = programProject(place)
  place.write('api/main.js', serverAnswering('[process.env.A, process.env.B, process.env.LC_UNDECLARED]'))
  const secrets = { a: { from: 'env', variable: 'FIRST' }, b: { from: 'env', variable: 'SECOND' } }
  describe({ prepare: [], secrets, secretEnv: { A: 'a', B: 'b' } })
  expect(await windlass('deploy')).toMatch(/^1 .*Set FIRST, SECOND/s)

  place.write('.env', '\ufeffexport FIRST="a 1"\r\nSECOND=b1\r\nLC_UNDECLARED=x\r\n')
  await windlass('deploy', { SECOND: 'shell' })
  expect(await get()).toBe('a 1,shell,')
  place.write('.env', 'FIRST=a2\nSECOND=b2\n')
  expect(await windlass('deploy')).toMatch(/^0 .*\.env is ignored for SECOND,/s)
  expect(await get()).toBe('a2,shell,')

  place.write('prod.env', 'FIRST=a3\nSECOND=b3\nLC_UNDECLARED=x\n')
  await windlass('deploy --env-file prod.env')
  expect(await windlass('deploy')).toMatch(/nothing to do.*ignored for FIRST, SECOND/s)
  expect(await get()).toBe('a3,b3,')
  await windlass('deploy --env-file .env')
  place.write('.env', 'FIRST=a2\nSECOND=b4\n')
  await windlass('deploy')
  expect(await get()).toBe('a2,b4,')
  await windlass('rollback --keep-secrets=false')
  expect(await get()).toBe('a2,b2,')

  await windlass('deploy', { SECOND: 'shell' })
  await windlass('down --yes')
  place.write('.env', 'FIRST=a5$x\nSECOND=b4\n')
  expect(await windlass('up --detach')).toMatch(/^1 .*\.env is ignored for SECOND,/s)
  expect(await windlass('up --detach', { SECOND: 'shell' })).toMatch(/^0 .*FIRST in the env file is unquoted/s)
  expect(await get()).toBe('a5$x,shell,')
})

test.for([{ prepare: [] }, {}])('a rollback runs the old code with the new password, with %j', async (settings) => {
  await using place = await Place.make()
  const { describe, windlass, get } = programProject(place)
  describe({ ...settings, secrets: { a: { from: 'env', variable: 'PASSWORD' } }, secretEnv: { A: 'a' } })
  for (const version of ['old', 'new']) {
    place.write('api/main.js', serverAnswering(`['${version} code', process.env.A]`))
    await windlass('deploy', { PASSWORD: `${version} password` })
  }
  expect(await windlass('rollback --dry-run')).toContain('--keep-secrets')
  expect(await windlass('rollback')).toMatch(/^0 /)
  expect(await get()).toBe('old code,new password')
})

test('a damaged file of a secret is reported, and restored from .env before a restart', async () => {
  await using place = await Place.make()
  const { describe, windlass, get } = programProject(place)
  place.write('api/main.js', serverAnswering('process.env.A'))
  place.write('.env', 'PASSWORD=right\n')
  describe({ prepare: [], secrets: { a: { from: 'env', variable: 'PASSWORD' } }, secretEnv: { A: 'a' } })
  await windlass('deploy')
  for (const path of globSync(`${place.home}/secrets/*.secret`)) writeFileSync(path, '')
  expect(await windlass('status')).toContain('no longer holds the deployed secret')
  expect(await windlass('plan')).not.toContain('.env is ignored')
  expect(await windlass('restart api')).toMatch(/^0 /)
  expect(await get()).toBe('right')
  expect(await windlass('status')).not.toContain('no longer holds')
})

test('production refuses a new placeholder, and only warns of one that it has', async () => {
  await using place = await Place.make()
  place.write('main.js', 'setInterval(() => {}, 1000)')
  const secrets = { jwt: { from: 'env', variable: 'JWT' }, wallet: { from: 'file', path: 'wallet.key' } }
  const describe = (VERSION: string) => {
    const auth = { kind: 'service', run: ['node', 'main.js'], files: ['main.js'], env: { VERSION }, secrets }
    const environments = { production: { target: 'local' } }
    place.write('windlass.yaml', JSON.stringify({ name: 'small', components: { auth }, environments }))
  }
  const windlass = async (words: string, JWT = 'change-me') => {
    const { exitCode, stdout, stderr } = await place.run(words.split(' '), { environment: { JWT } })
    return `${exitCode} ${stdout}${stderr}`
  }
  describe('1')
  place.write('wallet.key', '<your key>\n')
  const refused = await windlass('deploy')
  expect(refused).toMatch(
    /^1 .*auth would get a placeholder under jwt, from the variable JWT\..*under wallet, from the file/s,
  )
  expect(refused).not.toContain('change-me')

  const warned = /^0 .*auth already has a placeholder under jwt/s
  expect(await windlass('deploy --accept-placeholders')).toMatch(/^0 .*warning: auth would get a placeholder/s)
  describe('2')
  expect(await windlass('deploy')).toMatch(warned)
  expect(await windlass('restart auth')).toMatch(warned)
  await windlass('down --yes')
  describe('3')
  expect(await windlass('up --detach')).toMatch(warned)

  expect(await windlass('deploy', 'a real value')).toMatch(/^0 /)
  expect(await windlass('deploy')).toMatch(/^1 .*would get a placeholder under jwt/s)
  expect(await windlass('rollback --keep-secrets=false', 'a real value')).toMatch(
    /^0 .*warning: auth would get a placeholder under jwt/s,
  )
})
