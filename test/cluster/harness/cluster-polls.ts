import { limitStalledPolls } from '../../support/vitest/poll-while-progressing.ts'
import { apiServer } from './api-server.ts'

interface Pod {
  readonly metadata: { readonly namespace: string; readonly name: string }
  readonly status: { readonly phase: string; readonly containerStatuses?: readonly ContainerStatus[] }
}

interface ContainerStatus {
  readonly ready: boolean
  readonly restartCount: number
  readonly state?: { readonly waiting?: { readonly reason?: string } }
}

/** Listing all pods at each look would slow down what is waited for. */
const freshMs = 10_000
let last = { atMs: 0, text: '' }

/** One line for each pod of the cluster: as long as pods start or end, there is progress. */
async function podStates(): Promise<string> {
  if (Date.now() - last.atMs < freshMs) return last.text
  const { items } = (await apiServer().get('/api/v1/pods')).body as { readonly items: readonly Pod[] }
  const lines = items.map(({ metadata, status }) => {
    const containers = (status.containerStatuses ?? []).map(
      ({ ready, state, restartCount }) =>
        `${state?.waiting?.reason ?? (ready ? 'ready' : 'not ready')} after ${restartCount} restarts`,
    )
    return `${metadata.namespace}/${metadata.name}: ${[status.phase, ...containers].join(', ')}`
  })
  last = { atMs: Date.now(), text: lines.join('\n') }
  return last.text
}

limitStalledPolls({ timeout: 600_000, interval: 500, surroundings: podStates })
