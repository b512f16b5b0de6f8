import { join } from 'node:path'
import type { DataResult } from '@windlass/data/data-task'
import { CodedError } from '@windlass/errors/coded-error'
import type { DataTaskRequest } from '@windlass/target/volumes'
import type { Home } from '../files/home.ts'
import { releaseHead } from '../state/held-data.ts'
import { setOf } from './backup-context.ts'
import { type DataMount, dataMountsOf, lacksVolume } from './compose-mounts.ts'
import { presentPlaceOf } from './data-place.ts'
import { dataTool } from './data-tool.ts'

/** Runs a task on the present data of a node. Returns `undefined` if that has vanished. */
export async function workOnData(home: Home, request: DataTaskRequest): Promise<DataResult | undefined> {
  const { replica: name, dataPath, task } = request
  const compose = setOf(request).set.replicas.find((replica) => replica.name === name)?.compose
  if (compose === undefined) {
    const place = presentPlaceOf(join(home.data, request.claim ?? name))
    if (place && task.kind === 'reset') releaseHead(home, name)
    return place && dataTool({ ...task, directory: place.directory }, { ...request, ...place })
  }
  if (lacksVolume(home, { name, compose })) return undefined
  const { directory, prefix } = onlyMount(
    name,
    dataMountsOf(home, { name, compose }, dataPath ? [dataPath] : undefined),
  )
  const mayVote = task.kind === 'survey' && task.files.votes.length > 0
  const mounts = mayVote ? dataMountsOf(home, { name, compose }) : []
  const others = mounts.map((mount) => mount.directory).filter((other) => other !== directory)
  return dataTool({ ...task, directory, others }, { ...request, prefix })
}

export function onlyMount(replica: string, mounts: readonly DataMount[]): DataMount {
  const [only, other] = mounts
  if (only !== undefined && other === undefined) return only
  throw new CodedError('LOCAL_DATA_FAILED', `${replica} writes to ${mounts.map(({ target }) => target).join(', ')}.`, {
    hint: 'Name the one that has the chain with --data-path.',
  })
}
