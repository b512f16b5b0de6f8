import { roleText } from '@windlass/interfaces/role-text'
import type { ShownAlert } from '../../dashboard-state.ts'
import { useAnswer } from '../ask.ts'
import { newestBlocks } from '../chain/chain-findings.ts'
import { AddressFacts } from '../chain/found-panel.tsx'
import { useLive } from '../live-state.ts'
import { Ago } from '../parts/ago.tsx'
import { Hash } from '../parts/hash.tsx'
import { NoneInRelease } from '../parts/none-in-release.tsx'
import { Facts, Panel } from '../parts/panel.tsx'
import { Notice } from '../parts/prose.tsx'
import { Pending, Waiting } from '../parts/waiting.tsx'
import { linkTo } from '../route.ts'
import { amountText, countText } from '../words.ts'
import { LabelForm } from './label-form.tsx'
import { whyUnread } from './open-alerts.ts'

/** Shows one alert on its own. */
export function AlertView({ component, hash }: { readonly component: string; readonly hash: string }) {
  const { detectors } = useLive().state
  const detector = detectors?.find((one) => one.component === component)
  const alert = detector?.alerts.find((one) => one.hash === hash)
  const unread = detector && whyUnread(detector)
  const back = <a href={linkTo('detector')}>All alerts</a>
  return (
    <div class="view">
      <h1 class="title">Alert</h1>
      {detectors === undefined && <Pending>Asking the detector</Pending>}
      {detectors?.length === 0 && <NoneInRelease kind="detector" />}
      <Notice tone="warn" text={unread} />
      {Boolean(detectors?.length) && !alert && !unread && <p>The detector does not list this alert. {back}</p>}
      {alert && (
        <Panel title={`Severity: ${alert.severity}`} class="wide" aside={back}>
          <p class="text">{alert.explanation}</p>
          <Notice tone="warn" text={alert.nextStep} />
          <AlertDetail alert={alert} component={component} />
        </Panel>
      )}
    </div>
  )
}

/** The transaction of an alert, the history of its addresses, and the buttons that label it. */
function AlertDetail({ alert, component }: { readonly alert: ShownAlert; readonly component: string }) {
  const { hash, from, to, valueWei, detector, score, source, addresses = [], atMs } = alert
  const { chains = [] } = useLive().state
  // A detector may follow public chains too, so only the nodes can tell whether the transaction is on one of ours.
  const asked = useAnswer('search', { text: hash }, (found) =>
    found && 'component' in found ? undefined : newestBlocks(chains),
  )
  const found = asked.state === 'answered' ? asked.answer : undefined
  const chain = found && 'component' in found ? found.component : undefined
  const shown = (text: string) => <Hash hash={text} isLinked={chain !== undefined} />
  const subject = alert.isBlock
    ? { Block: shown(hash) }
    : {
        Transaction: shown(hash),
        From: shown(from),
        To: to === null ? 'new contract' : shown(to),
        Amount: amountText(valueWei),
      }
  return (
    <div>
      <Facts
        facts={{
          ...subject,
          ...Object.fromEntries(
            addresses.map(({ role, address }) => [`As ${roleText(role, detector)}`, shown(address)]),
          ),
          Raised: <Ago atMs={atMs} />,
          'Found by': detector,
          Score: score.toFixed(2),
          Source: source,
        }}
      />
      <LabelForm alert={alert} component={component} />
      <OtherAlerts alert={alert} component={component} />
      <Waiting asked={asked}>
        {(answer) => {
          if (answer.kind === 'block') return null
          if (answer.kind === 'unknown') return <p class="faint text">{answer.reason}</p>
          if (chain === undefined)
            return (
              <p class="faint">
                This {alert.isBlock ? 'block' : 'transaction'} is on no chain of this release
                {source !== undefined && `: it came from ${source}`}.
              </p>
            )
          return (
            <>
              <AddressHistory title="The sender" address={from} chain={chain} />
              {to !== null && <AddressHistory title="The receiver" address={to} chain={chain} />}
            </>
          )
        }}
      </Waiting>
    </div>
  )
}

const shownAlerts = 5

/** Further alerts about the same addresses. */
function OtherAlerts({ alert, component }: { readonly alert: ShownAlert; readonly component: string }) {
  const { detectors = [] } = useLive().state
  const { alerts = [] } = detectors.find((detector) => detector.component === component) ?? {}
  const involved = [alert.from, alert.to]
  const others = alerts.filter(
    ({ hash, from, to }) => hash !== alert.hash && (involved.includes(from) || (to !== null && involved.includes(to))),
  )
  if (others.length === 0) return null
  return (
    <details>
      <summary>{countText(others.length, 'other alert')} with these addresses</summary>
      <ul>
        {others.slice(0, shownAlerts).map(({ hash, explanation, atMs }) => (
          <li key={hash} class="text">
            {explanation}{' '}
            <span class="faint">
              <Ago atMs={atMs} />
            </span>
          </li>
        ))}
      </ul>
    </details>
  )
}

function AddressHistory(options: { readonly title: string; readonly address: string; readonly chain: string }) {
  const { title, address, chain } = options
  const { chains = [] } = useLive().state
  const asked = useAnswer('search', { text: address, chain }, () => newestBlocks(chains))
  return (
    <details>
      <summary>
        {title} <Hash hash={address} />
      </summary>
      <Waiting asked={asked}>
        {(found) => {
          if (found.kind === 'address') return <AddressFacts address={found.address} />
          return <p class="faint">{'reason' in found ? found.reason : 'This is no address of the chain.'}</p>
        }}
      </Waiting>
    </details>
  )
}
