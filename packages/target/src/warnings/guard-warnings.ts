import { guardsVote, voteGuardName } from '../object-traits.ts'
import type { Resource } from '../resource.ts'
import { objectBody } from '../resource-body.ts'
import { objectName } from '../resource-id.ts'

/* Warnings that a guard against a second signer or writer in a cluster may not work. */

/** Warns when a release removes `lastVote` from nodes in a cluster. The local target has its own warning, with the height. */
export function unguardedVotes(running: readonly Resource[], wanted: readonly Resource[]): readonly string[] {
  return running
    .filter(({ id }) => id.startsWith('apps/v1/'))
    .filter((before) => guardsVote(before) && wanted.some((next) => next.id === before.id && !guardsVote(next)))
    .map(({ component }) => `Without \`lastVote\`, ${component} can start with an older vote and sign twice.`)
}

/** Warns about a new or changed `lastVote` path in a cluster, where a wrong path can disable the guard unnoticed. */
export function uncheckedVotes(running: readonly Resource[], wanted: readonly Resource[]): readonly string[] {
  return wanted.flatMap((next) => {
    const path = guardedPath(next)
    if (path === undefined || running.some((before) => before.id === next.id && guardedPath(before) === path)) return []
    return `In a cluster, a deploy does not check that ${objectName(next.id)} writes its votes to ${path}. Read that file with \`windlass exec\` once it votes, because a wrong \`lastVote\` guards nothing.`
  })
}

/** Returns the path of the vote file, which is the first argument of the guard script. */
function guardedPath(resource: Resource): string | undefined {
  if (!guardsVote(resource)) return undefined
  const containers = objectBody(resource.body).spec?.template?.spec?.containers ?? []
  const words = containers.flatMap(({ command = [] }) => command)
  return words.find((_, index) => words[index - 1] === voteGuardName)
}
