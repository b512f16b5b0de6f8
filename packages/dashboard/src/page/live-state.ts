import { createContext } from 'preact'
import { useContext, useEffect, useState } from 'preact/hooks'
import type { DashboardState, SectionName } from '../dashboard-state.ts'
import { setServerTime } from './parts/now.ts'

/** The state as far as the page has received it: sections arrive one by one. */
export interface Live {
  readonly state: Partial<DashboardState>
  /** Why a section could not be read the last time; its former value remains. */
  readonly problems: Partial<Record<SectionName, string>>
  /** The server's time when it was last heard. */
  readonly heardAtMs?: number
  /** The same, if the connection is lost. */
  readonly lostAtMs?: number | undefined
}

type News =
  | { readonly section: SectionName; readonly value: DashboardState[SectionName] }
  | { readonly section: SectionName; readonly problem: string }
  /** The server's time. */
  | { readonly atMs: number }
  | { readonly isLost: true }

export const LiveContext = createContext<Live>({ state: {}, problems: {} })

export function useLive(): Live {
  return useContext(LiveContext)
}

/** The server sends something at least every 15 seconds. A dead tunnel or a stopped server keeps the connection open. */
const longestSilenceMs = 45_000
const lookMs = 5_000

/** Follows the state for as long as the page is open. */
export function useServerState(): Live {
  const [live, setLive] = useState<Live>({ state: {}, problems: {} })
  useEffect(() => followServer((news) => setLive((last) => afterNews(last, news))), [])
  return live
}

/**
 * Browsers open only six connections to a server, which as many tabs would use up. So one tab has a connection and tells
 * the others; when it is closed, the next one connects.
 */
function followServer(show: (news: News) => void): void {
  // Each start of the server has another path.
  const name = location.pathname
  const tabs = new BroadcastChannel(name)
  const latest = new Map<string, News>()
  let source: EventSource | undefined
  let heardMs = performance.now()
  const hear = (news: News) => {
    heardMs = performance.now()
    if ('atMs' in news) setServerTime(news.atMs)
    show(news)
  }
  const publish = (news: News) => {
    latest.set('section' in news ? news.section : 'connection', news)
    hear(news)
    tabs.postMessage(news)
  }
  const connect = () => {
    source?.close()
    source = new EventSource('live')
    source.addEventListener('time', ({ data }) => publish({ atMs: Number(data) }))
    source.onmessage = ({ data }) => publish(JSON.parse(data))
    // The browser connects again by itself.
    source.onerror = () => publish({ isLost: true })
  }
  const lead = (steal: boolean): Promise<void> =>
    navigator.locks
      .request(name, { steal }, () => {
        connect()
        return new Promise<void>(() => undefined)
      })
      .catch(() => {
        // Another tab has taken over, because the browser had stopped this one.
        source?.close()
        source = undefined
        return lead(false)
      })
  tabs.onmessage = ({ data }: MessageEvent<News | 'what is known?'>) => {
    if (data !== 'what is known?') hear(data)
    else if (source !== undefined) for (const news of latest.values()) tabs.postMessage(news)
  }
  tabs.postMessage('what is known?')
  void lead(false)
  setInterval(() => {
    if (performance.now() - heardMs < longestSilenceMs) return
    hear({ isLost: true })
    if (source === undefined) void lead(true)
    else connect()
  }, lookMs)
}

function afterNews(last: Live, news: News): Live {
  if ('atMs' in news) return { ...last, heardAtMs: news.atMs, lostAtMs: undefined }
  if ('isLost' in news) return { ...last, lostAtMs: last.lostAtMs ?? last.heardAtMs }
  const { section } = news
  if ('problem' in news) return { ...last, problems: { ...last.problems, [section]: news.problem } }
  const { [section]: _solved, ...problems } = last.problems
  return { ...last, problems, state: { ...last.state, [section]: reuseEqual(last.state[section], news.value) } }
}

/**
 * Returns `next` with every part that equals its counterpart in `last` replaced by it, so that an unchanged part is the
 * same object and need not be drawn again. Both are plain JSON.
 */
export function reuseEqual<Value>(last: unknown, next: Value): Value {
  if (last === next || !isObject(last) || !isObject(next) || Array.isArray(last) !== Array.isArray(next)) return next
  const keys = Object.keys(next)
  let isSame = keys.length === Object.keys(last).length
  const merged: Record<string, unknown> = {}
  for (const key of keys) {
    merged[key] = reuseEqual(last[key], next[key])
    if (merged[key] !== last[key] || !Object.hasOwn(last, key)) isSame = false
  }
  if (isSame) return last as Value
  return (Array.isArray(next) ? Object.values(merged) : merged) as Value
}

function isObject(value: unknown): value is Record<string, unknown> {
  return typeof value === 'object' && value !== null
}
