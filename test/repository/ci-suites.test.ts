import { execFileSync } from 'node:child_process'
import { globSync, mkdtempDisposableSync, readFileSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { describe, expect, test } from 'vitest'
import manifest from '../../package.json' with { type: 'json' }
import { changedFiles } from '../../scripts/ci/checkout.ts'
import { type Passes, readPasses } from '../../scripts/ci/passes.ts'
import {
  checkMinutes,
  estimateMinutes,
  isAffected,
  namedSuites,
  requiredSuites,
  sweptSuites,
  withRecordedMinutes,
} from '../../scripts/ci/selection.ts'
import { preparationMinutes, type Suite, testPatterns } from '../../scripts/ci/suite.ts'
import { suites } from '../../scripts/ci/suites.ts'
import config from '../../vitest.config.ts'

const root = join(import.meta.dirname, '../..')

const names = (selected: readonly Suite[]) => selected.map(({ name }) => name)

describe('the selection', () => {
  const table: Suite[] = [
    { name: 'contract', minutes: 1, required: true, tests: [] },
    { name: 'kafka', minutes: 5, sources: ['packages/detect/src/read'], tests: ['test/kafka-*'] },
    { name: 'compose', minutes: 5, sources: ['packages/local/src/compose'], tests: [] },
    { name: 'backups', minutes: 5, sources: ['packages/{cluster,local}/src/backups'], tests: [] },
  ]

  test('marks the suite of a changed folder or test', () => {
    const affected = (file: string) => names(table.filter((suite) => isAffected(suite, [file])))
    expect(affected('packages/local/src/backups/copies/list.ts')).toEqual(['backups'])
    expect(affected('test/kafka-topics.test.ts')).toEqual(['kafka'])
    expect(affected('README.md')).toEqual([])
  })

  test('of a plain run has only the required suites', () => {
    expect(names(requiredSuites(table))).toEqual(['contract'])
  })

  test('of a sweep starts with the suite that has gone longest without a recorded pass', () => {
    let passes: Passes = {}
    const sweepAfter = (name: string, at: string) => {
      passes = { ...passes, [name]: { at, tree: '4b825dc6', seed: 7, seconds: 60 } }
      return names(sweptSuites(table, passes))
    }
    expect(sweepAfter('compose', '2026-01-01T00:00:00Z')).toEqual(['kafka', 'backups', 'compose'])
    expect(sweepAfter('kafka', '2026-01-02T00:00:00Z')).toEqual(['backups', 'compose', 'kafka'])
    expect(sweepAfter('compose', '2026-01-03T00:00:00Z')).toEqual(['backups', 'kafka', 'compose'])
  })

  test('counts a shared preparation once', () => {
    const suite: Suite = { name: 'cosmos', minutes: 5, tests: [], needs: ['minid'] }
    expect(estimateMinutes([suite, suite])).toBe(10 + preparationMinutes.minid)
  })

  test('counts suites that wait by their share of three places, or by the longest', () => {
    const waiting = (...all: number[]) => all.map((minutes): Suite => ({ name: 'guide', minutes, waits: true }))
    expect(estimateMinutes([...table, ...waiting(4, 4, 4, 3, 3)])).toBe(16 + 6)
    expect(estimateMinutes(waiting(10, 1))).toBe(10)
  })

  test('takes an estimate from the recorded pass', () => {
    const passes = { kafka: { at: '2026-01-01T00:00:00Z', tree: '4b825dc6', seed: 7, seconds: 601 } }
    expect(withRecordedMinutes(table, passes).map(({ minutes }) => minutes)).toEqual([1, 11, 5, 5])
  })

  test('runs only named suites: those that wait follow each other, and so do those that need the cluster', () => {
    const inOrder = ['load', 'second-signer', 'wallet-guide', 'cluster-smoke', 'cluster-backups', 'docker']
    expect(names(namedSuites(suites, inOrder.toSorted()))).toEqual(inOrder)
  })

  test('takes `optional` for all suites that are not required', () => {
    expect(names(namedSuites(table, ['optional']))).toEqual(['kafka', 'compose', 'backups'])
  })

  test('refuses an unknown name, and lists the known ones', () => {
    expect(() => namedSuites(table, ['kafak'])).toThrow('no suite "kafak". Use one of contract, kafka')
  })
})

describe('the table in scripts/ci/suites.ts', () => {
  const find = (patterns: string[]) => globSync(patterns, { cwd: root })

  const projects = config.test?.projects as { test: { name: string; include: string[]; exclude?: string[] } }[]
  const ofNpmTest = projects
    .filter(({ test: { name } }) => manifest.scripts.test.split(' ').includes(name))
    .flatMap(({ test: { include, exclude = [] } }) => globSync(include, { cwd: root, exclude }))

  test('leaves tests of every package to npm test', () => {
    expect(find(['packages/*']).filter((folder) => !ofNpmTest.some((file) => file.startsWith(`${folder}/`)))).toEqual(
      [],
    )
  })

  test('has a suite for every test file that npm test leaves out', () => {
    const covered = new Set([...ofNpmTest, ...find(suites.flatMap(testPatterns))])
    expect(find(['{packages/*/src,test}/**/*.test.ts']).filter((file) => !covered.has(file))).toEqual([])
  })

  test('gives each of its tests one Vitest project, and leaves no long test to npm test', () => {
    expect(names(suites.filter(({ tests, project }) => tests && !project))).toEqual([])
    const owned = suites.flatMap(({ tests = [] }) => find(testPatterns({ tests })))
    expect(owned.filter((file, index) => owned.indexOf(file) !== index)).toEqual([])
    expect(
      ofNpmTest.filter((file) => /\.(conformance|exhaustive|services|simulation|slow)\.test\.ts$/.test(file)),
    ).toEqual([])
  })

  test('names only sources and tests that exist', () => {
    const patterns = suites.flatMap((suite) => [...(suite.sources ?? []), ...testPatterns(suite)])
    expect(patterns.filter((pattern) => find([pattern]).length === 0)).toEqual([])
  })

  test('requires suites for at most 46 estimated minutes, with the checks', () => {
    expect(checkMinutes + estimateMinutes(requiredSuites(suites))).toBeLessThanOrEqual(46)
  })

  test('has its required cluster suites in the GitHub workflow', () => {
    const onCluster = names(requiredSuites(suites).filter(({ place }) => place === 'cluster'))
    expect(readFileSync(join(root, '.github/workflows/test.yaml'), 'utf8')).toContain(
      `.ci/run ${onCluster.join(' ')}\n`,
    )
  })

  test('runs no suite beside others that crashes shared servers, or has fixed ports on the machine', () => {
    const collides = ({ needs, project, place }: Suite) =>
      needs?.includes('services') || project === 'cluster-faults' || (project === 'guides' && place !== 'offline')
    expect(names(suites.filter((suite) => suite.waits && collides(suite)))).toEqual([])
  })

  test('has every suite whose pass is recorded', () => {
    expect(names(suites)).toEqual(expect.arrayContaining(Object.keys(readPasses())))
  })

  test('needs exactly the preparations that .ci/run can make', () => {
    const ofChecks = ['geth', 'score']
    const made = readFileSync(join(root, 'scripts/ci/preparations.sh'), 'utf8').match(/(?<=^prepare_)\w+/gm)
    expect(new Set(made)).toEqual(new Set([...ofChecks, ...suites.flatMap((suite) => suite.needs ?? [])]))
  })

  test('leads from the backups of the cluster to their tests', () => {
    const affected = suites.filter((suite) => isAffected(suite, ['packages/cluster/src/backups/a.ts']))
    expect(names(affected)).toContain('cluster-backups')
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
})

test('a newcomer has Node.js and the base system, but no other installed program', () => {
  using folder = mkdtempDisposableSync(join(tmpdir(), 'programs-'))
  writeFileSync(join(folder.path, 'caddy'), '', { mode: 0o755 })
  const script = 'for name in node sed caddy; do command -v $name >/dev/null && echo $name; done; true'
  const env = { PATH: `${folder.path}:${process.env.PATH}` }
  expect(execFileSync(join(root, 'scripts/ci/as-newcomer'), ['sh', '-c', script], { env, encoding: 'utf8' })).toBe(
    'node\nsed\n',
  )
})
