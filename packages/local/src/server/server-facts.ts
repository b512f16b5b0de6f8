import { existsSync, statfsSync, statSync } from 'node:fs'
import { join } from 'node:path'
import { mountedAnonymous, readVolumeRecord } from '../compose/compose-volumes.ts'
import { upFrom } from '../files/file-facts.ts'
import type { Home } from '../files/home.ts'
import { runCommandSync } from '../run-command.ts'
import { hasSystemd, mayInstallUnit, startsAtBoot } from './systemd-unit.ts'

/** The checks of a server read these facts, and change nothing. */
export interface ServerFacts {
  readonly hasSystemd: boolean
  readonly startsAtBoot: boolean
  /** Without root, a unit starts at boot only if its user lingers. */
  mayInstallUnit(): boolean
  /** The free space on the disk that holds the state directory. */
  readonly freeBytes: number
  /** The first numbers that `PROGRAM version` prints; undefined if it is not installed. */
  versionOf(program: 'restic' | 'caddy'): readonly number[] | undefined
  /** Whether a path, which need not exist, is on the disk with the data. */
  isOnSameDisk(path: string): boolean
  /** The paths at which a container of a compose project has a volume without a name, such as one that its image asks for. */
  anonymousMounts(replica: string): readonly string[]
}

export const resticRemedy =
  'Get 0.17 or newer from https://restic.net, or from conda-forge. That of Debian 12 is too old.'

/** Says why the restic of this machine cannot take backups. Returns undefined if it can. */
export function resticFault(facts: Pick<ServerFacts, 'versionOf'>): string | undefined {
  const [major, minor = 0] = facts.versionOf('restic') ?? []
  if (major === undefined) return 'is not installed'
  return major > 0 || minor >= 17 ? undefined : `version ${major}.${minor} is too old`
}

export function serverFacts(home: Home, inherited: Readonly<Record<string, string>>): ServerFacts {
  const existing = (path: string) => upFrom(path).find(existsSync) ?? '/'
  const { bavail, bsize } = statfsSync(existing(home.data))
  return {
    hasSystemd: hasSystemd(),
    startsAtBoot: startsAtBoot(home),
    mayInstallUnit,
    freeBytes: bavail * bsize,
    versionOf(program) {
      const { state, stdout } = runCommandSync([program, 'version'], { env: inherited })
      return state === 'succeeded' ? (/(\d+)\.(\d+)/.exec(stdout)?.slice(1).map(Number) ?? []) : undefined
    },
    anonymousMounts(replica) {
      const directory = join(home.data, replica)
      const mounted = mountedAnonymous(directory)
      return Object.entries(readVolumeRecord(directory).anonymous).flatMap(([path, name]) =>
        mounted.includes(name) ? path : [],
      )
    },
    isOnSameDisk: (path) => statSync(existing(path)).dev === statSync(existing(home.data)).dev,
  }
}
