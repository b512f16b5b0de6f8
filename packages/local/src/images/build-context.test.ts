import {
  chmodSync,
  globSync,
  mkdirSync,
  mkdtempSync,
  readlinkSync,
  rmSync,
  statSync,
  symlinkSync,
  utimesSync,
  writeFileSync,
} from 'node:fs'
import { tmpdir } from 'node:os'
import { dirname, join } from 'node:path'
import { expect, onTestFinished, test } from 'vitest'
import { copyContext, readSources } from './build-context.ts'

const { signal } = new AbortController()

function project(files: Record<string, string>) {
  const directory = mkdtempSync(join(tmpdir(), 'windlass-context-'))
  onTestFinished(() => rmSync(directory, { recursive: true }))
  const at = (path: string) => join(directory, path)
  const write = (path: string, text: string) => {
    mkdirSync(dirname(at(path)), { recursive: true })
    writeFileSync(at(path), text)
  }
  for (const [path, text] of Object.entries(files)) write(path, text)
  const options = { directory, secrets: [at('keys/token')], unneeded: [at('windlass.yaml')], signal }
  const read = async () => (await readSources(options)).context
  const listed = async () => (await read()).entries.flatMap(({ kind, path }) => (kind === 'directory' ? [] : [path]))
  return { at, write, read, listed }
}

const sources = { Dockerfile: '', 'a.md': '', 'docs/b.md': '', 'src/c.js': '', 'src/deep/d.js': '' }

test.each([
  ['*.md', 'Dockerfile docs/b.md src/c.js src/deep/d.js'],
  ['**/*.md', 'Dockerfile src/c.js src/deep/d.js'],
  ['\uFEFF# src\r\n/docs/\r\n./src/deep \r\n', 'Dockerfile a.md src/c.js'],
  ['*\n!src/deep', 'src/deep/d.js'],
  ['**\n!**/*.js\nsrc/[a-c].j?', 'src/deep/d.js'],
  ['deep', 'Dockerfile a.md docs/b.md src/c.js src/deep/d.js'],
])('.dockerignore with %j leaves %s', async (patterns, left) => {
  expect((await project({ ...sources, '.dockerignore': patterns }).listed()).join(' ')).toBe(left)
})

test('a .dockerignore as PowerShell writes it is refused, because it would keep nothing out', async () => {
  const { at, read } = project(sources)
  writeFileSync(at('.dockerignore'), '\uFEFFdocs\r\n', 'utf16le')
  await expect(read()).rejects.toThrow('.dockerignore seems to be UTF-16')
})

test('secrets stay out even if .dockerignore asks for them', async () => {
  const secrets = {
    '.env': '',
    'gha-creds-0a1b.json': '',
    'web/.env.production': '',
    '.windlass/secrets/a': '',
    'keys/token': '',
  }
  const { listed } = project({ ...secrets, Dockerfile: '', 'keys/public': '', '.dockerignore': '!**\n!.env' })
  expect(await listed()).toEqual(['Dockerfile', 'keys/public'])
})

test('a secret that is a link stays out with its file, and other links are copied as links', async () => {
  const { at, read } = project({ Dockerfile: '', 'keys/real': 'secret' })
  symlinkSync('real', at('keys/token'))
  symlinkSync('keys/real', at('link'))
  await copyContext(await read(), at('copy'), signal)
  expect(globSync('**/*', { cwd: at('copy') }).toSorted()).toEqual(['Dockerfile', 'keys', 'link'])
  expect(readlinkSync(at('copy/link'))).toBe('keys/real')
})

test('the repository and the stack file get in only by an exception', async () => {
  const files = { Dockerfile: '', '.git/HEAD': '', 'windlass.yaml': '' }
  expect(await project(files).listed()).toEqual(['Dockerfile'])
  expect(await project({ ...files, '.dockerignore': '!.git' }).listed()).toEqual(['.git/HEAD', 'Dockerfile'])
})

test('the hash follows contents and executables, but not the place, times or what is left out', async () => {
  const { hash } = await project(sources).read()
  const { at, write, read } = project({ ...sources, '.env': 'A=1' })
  utimesSync(at('a.md'), 1, 1)
  chmodSync(at('a.md'), statSync(at('a.md')).mode | 0o020)
  expect((await read()).hash).toBe(hash)
  chmodSync(at('a.md'), 0o700)
  const executable = (await read()).hash
  write('src/c.js', 'changed')
  expect(new Set([hash, executable, (await read()).hash]).size).toBe(3)
})

test.each([
  ['a.md', 0o600, 0o644],
  ['src', 0o700, 0o755],
])('the hash changes when %s becomes readable for the user of a pod', async (path, closed, open) => {
  const { at, read } = project(sources)
  chmodSync(at(path), closed)
  const { hash } = await read()
  chmodSync(at(path), open)
  expect((await read()).hash).not.toBe(hash)
})

test('a directory without instructions is refused', async () => {
  await expect(project({ 'a.js': '' }).read()).rejects.toThrow('has no Dockerfile or Containerfile')
})

test('the file behind a link named .env stays out', async () => {
  const { at, listed } = project({ Dockerfile: '', 'config/production': 'KEY=secret' })
  symlinkSync('config/production', at('.env.local'))
  expect(await listed()).toEqual(['Dockerfile'])
})
