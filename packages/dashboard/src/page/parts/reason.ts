import type { Reason } from '../../dashboard-state.ts'
import type { Tone } from './mark.tsx'

export function toneOf(state: Reason['state']): Tone {
  return state === 'unhealthy' ? 'bad' : 'warn'
}
