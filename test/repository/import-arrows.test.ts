import { spawnSync } from 'node:child_process'
import { cpSync, mkdirSync, mkdtempSync, readdirSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { dirname, join } from 'node:path'
import { beforeAll, describe, expect, it } from 'vitest'

interface Report {
  readonly summary: { readonly unchanged: number }
  readonly diagnostics: readonly { readonly category: string; readonly location: { readonly path: string } }[]
}

const root = join(import.meta.dirname, '../..')
const readsEnvironment = 'export const home = process.env.HOME\n'

const rejectedImports = [
  ['packages/errors/src/new.ts', '@windlass/interfaces/health'],
  ['packages/stack/src/new.ts', '@windlass/render/processes/render-processes'],
  ['packages/rollout/src/new.ts', '@windlass/local/local-target'],
  ['packages/rollout/src/new.ts', '@windlass/render/render-stack'],
  ['packages/chain/src/new.ts', '@windlass/detect/main'],
  ['packages/local/src/new.ts', 'windlass'],
  ['packages/cluster/src/new.ts', '@windlass/rollout/plan/plan-release'],
  ['packages/rollout/src/new.ts', '@windlass/cluster/cluster-target'],
  // These have side effects that belong to another package or folder.
  ['packages/rollout/src/new.ts', 'node:child_process'],
  ['packages/render/src/new.ts', 'node:fs/promises'],
  ['packages/windlass/src/new.ts', 'node:child_process'],
  ['packages/chain/src/rpc/new.ts', '@libp2p/tcp'],
  ['packages/detect/src/new.ts', 'fastify'],
  ['packages/detect/src/publish/new.ts', 'ioredis'],
  ['packages/detect/src/store/redis/new.ts', '@platformatic/kafka'],
  ['packages/windlass/src/new.ts', '@kubernetes/client-node'],
  ['packages/windlass/src/new.ts', '@windlass/cluster/connection'],
  ['packages/cluster/src/new.ts', 'node:child_process'],
] as const

const allowedImports = [
  ['packages/render/src/new.ts', '@windlass/stack/stack'],
  ['packages/rollout/src/new.ts', '@windlass/target/target'],
  ['packages/local/src/new.ts', 'node:child_process'],
  ['packages/cluster/src/new.ts', '@kubernetes/client-node'],
  ['packages/chain/src/network/new.ts', '@libp2p/tcp'],
  ['packages/detect/src/store/redis/new.ts', 'ioredis'],
  ['packages/service/src/new.ts', 'fastify'],
  ['packages/rollout/src/new.test.ts', 'node:child_process'],
] as const

/** Each case has a directory of its own in the folder that it is about. */
const placeOf = (path: string, content: string) =>
  join(dirname(path), Buffer.from(content).toString('hex'), path.slice(dirname(path).length + 1))
const importing = (name: string) => `import { value } from '${name}'\n\nexport const used = value\n`

describe('the import rules', () => {
  let report: Report
  const rulesBrokenBy = (path: string, content: string) =>
    report.diagnostics
      .filter(({ location }) => location.path === placeOf(path, content))
      .map(({ category }) => category.split('/').at(-1))

  /** Copies only the linter's configuration, so that the linter can check files that the repository must not contain. */
  beforeAll(() => {
    const copy = mkdtempSync(join(tmpdir(), 'windlass-arrows-'))
    const packages = readdirSync(join(root, 'packages')).map((name) => join('packages', name, 'biome.json'))
    for (const path of [
      'biome.json',
      '.gitignore',
      'scripts/ci/no-conditional-spread.grit',
      'scripts/ci/no-object-call.grit',
      ...packages,
    ])
      cpSync(join(root, path), join(copy, path))
    const files = [
      ...[...rejectedImports, ...allowedImports].map(([path, name]) => [placeOf(path, name), importing(name)] as const),
      ...['local', 'windlass'].map(
        (name) => [placeOf(`packages/${name}/src/new.ts`, readsEnvironment), readsEnvironment] as const,
      ),
    ]
    for (const [path, content] of files) {
      mkdirSync(join(copy, dirname(path)), { recursive: true })
      writeFileSync(join(copy, path), content)
    }
    const options = ['--reporter=json', '--max-diagnostics=none']
    const { stdout } = spawnSync('biome', ['lint', ...options, 'packages'], { cwd: copy, encoding: 'utf8' })
    rmSync(copy, { recursive: true, force: true })
    report = JSON.parse(stdout)
    // The packages' own configuration files are checked too.
    expect(report.summary.unchanged).toBe(files.length + packages.length)
  })

  it.each(rejectedImports)('reject in %s the import of %s', (path, name) => {
    expect(rulesBrokenBy(path, name)).toContain('noRestrictedImports')
  })

  it.each(allowedImports)('allow in %s the import of %s', (path, name) => {
    expect(rulesBrokenBy(path, name)).not.toContain('noRestrictedImports')
  })

  it('reject process.env outside service and windlass', () => {
    expect(rulesBrokenBy('packages/local/src/new.ts', readsEnvironment)).toContain('noProcessEnv')
    expect(rulesBrokenBy('packages/windlass/src/new.ts', readsEnvironment)).not.toContain('noProcessEnv')
  })
})
