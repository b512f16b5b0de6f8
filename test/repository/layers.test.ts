import { readFileSync } from 'node:fs'
import { glob } from 'node:fs/promises'
import { join, normalize } from 'node:path'
import { expect, test } from 'vitest'

const root = join(import.meta.dirname, '../..')

/**
 * The folders of each package, from the top: each may import only the ones after it, types included. `.` are the files
 * beside the folders.
 */
const layers: Readonly<Record<string, readonly string[]>> = {
  chain: [
    'main.ts',
    'run-node.ts',
    'node.ts',
    'traffic',
    'node',
    'rpc',
    'network',
    'pool',
    'ledger',
    'evm',
    'consensus',
    'trie',
    'crypto',
    'conversions',
    '.',
    'schemas',
  ],
  cluster: [
    '.',
    'backups',
    'access',
    'observe',
    'change',
    'checks',
    'rights',
    'readiness',
    'state',
    'pods',
    'api',
    'conversions',
  ],
  interfaces: ['conversions', 'alerts', 'chains', '.'],
  data: ['data-tool', '.'],
  dashboard: ['read', 'decode', 'page', '.'],
  detect: [
    '.',
    'evaluate',
    'scan',
    'publish',
    'analyse',
    'models',
    'store',
    'analyse/conversions/earlier-stores.ts',
    'read',
    'schemas',
  ],
  errors: ['.', 'explanations'],
  facts: ['external', 'findings', 'judge', 'keys', 'ask', '.'],
  local: [
    'target',
    'revisions',
    'in-place',
    'supervisor',
    'server',
    'releases',
    'backups',
    'launch',
    'compose',
    'conversions',
    'code',
    'images',
    'logs',
    'state',
    'conversions/desired-care.ts',
    'processes',
    'files',
    'run-command.ts',
    'supervisor-entry.ts',
  ],
  render: [
    'render-stack.ts',
    'workflow',
    'charts',
    'kubernetes',
    'dashboards',
    'processes',
    'promql',
    'object',
    'conversions',
    '.',
  ],
  'render/kubernetes': ['.', 'kustomize', 'network', 'components', 'ingress', 'monitoring', 'objects', 'pods'],
  rollout: [
    'tasks',
    'watch',
    'intent',
    'change',
    'verdict',
    'safety',
    'findings',
    'records',
    'run',
    'traffic',
    'routes',
    'gates',
    'capacity',
    'plan',
    'decision',
    'store',
    'records/conversions/earlier-stops.ts',
  ],
  'rollout/intent': ['.', 'release'],
  service: ['.'],
  stack: ['conversions', 'change', 'load', 'compose', 'checks', 'derived', '.', 'components'],
  target: ['target.ts', 'cluster-groups.ts', 'local-groups.ts', 'claims', 'warnings', '.', 'records', 'conversions'],
  windlass: [
    'main.ts',
    'program',
    'commands',
    'server',
    'project',
    'adopt',
    'failover',
    'backups',
    'deploy',
    'compose',
    'operate',
    'load',
    'images',
    'watcher',
    'reporters',
    'library',
    'external',
    'target',
    'conversions',
    '.',
  ],
}

const isProduct = (file: string) => !/\.test\.tsx?$|(^|\/)(fixtures|testing)\//.test(file)

test.each(Object.entries(layers))('the folders of %s only import those below them', async (name, order) => {
  const [pkg = '', folder = ''] = name.split('/')
  const sources = join(root, 'packages', pkg, 'src', folder)
  const layerOf = (file: string) =>
    order.includes(file) ? file : file.includes('/') ? (file.split('/')[0] ?? '') : '.'
  const upward: string[] = []
  let imports = 0
  for await (const file of glob('**/*.{ts,tsx}', { cwd: sources })) {
    if (!isProduct(file)) continue
    expect(order, `${file} is in a folder without a place in the order`).toContain(layerOf(file))
    for (const [, path = ''] of readFileSync(join(sources, file), 'utf8').matchAll(
      /(?:from|import\()\s*'(\.[^']+)'/g,
    )) {
      const imported = normalize(join(file, '..', path))
      if (imported.startsWith('..')) continue
      imports++
      if (order.indexOf(layerOf(imported)) < order.indexOf(layerOf(file))) upward.push(`${file} imports ${imported}`)
    }
  }
  expect(imports).toBeGreaterThan(0)
  expect(upward).toEqual([])
})

test('only consensus/ knows its engines: all else uses their interface', async () => {
  const sources = join(root, 'packages/chain/src')
  const importing: string[] = []
  let files = 0
  for await (const file of glob('**/*.ts', { cwd: sources, exclude: ['consensus/**'] })) {
    if (!isProduct(file)) continue
    files++
    if (/(from|import\()\s*'[^']*\/consensus\/[\w-]+\//.test(readFileSync(join(sources, file), 'utf8')))
      importing.push(file)
  }
  expect(files).toBeGreaterThan(0)
  expect(importing).toEqual([])
})

test('only one function deletes files, by who wrote them', async () => {
  const deleting: string[] = []
  for await (const file of glob('packages/*/src/**/*.ts', { cwd: root })) {
    if (!isProduct(file)) continue
    const imports =
      readFileSync(join(root, file), 'utf8').match(/import \{[^}]*\} from 'node:fs(?:\/promises)?'/g) ?? []
    if (imports.some((line) => /\b(?:rm|rmdir|unlink)(?:Sync)?\b/.test(line))) deleting.push(file)
  }
  expect(deleting).toEqual(['packages/data/src/own-files.ts'])
})
