import { execFileSync } from 'node:child_process'
import { globSync, mkdtempDisposableSync, readFileSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { describe, expect, test } from 'vitest'
import manifest from '../package.json' with { type: 'json' }
import { allFiles, changedFiles, packageImports } from '../scripts/ci/checkout.ts'
import {
  checkMinutes,
  type Decision,
  estimateMinutes,
  runMinutes,
  selectByChange,
  selectByName,
} from '../scripts/ci/selection.ts'
import { preparationMinutes, type Suite, testPatterns } from '../scripts/ci/suite.ts'
import { suites } from '../scripts/ci/suites.ts'
import config from '../vitest.config.ts'

const root = join(import.meta.dirname, '..')

function running(decisions: readonly Decision[]): string[] {
  return decisions.filter(({ choice }) => choice !== 'omitted').map(({ suite }) => suite.name)
}

describe('the selection', () => {
  const imports = { chain: ['service'], service: ['errors'], errors: [], local: [], detect: [] }
  const table: Suite[] = [
    { name: 'contract', minutes: 1, always: true, tests: [] },
    { name: 'kafka', minutes: 5, sources: ['packages/detect/src/read'], tests: ['test/kafka-*'] },
    { name: 'compose', minutes: 5, sources: ['packages/local/src/compose'], tests: [] },
    { name: 'backups', minutes: 5, sources: ['packages/{cluster,local}/src/backups'], tests: [] },
    { name: 'node', minutes: 5, requiredBy: ['chain'], tests: [] },
  ]
  const select = (files: string[], minutes: number, turn = 'kafka') =>
    running(selectByChange(table, { files, imports, turn }, minutes))

  test('prefers the suite of a changed folder, and then those of its package', () => {
    const files = ['packages/local/src/backups/copies/list.ts']
    expect(select(files, 6)).toEqual(['contract', 'backups'])
    expect(select(files, 11)).toEqual(['contract', 'compose', 'backups'])
  })

  test('prefers the suite of a changed test', () => {
    expect(select(['test/kafka-topics.test.ts'], 6, 'backups')).toEqual(['contract', 'kafka'])
  })

  test('gives spare time to the others, beginning with the one whose turn it is', () => {
    expect(select([], 11, 'compose')).toEqual(['contract', 'compose', 'backups'])
    expect(select([], 11, 'node')).toEqual(['contract', 'kafka', 'node'])
  })

  test('stays the same when more files change in the same folders, or in the manual', () => {
    const files = ['packages/local/src/compose/a.ts', 'packages/local/src/backups/a.ts']
    expect(select([...files, 'packages/local/src/backups/b.ts', 'README.md'], 6)).toEqual(select(files, 6))
  })

  test.each(['packages/chain/src/a.ts', 'packages/errors/src/a.ts', 'package-lock.json'])(
    'keeps a suite that %s requires, although no time is left',
    (file) => {
      expect(select([file], 0)).toEqual(['contract', 'node'])
    },
  )

  test('does not require a suite for a package that it does not import', () => {
    expect(select(['packages/local/src/a.ts'], 0)).toEqual(['contract'])
  })

  test('counts a shared preparation once', () => {
    const suite: Suite = { name: 'cosmos', minutes: 5, tests: [], needs: ['minid'] }
    expect(estimateMinutes([suite, suite])).toBe(10 + preparationMinutes.minid)
  })

  test('runs only named suites, and first those that need the cluster', () => {
    expect(running(selectByName(suites, ['load', 'docker', 'cluster-backups']))).toEqual([
      'cluster-backups',
      'docker',
      'load',
    ])
  })

  test('refuses an unknown name, and lists the known ones', () => {
    expect(() => selectByName(table, ['kafak'])).toThrow('no suite "kafak". Use one of contract, kafka')
    expect(() => select([], 6, 'kafak')).toThrow('.ci/checked.json')
  })
})

describe('the table in scripts/ci/suites.ts', () => {
  const find = (patterns: string[]) => globSync(patterns, { cwd: root })

  test('has a suite for every test file that npm test leaves out', () => {
    const projects = config.test?.projects as { test: { name: string; include: string[]; exclude?: string[] } }[]
    const ofNpmTest = projects
      .filter(({ test: { name } }) => manifest.scripts.test.split(' ').includes(name))
      .flatMap(({ test: { include, exclude = [] } }) => globSync(include, { cwd: root, exclude }))
    const covered = new Set([...ofNpmTest, ...find(suites.flatMap(testPatterns))])
    expect(find(['{packages/*/src,test}/**/*.test.ts']).filter((file) => !covered.has(file))).toEqual([])
  })

  test('names only sources, tests and packages that exist', () => {
    const patterns = suites.flatMap((suite) => [
      ...(suite.sources ?? []),
      ...testPatterns(suite),
      ...(suite.requiredBy ?? []).map((name) => `packages/${name}`),
    ])
    expect(patterns.filter((pattern) => find([pattern]).length === 0)).toEqual([])
  })

  test('has no suite that is too long to ever get its turn', () => {
    const always = suites.filter((suite) => suite.always)
    const tooLong = suites.filter((suite) => checkMinutes + estimateMinutes([...always, suite]) > runMinutes)
    expect(tooLong.map(({ name }) => name)).toEqual([])
  })

  test('runs the closest suite even if a change requires all that it can', () => {
    const crowdedOut = suites.filter((suite) => {
      const files = ['package-lock.json', ...find(testPatterns(suite))]
      const change = { files, imports: {}, turn: suite.name }
      return !running(selectByChange(suites, change, runMinutes - checkMinutes)).includes(suite.name)
    })
    expect(crowdedOut.map(({ name }) => name)).toEqual([])
  })

  test('needs exactly the preparations that .ci/run can make', () => {
    const made = readFileSync(join(root, '.ci/run'), 'utf8').match(/(?<=^prepare_)\w+/gm)
    expect(new Set(made)).toEqual(new Set(suites.flatMap((suite) => suite.needs ?? [])))
  })

  test('leads from the backups of the cluster to their tests', () => {
    const change = { files: ['packages/cluster/src/backups/a.ts'], imports: packageImports(root), turn: 'load' }
    const decisions = selectByChange(suites, change, Number.POSITIVE_INFINITY)
    expect(decisions.find(({ suite }) => suite.name === 'cluster-backups')?.reason).toBe(
      'its sources or tests have changed',
    )
    expect(change.imports['cluster']).toContain('target')
  })
})

test('a moved file has changed in both places, and a missing commit is told from no change', () => {
  using folder = mkdtempDisposableSync(join(tmpdir(), 'checkout-'))
  const git = (...args: string[]) => execFileSync('git', args, { cwd: folder.path, encoding: 'utf8', stdio: 'pipe' })
  writeFileSync(join(folder.path, 'old.ts'), 'text')
  git('init')
  git('add', '.')
  const before = git('write-tree').trim()
  expect(changedFiles(folder.path, before)).toEqual([])
  git('mv', 'old.ts', 'new.ts')
  expect(changedFiles(folder.path, before)).toEqual(['new.ts', 'old.ts'])
  git('rm', '--cached', 'new.ts')
  expect(changedFiles(folder.path, before)).toEqual(['new.ts', 'old.ts'])
  expect(changedFiles(folder.path, '0123abcd')).toBeUndefined()
  expect(allFiles(folder.path)).toEqual(['new.ts'])
})
