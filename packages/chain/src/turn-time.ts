import { setImmediate } from 'node:timers/promises'

/** Maximum computing time of a task before it yields to the rest of the process. */
export const turnMs = 20

/** Returns the CPU time of this thread. Limits count it, so that nothing times out because other programs keep the machine busy. */
export function cpuMs(): number {
  const { user, system } = process.threadCpuUsage()
  return (user + system) / 1_000
}

/**
 * Tasks that wait to begin, by client. The oldest and the newest of a client begin alternately: a short call does not wait for a
 * hundred long ones before it, and none waits for ever.
 */
const beginning = new Map<string, { readonly tasks: (() => void)[]; readonly isNewestNext: boolean }>()
/** Tasks that wait to go on. */
const begun: (() => void)[] = []
let isGivingTurns = false

/**
 * Lets the process handle what waits, for as long as a turn at most. The event loop accepts only one new connection each time
 * around, so a client behind a hundred others would have to wait for a hundred tasks.
 */
export async function handleEvents(): Promise<void> {
  let endMs: number | undefined
  let handled: number
  do {
    handled = performance.nodeTiming.uvMetricsInfo.events
    await setImmediate()
    // The first time around includes the task that has just got its turn.
    endMs ??= performance.now() + turnMs
  } while (performance.nodeTiming.uvMetricsInfo.events > handled && performance.now() < endMs)
}

/** Gives turns to one task at a time: to one that begins, of each client in turn, then to one that goes on. */
async function giveTurns(): Promise<void> {
  if (isGivingTurns) return
  isGivingTurns = true
  while (beginning.size > 0 || begun.length > 0) {
    await handleEvents()
    const [first] = beginning
    if (first !== undefined) {
      const [client, waiting] = first
      beginning.delete(client)
      const begin = waiting.isNewestNext ? waiting.tasks.pop() : waiting.tasks.shift()
      if (waiting.tasks.length > 0) beginning.set(client, { ...waiting, isNewestNext: !waiting.isNewestNext })
      begin?.()
      if (begun.length > 0) await handleEvents()
    }
    begun.shift()?.()
  }
  isGivingTurns = false
}

/** The computing time of a task until it has to yield: `if (turn.isOver) await turn.next()`. */
export class Turn {
  #endMs = performance.now() + turnMs

  get isOver(): boolean {
    return performance.now() > this.#endMs
  }

  /** Lets other work run. A short request waits for one long task and not for all. `client` is that of a task that has not begun. */
  async next(client?: string): Promise<void> {
    await new Promise<void>((resume) => {
      if (client === undefined) begun.push(resume)
      else if (beginning.has(client)) beginning.get(client)?.tasks.push(resume)
      else beginning.set(client, { tasks: [resume], isNewestNext: false })
      void giveTurns()
    })
    this.restart()
  }

  /** Goes on without waiting for the turns of calls. */
  async afterEvents(): Promise<void> {
    await handleEvents()
    this.restart()
  }

  restart(): void {
    this.#endMs = performance.now() + turnMs
  }
}

/** The turn of whichever call or block the EVM executes. */
export const evmTurn = new Turn()
