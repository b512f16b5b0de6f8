import { basename, dirname, extname, relative } from 'node:path'

const sourceExtensions = new Set(
  `js cjs mjs jsx ts cts mts tsx vue svelte py pyi rb php sh bash zsh pl pm lua go rs java kt scala cs c h cc cpp hpp
  ex exs clj swift dart r sol vy cairo move wasm jar so node`.split(/\s+/),
)

/** Files that say how a program is built and started. */
const projectFile = new RegExp(
  `^(${[
    /package(-lock)?\.json|[jt]sconfig.*\.json|deno\.jsonc?|pnpm-.*\.yaml|(yarn|bun|uv|poetry|Cargo|Gemfile)\.lock/,
    /requirements.*\.txt|(pyproject|Cargo|foundry)\.toml|go\.(mod|sum)|Gemfile|Makefile|(Docker|Container)file/,
    /\.env(\..+)?|.+\.env/,
  ]
    .map(({ source }) => source)
    .join('|')})$`,
)

/** Whether a file is source code: people write it, so that it stays code even while programs write other files. */
export function isSource(path: string, isExecutable = false): boolean {
  const extension = extname(path).slice(1).toLowerCase()
  return sourceExtensions.has(extension) || projectFile.test(basename(path)) || (isExecutable && extension === '')
}

/** Whether a file can import others as JavaScript does. */
export function isScript(path: string): boolean {
  return /\.[cm]?[jt]sx?$/.test(path)
}

/** Files of databases. They belong together, and are only right under one path at a time. */
export function isDatabase(path: string): boolean {
  return /\.(db|db3|sqlite3?|duckdb|mdb|ldb|rdb|aof|wal)$|-(journal|wal|shm)$/.test(path)
}

/** Whether the name alone shows that a file is no code: databases, logs, and what editors and systems leave. */
export function isDataByName(path: string): boolean {
  const name = basename(path)
  return isDatabase(name) || /\.(log(\.\d+)?|pid|sock|tmp|pyc|sw[a-p])$|~$|^\.#|^(\.DS_Store|nohup\.out)$/.test(name)
}

/** Whether people usually write such a file, although a program may: a page, a template, a setting. */
export function isDocument(path: string): boolean {
  const isSetting = /(conf|setting|option)[^/]*\.(json|ya?ml)$/i.test(basename(path))
  return isSetting || /\.(html?|s?css|md|sql|graphql|ejs|hbs|j2|jinja2?|njk|svg|conf|toml|ini)$/.test(path)
}

/**
 * Whether a file is a migration of a database: SQL, source code or their index where tools look for migrations, or SQL with the
 * name of a step in any folder that is not for dumps.
 */
function isMigration(relativePath: string): boolean {
  const isAmongMigrations = /(^|\/)(migrations?|migrate|alembic|drizzle|changelog|schema|sql)\//i.test(relativePath)
  const isStep = isSource(relativePath) || /\.sql$|\/(_journal\.json|atlas\.sum)$/.test(relativePath)
  const isNamedStep =
    /(^|\/)v?\d[\d._]*[-_]+[a-z][^/]*(\/[a-z]+)?\.sql$/i.test(relativePath) && !/backup|dump|export/i.test(relativePath)
  return ((isAmongMigrations && isStep) || isNamedStep) && !isBuildOutput(relativePath)
}

/** Whether a file of the program in `directory` is a migration. The directory of a job may itself be the folder of its SQL. */
export function isMigrationIn(directory: string, path: string): boolean {
  return (
    isMigration(relative(directory, path)) || (path.endsWith('.sql') && isMigration(relative(dirname(directory), path)))
  )
}

/** Whether a file describes its project to people, so that no running program is its author. */
export function describesProject(path: string): boolean {
  return /^readme(\.(md|rst|txt))?$|^(changelog|contributing|license)\.md$/i.test(basename(path))
}

/** Whether a path leads through a directory that compilers usually write. */
export function isBuildOutput(relativePath: string): boolean {
  return /(^|\/)(dist|build|out|generated|artifacts|cache|target|typechain(-types)?|\.[^./][^/]*)\//.test(relativePath)
}

/** Whether a relative path is a cache, a log, a temporary file or build output. That of a directory ends with a slash. */
export function isDisposable(relativePath: string): boolean {
  if (isDatabase(relativePath) || /(^|\/)\.data\//.test(relativePath)) return false
  const isScratch = /(^|\/)(te?mp|logs?|coverage|venv)\/|\.tsbuildinfo$/.test(relativePath)
  return isScratch || isDataByName(relativePath) || isBuildOutput(relativePath)
}

const skippedNames = new Set(['node_modules', '.git', '.hg', '.svn', '.windlass', '__pycache__', '.idea', '.vscode'])

/** Whether a name is never code: installed packages, caches, and the state of Git, editors and Windlass. */
export function isSkippedName(name: string): boolean {
  return skippedNames.has(name)
}

/** Whether the names in a directory show it to be a virtual environment, a cache, a database or a state directory. */
export function isSkippedDirectory(names: ReadonlySet<string>): boolean {
  const marks = [['pyvenv.cfg'], ['CACHEDIR.TAG'], ['PG_VERSION'], ['CURRENT', 'LOCK'], ['desired', 'records', 'lease']]
  return marks.some((mark) => mark.every((name) => names.has(name)))
}

/** The files of variables that libraries such as dotenv read by default. */
export const dotenvFiles = ['.env', '.env.local']

/** Whether a file holds variables, which are often secrets. */
export function isDotenv(path: string): boolean {
  return /^\.env(\..+)?$|\.env$/.test(basename(path))
}
