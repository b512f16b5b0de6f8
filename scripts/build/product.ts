import { globSync, lstatSync, mkdirSync, symlinkSync, unlinkSync, writeFileSync } from 'node:fs'
import { dirname, join } from 'node:path'
import command from '../../packages/windlass/package.json' with { type: 'json' }

const root = join(import.meta.dirname, '../..')

/** Programs of the installed command, by their name in its bundle. */
export const programs = {
  windlass: 'packages/windlass/src/main.ts',
  'supervisor/main': 'packages/local/src/supervisor/main.ts',
  'data-tool-main': 'packages/local/src/backups/data-tool-main.ts',
  'boot-check': 'packages/windlass/src/watcher/boot-check.ts',
  chain: 'packages/chain/src/main.ts',
  traffic: 'packages/chain/src/traffic/main.ts',
  detect: 'packages/detect/src/main.ts',
  watcher: 'packages/windlass/src/watcher/main.ts',
} as const

/** Files and directories that the programs read, by their path in the bundle. */
export const data: Readonly<Record<string, string>> = {
  data: 'packages/detect/data',
  'docs/errors.md': 'docs/errors.md',
  'docs/runbooks': 'docs/runbooks',
  'src/programs/deploy.yaml': 'packages/render/src/workflow/deploy.yaml',
  'src/programs/scripts': 'packages/render/src/scripts',
  'src/programs/mount-and-run.sh': 'packages/local/src/processes/mount-and-run.sh',
  'src/programs/isolate.sh': 'packages/local/src/backups/isolate.sh',
  'src/programs/presets': 'packages/local/src/backups/presets',
  'src/programs/has-files.sh': 'packages/cluster/src/backups/has-files.sh',
  'src/programs/data-tool': 'packages/data/src/data-tool',
  'src/programs/own-files.ts': 'packages/data/src/own-files.ts',
  ...Object.fromEntries(globSync('stacks/*.yaml', { cwd: root }).map((path) => [path, path])),
}

/** The `imports` by which the command finds its other programs, for a manifest that has the bundle in `directory`. */
export function programImports(directory: string): Readonly<Record<string, string>> {
  return Object.fromEntries(
    Object.keys(command.imports).map((key) => [key, `${directory}/src/programs/${key.slice(1)}.mjs`]),
  )
}

/** Completes a bundle that stays in this checkout with a manifest, and with links to its data. */
export function linkCheckout(directory: string): void {
  writeFileSync(join(directory, 'package.json'), JSON.stringify({ type: 'module', imports: programImports('.') }))
  for (const [to, path] of Object.entries(data)) {
    const link = join(directory, to)
    mkdirSync(dirname(link), { recursive: true })
    if (lstatSync(link, { throwIfNoEntry: false })) unlinkSync(link)
    symlinkSync(join(root, path), link)
  }
}
