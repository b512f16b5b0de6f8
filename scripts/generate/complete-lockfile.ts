/**
 * Adds the packages for other platforms that npm omitted to package-lock.json, and removes the Node.js versions that
 * packages require: they run on the Node.js in node_modules, but npm would compare these versions with the Node.js that
 * runs npm.
 *
 * If a registry does not serve a prebuilt package for every platform, npm writes a lockfile that `npm ci` then rejects
 * ("Missing: … from lock file"). The missing entries can be derived: the package that lists one as an optional
 * dependency also gives its version, and its name gives the platform.
 */
import { readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'

interface LockEntry {
  readonly version?: string
  readonly dev?: boolean
  readonly optional?: boolean
  readonly optionalDependencies?: Readonly<Record<string, string>>
  readonly cpu?: readonly string[] | undefined
  readonly libc?: readonly string[] | undefined
  readonly os?: readonly string[] | undefined
  engines?: Readonly<Record<string, string>>
}

const systems = ['aix', 'android', 'darwin', 'freebsd', 'linux', 'netbsd', 'openbsd', 'openharmony', 'sunos', 'win32']
const processors = ['arm', 'arm64', 'ia32', 'loong64', 'mips64el', 'ppc64', 'riscv64', 's390x', 'wasm32', 'x64']
const processorNames: Readonly<Record<string, string>> = { ppc64le: 'ppc64', armv7: 'arm' }
const libraries: Readonly<Record<string, string>> = { gnu: 'glibc', glibc: 'glibc', musl: 'musl' }

/** Derives the platform from a package name such as `binding-linux-arm64-musl`. */
function platformOf(name: string): Pick<LockEntry, 'cpu' | 'libc' | 'os'> {
  const words = name.split(/[-/@]/)
  const os = words.find((word) => systems.includes(word))
  const cpu = words.map((word) => processorNames[word] ?? word).find((word) => processors.includes(word))
  const libc = words.map((word) => libraries[word]).find((word) => word !== undefined)
  return {
    cpu: cpu !== undefined ? [cpu] : undefined,
    libc: os === 'linux' && libc !== undefined ? [libc] : undefined,
    os: os !== undefined ? [os] : undefined,
  }
}

const path = join(import.meta.dirname, '../../package-lock.json')
const lock: { packages: Record<string, LockEntry> } = JSON.parse(readFileSync(path, 'utf8'))
const { packages } = lock
const added: string[] = []
for (const [place, entry] of Object.entries(packages)) {
  if (place !== '') delete entry.engines
  for (const [name, version] of Object.entries(entry.optionalDependencies ?? {})) {
    const place = `node_modules/${name}`
    if (Object.keys(packages).some((known) => known === place || known.endsWith(`/${place}`))) continue
    const dev = entry.dev === true ? { dev: true } : {}
    packages[place] = { version: version.replace(/^[\^~]/, ''), ...dev, optional: true, ...platformOf(name) }
    added.push(name)
  }
}
const sorted = Object.entries(packages).toSorted(([a], [b]) => (a < b ? -1 : 1))
writeFileSync(path, `${JSON.stringify({ ...lock, packages: Object.fromEntries(sorted) }, null, 2)}\n`)
console.log(added.length === 0 ? 'package-lock.json is complete' : `added ${added.join(', ')}`)
