import type { Replica } from '../../dashboard-state.ts'
import { Ago } from '../parts/ago.tsx'

/** Says how the previous run of a replica has ended, which its probe cannot know. Nothing if its state says so already. */
export function LastEnd({ replica: { lastEnd, detail } }: { readonly replica: Replica }) {
  if (lastEnd === undefined || detail?.includes(lastEnd.detail)) return null
  return (
    <span class="last-end">
      Its previous run {lastEnd.detail} (<Ago atMs={lastEnd.atMs} />
      ).
    </span>
  )
}
