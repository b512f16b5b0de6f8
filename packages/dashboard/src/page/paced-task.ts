/** A task runs for at most this share of the time, so that repeating a slow request does not keep the server busy. */
const busyShare = 0.2

/**
 * Runs `task` at once, and returns a function that requests another run. A pause follows each run, and all requests during a
 * run or its pause lead to a single further run. `signal` cancels that run. `task` must not reject.
 */
export function startPacedTask(task: () => Promise<void>, signal: AbortSignal): () => void {
  let state: 'idle' | 'busy' | 'rerun-requested' = 'idle'
  let pause: ReturnType<typeof setTimeout> | undefined
  signal.addEventListener('abort', () => clearTimeout(pause))

  async function run(): Promise<void> {
    const startedAtMs = performance.now()
    state = 'busy'
    await task()
    const pauseMs = (performance.now() - startedAtMs) * (1 / busyShare - 1)
    if (!signal.aborted) pause = setTimeout(endPause, pauseMs)
  }

  function endPause(): void {
    if (state === 'rerun-requested') void run()
    else state = 'idle'
  }

  void run()
  return () => {
    if (state === 'idle') void run()
    else state = 'rerun-requested'
  }
}
