import { roughDurationText } from '@windlass/interfaces/duration-text'
import { dateText, durationText } from '../words.ts'
import { useNow } from './now.ts'

/** How long ago something was: `5 min ago`; the exact time when pointed at. */
export function Ago({ atMs }: { readonly atMs: number }) {
  const age = useNow() - atMs
  return <Moment atMs={atMs} text={age < 1_500 ? 'now' : `${roughDurationText(age)} ago`} />
}

/** For how long something has been so: `for 5 min` */
export function Age({ sinceMs }: { readonly sinceMs: number }) {
  return <Moment atMs={sinceMs} text={`for ${roughDurationText(useNow() - sinceMs)}`} />
}

/** The same to the second, for what is being watched: `for 3 min 12 s`. Screen readers do not read every change. */
export function Elapsed({ sinceMs }: { readonly sinceMs: number }) {
  return <span aria-live="off">for {durationText(Math.max(0, useNow() - sinceMs))}</span>
}

function Moment({ atMs, text }: { readonly atMs: number; readonly text: string }) {
  return (
    <time dateTime={new Date(atMs).toISOString()} title={dateText(atMs)}>
      {text}
    </time>
  )
}
