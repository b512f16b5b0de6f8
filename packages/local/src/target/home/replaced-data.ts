import { existsSync } from 'node:fs'
import { basename } from 'node:path'
import { dataMountsOf } from '../../backups/compose-mounts.ts'
import { presentPlaceOf } from '../../backups/data-place.ts'
import { ifReadable } from '../../files/file-facts.ts'
import { type Home, homeAt } from '../../files/home.ts'
import { runCommandSync } from '../../run-command.ts'
import { type DesiredReplica, readDesiredSets } from '../../state/desired-set.ts'
import { claimedVolumes } from '../../state/volumes.ts'

export interface ReplacedData {
  readonly replica: string
  readonly paths: readonly string[]
  /** Unknown if the files cannot be read, or are too many to count at once. */
  readonly bytes: number | undefined
}

const measureMs = 2_000

/** Finds the data that restores, resyncs and their undoing have set aside in the home at `root`. */
export function findReplacedData(root: string): readonly ReplacedData[] {
  const home = homeAt(root)
  return readDesiredSets(home).flatMap(({ id, replicas }) =>
    replicas.flatMap((replica) => {
      const suffixes = claimedVolumes(home, id).flatMap((claim) => {
        const [, name, suffix = ''] = /^(.+)(-(?:replaced|restored)-\w{8,})$/.exec(basename(claim)) ?? []
        return name === replica.name ? suffix : []
      })
      const paths = suffixes.length > 0 ? (ifReadable(() => pathsOf(home, replica, suffixes)) ?? []) : []
      return paths.length > 0 ? { replica: replica.name, paths, bytes: sizeOf(paths) } : []
    }),
  )
}

function pathsOf(home: Home, { name, launch }: DesiredReplica, suffixes: readonly string[]): readonly string[] {
  const compose = launch.container?.compose
  const paths = compose
    ? dataMountsOf(home, { name, compose }).flatMap(({ directory }) => suffixes.map((suffix) => directory + suffix))
    : suffixes.flatMap((suffix) => presentPlaceOf(launch.dataDirectory + suffix)?.directory ?? [])
  return paths.filter((path) => existsSync(path))
}

function sizeOf(paths: readonly string[]): number | undefined {
  const { state, stdout } = runCommandSync(['du', '-skc', ...paths], { timeoutMs: measureMs })
  return state === 'succeeded' ? Number.parseInt(stdout.trim().split('\n').at(-1) ?? '', 10) * 1_024 : undefined
}
