import { readdirSync, readFileSync } from 'node:fs'
import { join } from 'node:path'

/** Process id of every running replica, by name, as recorded by the supervisor. */
export function replicaProcesses(home: string): Readonly<Record<string, number>> {
  const replicas = jsonFilesIn(join(home, 'status')).flatMap(({ replicas }: WrittenStatus) => replicas)
  return Object.fromEntries(replicas.flatMap(({ name, process }) => (process === null ? [] : [[name, process.pid]])))
}

export function supervisorProcess(home: string): number | undefined {
  const directory = join(home, 'supervisor')
  const newest = filesIn(directory)
    .map(Number)
    .toSorted((a, b) => b - a)[0]
  if (newest === undefined) return undefined
  const claim: { readonly pid: number } | null = JSON.parse(readFileSync(join(directory, String(newest)), 'utf8'))
  return claim?.pid
}

interface WrittenStatus {
  readonly replicas: readonly { readonly name: string; readonly process: { readonly pid: number } | null }[]
}

/**
 * Every process that refers to a directory in its arguments or in its initial environment.
 *
 * Only Linux exposes these. Elsewhere, the result is the recorded processes that still run.
 */
export function processesIn(directory: string): readonly number[] {
  if (process.platform !== 'linux') {
    const home = join(directory, 'home')
    return [...Object.values(replicaProcesses(home)), supervisorProcess(home)].filter(
      (pid): pid is number => pid !== undefined && isAlive(pid),
    )
  }
  return readdirSync('/proc')
    .map(Number)
    .filter((pid) => pid > 0 && pid !== process.pid && mentions(pid, directory))
}

export function isAlive(pid: number): boolean {
  try {
    return process.kill(pid, 0)
  } catch {
    return false
  }
}

function mentions(pid: number, directory: string): boolean {
  return ['cmdline', 'environ'].some((file) => readIfThere(join('/proc', String(pid), file)).includes(directory))
}

function filesIn(directory: string): readonly string[] {
  try {
    return readdirSync(directory).filter((name) => !name.startsWith('.'))
  } catch {
    return []
  }
}

function jsonFilesIn(directory: string) {
  return filesIn(directory)
    .filter((name) => name.endsWith('.json'))
    .flatMap((name) => {
      const text = readIfThere(join(directory, name))
      return text === '' ? [] : [JSON.parse(text)]
    })
}

function readIfThere(path: string): string {
  try {
    return readFileSync(path, 'utf8')
  } catch {
    // The process ended after it was listed, or belongs to another user.
    return ''
  }
}
