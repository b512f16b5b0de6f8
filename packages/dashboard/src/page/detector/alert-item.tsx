import { useMemo } from 'preact/hooks'
import type { ShownAlert } from '../../dashboard-state.ts'
import { Ago } from '../parts/ago.tsx'
import { linkTo } from '../route.ts'
import { isOpen, isSerious } from './open-alerts.ts'

/** A browser would break the line after the ellipsis. */
const shortenedHash = /(0x[0-9a-f]+…[0-9a-f]+)/
const verdicts = { attack: 'confirmed', benign: 'dismissed' } as const

/** Open alerts about live chains come first, and among them those that the detector is surest of. */
export function byUrgency(one: ShownAlert, other: ShownAlert): number {
  const rankOf = (alert: ShownAlert) => (!isOpen(alert) ? 2 : isSerious(alert) ? 0 : 1)
  return rankOf(one) - rankOf(other) || other.score - one.score
}

/** Shows one alert in a sentence, which leads to its view. */
export function AlertItem({ alert, component }: { readonly alert: ShownAlert; readonly component: string }) {
  return useMemo(() => {
    const { severity, explanation, atMs, label, source, isFromFile } = alert
    return (
      <li class={label === undefined ? '' : 'settled'}>
        <a class="alert-link" href={linkTo('detector', component, alert.hash)}>
          <span class={`severity ${label ? 'idle' : isSerious(alert) ? 'bad' : 'warn'}`}>{severity}</span>
          <span class="text">
            {explanation
              .split(shortenedHash)
              .map((part, index) => (index % 2 === 0 ? part : <span class="unbroken">{part}</span>))}
            {label?.note && `\nNote: ${label.note}`}
          </span>
          <span class="faint">
            {label !== undefined && `${verdicts[label.label]} · `}
            {isFromFile && `from ${source}, not this chain · `}
            <Ago atMs={atMs} />
          </span>
        </a>
      </li>
    )
  }, [alert, component])
}
