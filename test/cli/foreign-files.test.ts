import { existsSync, mkdirSync, readdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { dirname, join } from 'node:path'
import fc from 'fast-check'
import { beforeEach, describe, expect, test } from 'vitest'
import { Place } from '../support/harness/place.ts'

/** A stack of services that only run, so that a deploy takes a second. */
function stack(names: readonly string[], image: string, target: unknown): string {
  const components = Object.fromEntries(names.map((name) => [name, { kind: 'service', image }]))
  return JSON.stringify({
    name: 'idle',
    components,
    environments: { [target === 'local' ? 'local' : 'test']: { target } },
  })
}

/** Fills directories with files whose names resemble those of Windlass; returns a check that finds them all again. */
function fill(root: string, directories: readonly string[]): () => void {
  const stem = fc.stringMatching(/^[a-z0-9%-]{1,12}$/)
  const end = fc.constantFrom('', '.json', '.log', '.yaml', '-0.log', '-0123456789abcdef.json', '-01234567')
  const text = fc.constantFrom('{}', 'mine', '[]')
  const files = new Map<string, string>()
  for (const directory of directories)
    for (const [start, ending, content] of fc.sample(fc.tuple(stem, end, text), 30))
      files.set(join(root, directory, `mine${start}${ending}`), content)
  for (const [path, content] of files) {
    mkdirSync(dirname(path), { recursive: true })
    writeFileSync(path, content)
  }
  return () => {
    for (const [path, content] of files) expect(existsSync(path) && readFileSync(path, 'utf8'), path).toBe(content)
  }
}

function filesIn(directory: string): readonly string[] {
  return readdirSync(directory, { recursive: true, encoding: 'utf8' })
}

describe('every command that deletes leaves the files of others alone', () => {
  let place: Place
  beforeEach(async () => {
    place = await Place.make()
    place.write('idle.js', 'setInterval(() => {}, 1_000)\n')
    place.write('both.json', stack(['one', 'two'], './idle.js', 'local'))
    place.write('one.json', stack(['one'], './idle.js', 'local'))
    return () => place[Symbol.asyncDispose]()
  })

  test('in a state directory', async () => {
    await place.done(['up', '--detach', 'both.json'])
    const expectAll = fill(place.home, ['.', 'deep/inside', ...readdirSync(place.home)])
    await place.done(['deploy', 'one.json'])
    await place.done(['rollback'])
    await place.done(['history', '--prune', '0'])
    expect((await place.done(['status'])).stdout).toMatch(/^two +running/m)
    await place.done(['down', '--yes'])
    expectAll()
    await place.done(['up', '--detach', 'both.json'])
    await place.done(['down', '--yes', '--volumes'])
    expectAll()
    expect(filesIn(place.home).filter((path) => !/^(deep\/inside|[a-z]+)$|(^|\/)mine/.test(path))).toEqual([])
    rmSync(place.home, { recursive: true })
  })

  test('in a directory of the user that is named as the state directory', async () => {
    const expectAll = fill(place.directory, ['config', 'secrets', 'logs', 'data', 'records'])
    await place.done(['--home', '.', 'up', '--detach', 'both.json'])
    await place.done(['--home', '.', 'down', '--yes', '--volumes'])
    expectAll()
    expect(existsSync(join(place.directory, '.windlass'))).toBe(false)
  })

  test.each(['--split', '--kustomize'])('in a git repository that `render %s` writes to', async (option) => {
    const target = { kubernetes: { context: 'test', namespace: 'idle' } }
    place.write('both.json', stack(['one', 'two'], 'example.com/idle:1', target))
    place.write('one.json', stack(['one'], 'example.com/idle:1', target))
    const out = join(place.directory, 'out')
    mkdirSync(join(out, '.git'), { recursive: true })
    await place.done(['render', 'both.json', option, 'out'])
    const expectAll = fill(out, ['.', '.git', ...filesIn(out).filter((path) => /(^|\/)two$/.test(path))])
    await place.done(['render', 'one.json', option, 'out'])
    expectAll()
    expect(filesIn(out).filter((path) => /\/?two\/(?!mine)/.test(path))).toEqual([])
  })
})
