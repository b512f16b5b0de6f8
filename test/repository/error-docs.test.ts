import { readdirSync, readFileSync } from 'node:fs'
import { glob } from 'node:fs/promises'
import { join } from 'node:path'
import { expect, test } from 'vitest'
import { errorCatalogue } from '../../packages/errors/src/catalogue.ts'
import { runCommand } from '../support/harness/run-command.ts'

const root = join(import.meta.dirname, '../..')
const notProduct = /\.test\.ts$|\/(fixtures|testing)\//

/**
 * Codes passed to the constructor of an error, and codes in tables that errors are created from, which start with the
 * name of their package. Variables such as `WINDLASS_OBSERVE_SECONDS` do so too.
 */
async function codesOf(packageName: string): Promise<readonly string[]> {
  const codes = new RegExp(
    `(?:new CodedError\\(\\s*|code: )'([A-Z_]+)'|'(${packageName.toUpperCase()}_[A-Z0-9_]+)(?<!_SECONDS)'`,
    'g',
  )
  const found = new Set<string>()
  for await (const file of glob(`packages/${packageName}/src/**/*.ts`, { cwd: root })) {
    if (notProduct.test(file)) continue
    for (const [, made, named] of readFileSync(join(root, file), 'utf8').matchAll(codes)) found.add(made ?? named ?? '')
  }
  return [...found].toSorted()
}

test('the catalogue explains exactly the codes in the sources', async () => {
  const codes = await Array.fromAsync(readdirSync(join(root, 'packages')), codesOf)
  expect(new Set(Object.keys(errorCatalogue))).toEqual(new Set(codes.flat()))
})

test('every entry has a description', () => {
  for (const [code, lines] of Object.entries(errorCatalogue)) expect(lines.join(' '), code).toMatch(/^.{60,}\.$/)
})

test('`explain` prints the entry of the manual, and refuses a code that has none', async () => {
  const explain = (code: string) => runCommand({ arguments: ['explain', code], directory: import.meta.dirname })
  const { stdout } = await explain('rollout_locked')
  expect(readFileSync(join(root, 'docs/errors.md'), 'utf8')).toContain(`### ROLLOUT_LOCKED\n\n${stdout}\n#`)
  expect((await explain('ROLLOUT')).stderr).toContain('There is no error code ROLLOUT.')
})
