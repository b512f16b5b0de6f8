/**
 * Builds `dist/windlass`: the package that can be installed and run outside the repository.
 *
 * Everything is bundled, so that it starts quickly and npm has nothing to compile. Its only dependency is Node.js
 * itself.
 */
import { chmodSync, cpSync, mkdirSync, rmSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import workspace from '../../package.json' with { type: 'json' }
import command from '../../packages/windlass/package.json' with { type: 'json' }
import { bundlePrograms } from './bundle-programs.ts'
import { declarationsOf, libraries } from './libraries.ts'
import { data, programImports, programs } from './product.ts'

const root = join(import.meta.dirname, '../..')
const target = join(root, 'dist/windlass')

rmSync(target, { recursive: true, force: true })
// One directory down, since npm does not pack a node_modules next to the manifest.
await bundlePrograms({ programs: { ...programs, ...libraries }, data, target: join(target, 'app'), portable: true })
for (const [name, source] of Object.entries(libraries))
  writeFileSync(join(target, `app/src/programs/${name}.d.mts`), declarationsOf(source))
for (const path of ['LICENSE', 'README.md', 'CHANGELOG.md', 'docs'])
  cpSync(join(root, path), join(target, path), { recursive: true })

const { name, description, license, type } = command
const manifest = {
  name,
  version: workspace.version,
  description,
  license,
  type,
  exports: JSON.parse(JSON.stringify(workspace.exports).replaceAll('/dist/windlass', '')),
  bin: { windlass: 'bin/windlass' },
  files: ['app', 'bin', 'docs'],
  imports: programImports('./app'),
  optionalDependencies: workspace.optionalDependencies,
}
writeFileSync(join(target, 'package.json'), `${JSON.stringify(manifest, null, 2)}\n`)

mkdirSync(join(target, 'bin'))
cpSync(join(root, 'scripts/build/launcher.sh'), join(target, 'bin/windlass'))
chmodSync(join(target, 'bin/windlass'), 0o755)
