import { readFileSync } from 'node:fs'
import { basename, dirname, extname, isAbsolute, join, resolve } from 'node:path'
import { isRecord, jsonIn } from '@windlass/interfaces/json-text'
import { fileAt, ifReadable, inRealDirectory, isExecutable, isInside } from '../files/file-facts.ts'
import { isSource } from './file-kinds.ts'

/** Programs that run the code of their working directory. */
const runners = new RegExp(
  `^(${`node npm npx pnpm pnpx yarn bun bunx deno tsx ts-node nodemon vite next ponder hardhat forge python[\\d.]* pypy3? uv
  poetry pipenv uvicorn gunicorn flask fastapi celery streamlit ruby bundle rails php perl lua go cargo java mvn gradle
  dotnet mix make just sh bash dash zsh env`
    .split(/\s+/)
    .join('|')})$`,
)

/** Whether a program runs the code of its working directory, as `node` does. */
export function isRunner(program: string): boolean {
  return runners.test(basename(program))
}

/** Whether a command starts an installed program such as `redis-server`, and not code of its directory. */
export function isInstalledProgram(command: readonly string[], directory: string): boolean {
  const [program = ''] = command
  if (isRunner(program)) return false
  return !namedFiles(command, directory).some((path) => {
    const stats = fileAt(path)
    return isInside(path, directory) && isSource(path, stats && isExecutable(stats))
  })
}

/**
 * The files that a command names, also inside a word (`--env-file=.env`, `sh -c 'node s.js'`), as a module of Python, or
 * in a script that it names: one of package.json, or a shell script. Programs of the system are not among them.
 */
export function namedFiles(command: readonly string[], directory: string): readonly string[] {
  const found = new Set<string>()
  const scripts = new Map(/^(npm|pnpm|yarn|bun|node)$/.test(basename(command[0] ?? '')) ? scriptsIn(directory) : [])
  const visit = (word: string, place: 'command' | 'script'): void => {
    const script = scripts.get(word)
    if (scripts.delete(word)) for (const inner of wordsIn(script ?? '')) visit(inner, 'script')
    for (const path of pathsOf(word, directory)) {
      const stats = fileAt(path)
      if (stats === undefined || found.has(path) || isInstalled(path, directory)) continue
      // A script also names what it writes.
      if (place === 'script' && !(isSource(path, isExecutable(stats)) && isInside(path, directory))) continue
      found.add(path)
      if (extname(path) !== '.sh') continue
      for (const inner of wordsIn(ifReadable(() => readFileSync(path, 'utf8')) ?? '')) visit(inner, 'script')
    }
  }
  const [program = '', ...words] = command
  if (program.includes('/')) visit(program, 'command')
  for (const word of words) for (const part of new Set([word, ...wordsIn(word)])) visit(part, 'command')
  return [...found].map(inRealDirectory)
}

function wordsIn(text: string): readonly string[] {
  return text.split(/[\s"'`=;&|<>(),]+/).filter((word) => word !== '')
}

/** Lists the paths that a word may stand for. It may lack its extension, or name a module as in `python3 -m a.b` and `uvicorn a:app`. */
function pathsOf(word: string, directory: string): readonly string[] {
  const path = resolve(directory, word)
  if (word === '.')
    return [join(path, 'package.json'), resolve(path, packageIn(path)['main']?.toString() ?? 'index.js')]
  const module = /^\w[\w.]*(:\w+)?$/.test(word) ? resolve(directory, word.replace(/:.*/, '').replaceAll('.', '/')) : ''
  const modules = module === '' ? [] : [`${module}.py`, `${module}/__main__.py`]
  return [path, ...(word.includes('/') ? [`${path}.js`, `${path}/index.js`] : []), ...modules]
}

function isInstalled(path: string, directory: string): boolean {
  const isOfSystem = isAbsolute(path) && /^\/(usr|bin|sbin|lib|nix|snap|proc|sys|dev)\//.test(path)
  return (
    path.includes('/node_modules/') ||
    (isOfSystem && !isInside(path, directory)) ||
    fileAt(join(dirname(dirname(path)), 'pyvenv.cfg')) !== undefined
  )
}

/** The fields of the package.json in a directory; none if there is no such file. */
export function packageIn(directory: string): Readonly<Record<string, unknown>> {
  const fields = jsonIn(ifReadable(() => readFileSync(join(directory, 'package.json'), 'utf8')) ?? '')
  return isRecord(fields) ? fields : {}
}

function scriptsIn(directory: string): readonly (readonly [string, string])[] {
  const { scripts } = packageIn(directory)
  return Object.entries(isRecord(scripts) ? scripts : {}).map(([name, script]) => [name, String(script)])
}

/** The relative paths that a script imports, as it writes them. */
export function importsIn(text: string): string[] {
  const specifiers = text.matchAll(/\b(?:from|import|require)\s*\(?\s*['"](\.\.?\/[^'"\n]*)['"]/g)
  return [...new Set([...specifiers].map(([, specifier = '']) => specifier))]
}

/** The file that an import stands for; `undefined` if there is none. `isKnown` saves the look at the disk. */
export function importedFile(from: string, specifier: string, isKnown: (path: string) => boolean): string | undefined {
  const path = resolve(dirname(from), specifier)
  const endings = ['.js', '.ts', '.tsx', '.json', '/index.js', '/index.ts']
  const paths = [path, path.replace(/\.([cm]?)js(x?)$/, '.$1ts$2'), ...endings.map((ending) => path + ending)]
  if (path.includes('/node_modules/')) return undefined
  const file = paths.find(isKnown) ?? paths.find((candidate) => fileAt(candidate))
  return file === undefined || isKnown(file) ? file : inRealDirectory(file)
}
