import { cpSync, globSync, rmSync, writeFileSync } from 'node:fs'
import { join, relative } from 'node:path'
import { type InputOptions, type OutputOptions, type Plugin, rolldown } from 'rolldown'
import { readPageFiles } from '../../packages/dashboard/src/page-files.ts'
import { version } from '../../packages/interfaces/src/version.ts'
import { sourceCommit } from './source-commit.ts'
import { startChunks } from './start-chunks.ts'

const root = join(import.meta.dirname, '../..')
/** Packages that load native modules by a path relative to their own files. */
const unbundled = ['@platformatic/kafka', 'classic-level', 'secp256k1']

/**
 * Bundles programs into `target/src/programs`: loading a few files instead of a thousand halves the start time.
 *
 * The manifests and licences of bundled packages remain in node_modules, so that a scanner still sees the contents of
 * the bundle.
 */
export async function bundlePrograms(options: {
  /** Source of each program. */
  readonly programs: Readonly<Record<string, string>>
  /** Files and directories that the programs read, by their path in `target`. */
  readonly data?: Readonly<Record<string, string>>
  readonly target: string
  /** Whether the bundle must also run on other platforms than this one. */
  readonly portable?: boolean
}): Promise<void> {
  const { programs, data = {}, target, portable = false } = options
  rmSync(target, { recursive: true, force: true })
  const copy = (path: string, to = path) => cpSync(join(root, path), join(target, to), { recursive: true })

  const { output, modules: inPage } = await writeBundle(programs, target)
  for (const [to, path] of Object.entries(data)) copy(path, to)

  const imported = output.flatMap((file) => (file.type === 'chunk' ? [...file.imports, ...file.dynamicImports] : []))
  const installed = await filesOfUnbundled(imported, target)
  const compiled = portable ? unbundled.flatMap((name) => prebuiltOf(`node_modules/${name}`)) : []
  for (const path of [...installed, ...compiled]) copy(path)

  const modules = [...inPage, ...output.flatMap((file) => (file.type === 'chunk' ? file.moduleIds : []))]
  const packages = [...installed, ...modules.map((path) => relative(root, path))].flatMap(
    (path) => /^.*node_modules\/(@[^/]+\/)?[^/]+/.exec(path)?.[0] ?? [],
  )
  for (const path of globSync(
    [...new Set(packages)].map((path) => `${path}/{package.json,licen[cs]e*,LICEN[CS]E*,NOTICE*}`),
    { cwd: root },
  ))
    copy(path)
}

/**
 * Lists the files in node_modules that these imports of a bundle load. It traces a module with only those imports, because parsing
 * the bundle itself would take most of the build.
 */
async function filesOfUnbundled(imported: readonly string[], target: string): Promise<string[]> {
  const specifiers = new Set(imported.filter((one) => unbundled.some((name) => `${one}/`.startsWith(`${name}/`))))
  const entry = join(target, 'unbundled.mjs')
  writeFileSync(entry, [...specifiers].map((specifier) => `import '${specifier}'\n`).join(''))
  // `npm start` uses this module too, and traces nothing.
  const { nodeFileTrace } = await import('@vercel/nft')
  const { fileList } = await nodeFileTrace([entry], { base: root })
  rmSync(entry)
  return [...fileList].filter((path) => path.startsWith('node_modules/'))
}

/**
 * Bundles programs into `target/src/programs`, without the packages that cannot be bundled. The command shares no files with the
 * other programs, because each combination of them would be one more file to load at its start.
 */
export async function writeBundle(programs: Readonly<Record<string, string>>, target: string) {
  const { windlass, ...others } = programs
  const page = finishedPage()
  const write = async (input: Record<string, string>, options: OutputOptions = {}) => {
    await using bundle = await rolldown(inputOptions(input, page.plugin, unbundled))
    const { output } = await bundle.write({
      ...outputFiles(target),
      comments: { legal: true, annotation: false, jsdoc: false },
      // One other character makes Node.js decode the whole file and keep it with two bytes per character.
      minify: { compress: false, mangle: false, codegen: { removeWhitespace: false, asciiOnly: true } },
      ...options,
    })
    return output
  }
  const ofCommand = windlass ? await write({ windlass }, { codeSplitting: { groups: [startChunks()] } }) : []
  return { output: [...ofCommand, ...(await write(others))], modules: page.modules() }
}

/**
 * Bundles programs into `target/src/programs` as quickly as possible, and leaves further packages out. Returns the ids of all
 * modules that it has read.
 */
export async function writeSinglePass(
  programs: Readonly<Record<string, string>>,
  target: string,
  leftOut: readonly string[],
): Promise<readonly string[]> {
  const page = finishedPage()
  await using bundle = await rolldown(inputOptions(programs, page.plugin, [...unbundled, ...leftOut]))
  await bundle.write({ ...outputFiles(target), comments: false, minify: false })
  return [...(await bundle.watchFiles), ...page.modules()]
}

function inputOptions(input: Record<string, string>, page: Plugin, external: readonly string[]): InputOptions {
  return {
    cwd: root,
    input,
    platform: 'node',
    // The default file of this package has all its algorithms, and cannot be reduced to the one in use.
    resolve: { alias: { 'hash-wasm$': 'hash-wasm/dist/index.esm.js' } },
    external: external.map((name) => new RegExp(`^${name}(/|$)`)),
    preserveEntrySignatures: 'allow-extension',
    logLevel: 'silent',
    plugins: [page, writtenVersion, withoutUnusedFastify],
  }
}

/** From this directory, programs find their data at the same relative path as in the sources of their package. */
function outputFiles(target: string): OutputOptions {
  return { dir: join(target, 'src/programs'), entryFileNames: '[name].mjs', chunkFileNames: '[name]-[hash].mjs' }
}

/** Leaves out what Fastify loads only for JSON Schema and for `inject`. No program uses these, but each would parse them. */
const withoutUnusedFastify: Plugin = {
  name: 'without-unused-fastify',
  load: {
    filter: { id: /node_modules\/(@fastify\/(ajv|fast-json-stringify)-compiler|light-my-request)\/index\.js$/ },
    handler: () => `throw new Error('This part of Fastify is not in the bundle.')`,
  },
}

const writtenVersion: Plugin = {
  name: 'written-version',
  load: {
    filter: { id: /interfaces\/src\/version\.ts$/ },
    handler: () =>
      `export const { version, builtCommit } = ${JSON.stringify({ version, builtCommit: sourceCommit() })}`,
  },
}

/** Replaces the module that bundles the web page by its result, because the bundle has no bundler. */
function finishedPage(): { readonly plugin: Plugin; readonly modules: () => readonly string[] } {
  let modules: readonly string[] = []
  const handler = async () => {
    const page = await readPageFiles()
    modules = page.modules
    return `export const readPageFiles = async () => (${JSON.stringify({ ...page, modules: [] })})`
  }
  const load = { filter: { id: /dashboard\/src\/page-files\.ts$/ }, handler }
  return { plugin: { name: 'finished-page', load }, modules: () => modules }
}

/** Native modules of a package for every platform that runs Node.js, except Android. */
function prebuiltOf(directory: string): readonly string[] {
  return globSync(`${directory}/prebuilds/*/*.node`, { cwd: root }).filter((path) => !path.includes('android'))
}
