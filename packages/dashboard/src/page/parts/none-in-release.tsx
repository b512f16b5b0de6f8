import { useLive } from '../live-state.ts'

/** Says why a view has nothing to show. A stack that is down may well have a chain or a detector. */
export function NoneInRelease({ kind }: { readonly kind: 'chain' | 'detector' }) {
  const isRunning = useLive().state.overview?.release !== undefined
  return (
    <p class="faint">{isRunning ? `This release has no ${kind}.` : `No release runs, so no ${kind} can be asked.`}</p>
  )
}
