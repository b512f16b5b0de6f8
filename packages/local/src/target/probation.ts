import { deleteOwn } from '@windlass/data/own-files'
import type { Probation } from '@windlass/target/target'
import { writeFileAtomic } from '../files/atomic-file.ts'
import { homeAt } from '../files/home.ts'
import { probationPath, readSetStatus, revisionsOnProbation, updateMarks } from '../state/set-status.ts'

/** Has Caddy pass over new replicas, through the marks that the supervisor keeps. A killed command leaves them without clients. */
export function localProbation(root: string): Probation {
  const home = homeAt(root)
  const refreshMarks = (id: string) => {
    const status = readSetStatus(home, id)
    if (status) updateMarks(home, status)
  }
  return {
    async begin({ id, digest }) {
      // A replica of a failed release may still run, and stays without clients too.
      const running = readSetStatus(home, id)?.replicas.map((replica) => replica.digest) ?? []
      const isMixed = new Set(running).size > 1
      const digests = new Set([...(isMixed ? revisionsOnProbation(home, id) : []), digest])
      writeFileAtomic(probationPath(home, id), [...digests].join(' '), { durable: true })
      if (running.includes(digest)) refreshMarks(id)
    },
    async end({ id }) {
      if (revisionsOnProbation(home, id).length === 0) return
      deleteOwn(probationPath(home, id))
      refreshMarks(id)
    },
  }
}
