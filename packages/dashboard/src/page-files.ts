import { readFile } from 'node:fs/promises'
import { createRequire } from 'node:module'
import { fileURLToPath } from 'node:url'

/** The files of the page, ready for a browser. */
export interface PageFiles {
  readonly html: string
  readonly css: string
  readonly script: string
  /** Paths of all modules in the script. */
  readonly modules: readonly string[]
}

const page = new URL('page/', import.meta.url)

let files: Promise<PageFiles> | undefined

/**
 * Bundles the page from its sources, once per process. In the published package this module is replaced by its result:
 * see `scripts/build/bundle-programs.ts`.
 */
export function readPageFiles(): Promise<PageFiles> {
  files ??= bundlePage()
  return files
}

async function bundlePage(): Promise<PageFiles> {
  const read = (name: string) => readFile(new URL(name, page), 'utf8')
  const charts = createRequire(import.meta.url).resolve('uplot/dist/uPlot.min.css')
  const styles = await Promise.all([readFile(charts, 'utf8'), ...['frame.css', 'tables.css', 'views.css'].map(read)])
  const { rolldown } = await import('rolldown')
  await using bundle = await rolldown({
    input: fileURLToPath(new URL('main.tsx', page)),
    platform: 'browser',
    transform: { jsx: { runtime: 'automatic', importSource: 'preact' } },
    logLevel: 'silent',
  })
  const { output } = await bundle.generate({ format: 'esm', minify: true, codeSplitting: false })
  const [{ code, moduleIds }] = output
  return { html: await read('index.html'), css: styles.join(''), script: code, modules: moduleIds }
}
