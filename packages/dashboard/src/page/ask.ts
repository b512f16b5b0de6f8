import { useEffect, useRef, useState } from 'preact/hooks'
import type { Answers } from '../answers.ts'

/** An answer of the server that says what is wrong and what to do. */
export class Refusal extends Error {
  readonly hint: string | undefined

  constructor({ message, hint }: { readonly message: string; readonly hint?: string }) {
    super(message)
    this.hint = hint
  }
}

/** Asks the server. Throws a {@link Refusal}. */
export async function ask<Name extends keyof Answers>(
  name: Name,
  question: Answers[Name]['question'],
): Promise<Answers[Name]['answer']> {
  let reply: Response
  try {
    reply = await fetch(`ask/${name}`, {
      method: 'POST',
      headers: { 'content-type': 'application/json' },
      body: JSON.stringify(question),
    })
  } catch {
    throw new Refusal({ message: 'Windlass does not answer.', hint: 'Start `windlass dashboard` again.' })
  }
  if (reply.status === 401)
    throw new Refusal({ message: 'Windlass was started again.', hint: 'Open the address that it printed.' })
  const body = await reply.json()
  if (!reply.ok) throw new Refusal(body)
  return body
}

export type Asked<Answer> =
  | { readonly state: 'asking' }
  | { readonly state: 'answered'; readonly answer: Answer }
  | { readonly state: 'refused'; readonly refusal: Refusal }

/**
 * Asks the server when the component mounts, and again when the question changes.
 *
 * `versionOf` identifies the state that the answer depends on, such as the newest block, or returns `undefined` if the answer
 * is final. A new version refreshes the answer, and the previous one stays visible meanwhile.
 */
export function useAnswer<Name extends keyof Answers>(
  name: Name,
  question: Answers[Name]['question'],
  versionOf: (answer: Answers[Name]['answer'] | undefined) => string | undefined = () => undefined,
): Asked<Answers[Name]['answer']> {
  const [asked, setAsked] = useState<Asked<Answers[Name]['answer']>>({ state: 'asking' })
  const questionKey = JSON.stringify(question)
  const version = versionOf(asked.state === 'answered' ? asked.answer : undefined)
  // A refresh may start several renders after it was requested, and then covers the latest version.
  const versions = useRef({ latest: version, lastAsked: version }).current
  versions.latest = version
  const refresh = useRef(() => {})

  useEffect(() => {
    const lifetime = new AbortController()
    const show = (next: Asked<Answers[Name]['answer']>) => {
      if (lifetime.signal.aborted) return
      // A failed refresh keeps the previous answer.
      setAsked((last) => (next.state === 'refused' && last.state === 'answered' ? last : next))
    }
    const load = () => {
      versions.lastAsked = versions.latest
      return ask(name, question).then(
        (answer) => show({ state: 'answered', answer }),
        (refusal) => show({ state: 'refused', refusal }),
      )
    }
    setAsked({ state: 'asking' })
    refresh.current = startPacedTask(load, lifetime.signal)
    return () => lifetime.abort()
  }, [name, questionKey])

  useEffect(() => {
    if (version !== undefined && version !== versions.lastAsked) refresh.current()
  }, [version])
  return asked
}

/** A task runs for at most this share of the time, so that repeating a slow request does not keep the server busy. */
const busyShare = 0.2

/**
 * Runs `task` at once, and returns a function that requests another run. A pause follows each run, and all requests during a
 * run or its pause lead to a single further run. `signal` cancels that run. `task` must not reject.
 */
function startPacedTask(task: () => Promise<void>, signal: AbortSignal): () => void {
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
