import { mkdirSync, mkdtempSync, realpathSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { afterAll, beforeAll, expect, test } from 'vitest'
import { findHome, findStackFile, stackFileAt, unwritableHome } from './home.ts'

let root: string

beforeAll(() => {
  root = realpathSync(mkdtempSync(join(tmpdir(), 'windlass-home-')))
  mkdirSync(join(root, 'project', 'deep', 'inside'), { recursive: true })
  mkdirSync(join(root, 'project', '.windlass'))
  mkdirSync(join(root, 'elsewhere'))
})

afterAll(() => rmSync(root, { recursive: true }))

test('a given home is used, relative to the working directory', () => {
  const directory = join(root, 'project')
  const environment = { WINDLASS_HOME: 'from-environment' }
  expect(findHome({ flag: 'named', environment, directory })).toBe(join(directory, 'named'))
  expect(findHome({ flag: undefined, environment, directory })).toBe(join(directory, 'from-environment'))
})

test('otherwise the nearest one is used, here or above', () => {
  const directory = join(root, 'project', 'deep', 'inside')
  expect(findHome({ flag: undefined, environment: {}, directory })).toBe(join(root, 'project', '.windlass'))
})

test('a compose project does not use the one of a folder above it, unless it has a stack file', () => {
  const directory = join(root, 'project', 'other')
  mkdirSync(directory)
  writeFileSync(join(directory, 'compose.yaml'), '')
  expect(findHome({ flag: undefined, environment: {}, directory })).toBe(join(directory, '.windlass'))
  writeFileSync(join(directory, 'windlass.yaml'), '')
  expect(findHome({ flag: undefined, environment: {}, directory })).toBe(join(root, 'project', '.windlass'))
})

test('a file or a folder of another project leads to its release, unless there is one here', () => {
  const shop = join(root, 'shop')
  mkdirSync(join(shop, '.windlass'), { recursive: true })
  writeFileSync(join(shop, 'windlass.yaml'), '')
  expect(stackFileAt({ directory: root, file: 'shop' })).toBe('shop/windlass.yaml')
  const from = (directory: string) =>
    findHome({ flag: undefined, environment: {}, directory, file: '../shop/windlass.yaml' })
  expect(from(join(root, 'elsewhere'))).toBe(join(shop, '.windlass'))
  expect(from(join(root, 'project'))).toBe(join(root, 'project', '.windlass'))
})

test('if there is none, it is created here', () => {
  const directory = join(root, 'elsewhere')
  expect(findHome({ flag: undefined, environment: {}, directory })).toBe(join(directory, '.windlass'))
})

test.each(['.git', '.windlass', 'compose.yaml'])(
  'the stack file is found from a subfolder, unless that has %s',
  (name) => {
    const project = mkdtempSync(join(root, 'new-'))
    const directory = join(project, 'api', 'src')
    mkdirSync(directory, { recursive: true })
    writeFileSync(join(project, 'windlass.yml'), '')
    expect(findStackFile(directory)).toBe(join(project, 'windlass.yml'))
    expect(findHome({ flag: undefined, environment: {}, directory })).toBe(join(project, '.windlass'))
    writeFileSync(join(project, 'api', name), '')
    expect(findStackFile(directory)).toBeUndefined()
  },
)

const failed = (code: string, path: string) => Object.assign(new Error(`${code}: mkdir '${path}'`), { code, path })

test('an error while storing the release gives the reason and an alternative', () => {
  const error = new Error('The lock cannot be taken.', { cause: failed('EROFS', '/srv/.windlass/lease') })
  expect(unwritableHome(error, '/srv/.windlass')).toMatchObject({
    code: 'WINDLASS_HOME_UNWRITABLE',
    message: 'Cannot store the release in /srv/.windlass: the file system is read-only.',
    hint: expect.stringContaining('--home'),
  })
})

test('errors of other files or kinds are not changed', () => {
  expect(unwritableHome(failed('EROFS', '/srv/stack.yaml'), '/srv/.windlass')).toBeUndefined()
  expect(unwritableHome(failed('EMFILE', '/tmp/.windlass/lease'), '/tmp/.windlass')).toBeUndefined()
})
