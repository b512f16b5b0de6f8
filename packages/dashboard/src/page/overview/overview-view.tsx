import { useMemo } from 'preact/hooks'
import type { Chain, DetectorState, Traffic } from '../../dashboard-state.ts'
import { ResultNotice } from '../actions/result-notice.tsx'
import { useAnswer } from '../ask.ts'
import { BlockGrid } from '../chain/block-grid.tsx'
import { chainFindings } from '../chain/chain-findings.ts'
import { AlertItem, byUrgency } from '../detector/alert-item.tsx'
import { whyUnread } from '../detector/open-alerts.ts'
import { type Backdrop, TimeChart } from '../events/time-chart.tsx'
import { useLive } from '../live-state.ts'
import { BuildPanel } from '../parts/build-panel.tsx'
import { CopiedText } from '../parts/copied-text.tsx'
import { Mark } from '../parts/mark.tsx'
import { Facts, Panel } from '../parts/panel.tsx'
import { Notice, Prose } from '../parts/prose.tsx'
import { Pending } from '../parts/waiting.tsx'
import { ActionsPanel } from '../releases/actions-panel.tsx'
import { linkTo } from '../route.ts'
import { countText } from '../words.ts'
import { ComponentsPanel } from './components-panel.tsx'
import { standingFailure } from './headline.ts'
import { HeadlineBanner } from './headline-banner.tsx'
import { BackupsPanel, ClustersPanel, DrillsPanel, EditsNotice, KeysPanel } from './result-panels.tsx'
import { RolloutPanel } from './rollout-panel.tsx'

const shownAlerts = 4
const shownNodes = 8

/** Shows everything at a glance; the other views have the details. */
export function OverviewView() {
  const { overview, rollout, traffic, chains = [], detectors = [], actions = [] } = useLive().state
  if (overview === undefined) return <Pending>Loading the release</Pending>
  const isRunning = rollout?.state === 'running'
  const { deploy } = overview
  const failed = deploy && !isRunning ? undefined : standingFailure(rollout, overview)
  // That a release was verified says nothing about a stack that is stopped.
  const isSettled = !isRunning && !deploy && failed === undefined && !overview.isStopped
  // One that did not succeed stays until something else has happened.
  const current = actions.filter(
    ({ status, createdAtMs }, index) =>
      status === 'running' || (index === 0 && status !== 'done' && createdAtMs > (rollout?.startedAtMs ?? 0)),
  )
  return (
    <div class="view">
      <HeadlineBanner overview={overview} failed={failed} />
      <ResultNotice />
      {deploy?.build && <BuildPanel build={deploy.build} />}
      {!isRunning && !deploy?.isRunning && <EditsNotice />}
      <ClustersPanel />
      <ActionsPanel actions={current} />
      {isRunning && <RolloutPanel rollout={rollout} />}
      {overview.components.length > 0 && <ComponentsPanel {...overview} failed={failed} />}
      {traffic && <TrafficPanel traffic={traffic} />}
      <KeysPanel keys={overview.keys} />
      {chains.length + detectors.length > 0 && (
        <div class="side">
          {chains.map((chain) => (
            <ChainPanel key={chain.component} chain={chain} isOnly={chains.length === 1} />
          ))}
          {detectors.map((detector) => (
            <AlertsPanel key={detector.component} detector={detector} isOnly={detectors.length === 1} />
          ))}
        </div>
      )}
      <BackupsPanel />
      <DrillsPanel />
      {chains.length > 0 && overview.isChanging !== true && <WalletPanels />}
      {rollout != null && isSettled && <RolloutPanel rollout={rollout} />}
    </div>
  )
}

function AlertsPanel({ detector, isOnly }: { readonly detector: DetectorState; readonly isOnly: boolean }) {
  const { component, alerts, silence } = detector
  const problem = whyUnread(detector)
  const isStarting = useLive().state.overview?.isChanging === true && silence !== undefined
  return (
    <Panel
      title={isOnly ? 'Alerts' : `Alerts of ${component}`}
      about="The detector reads every transaction. These look like an attack or are very unusual."
      aside={<a href={linkTo('detector')}>All alerts</a>}
    >
      {isStarting && <p class="faint">The detector does not answer yet.</p>}
      {!isStarting && <Notice tone="warn" text={problem} />}
      {problem === undefined && alerts.length === 0 && <p class="faint">No alert yet.</p>}
      <ul class="alerts" aria-label="Alerts">
        {alerts
          .toSorted(byUrgency)
          .slice(0, shownAlerts)
          .map((alert) => (
            <AlertItem key={alert.hash} alert={alert} component={component} />
          ))}
      </ul>
    </Panel>
  )
}

function ChainPanel({ chain, isOnly }: { readonly chain: Chain; readonly isOnly: boolean }) {
  const { tone, sentence } = chainFindings(chain, useLive().state.overview)
  return (
    <Panel
      title={isOnly ? 'Chain' : `Chain ${chain.component}`}
      about="Each row is a node, each box a block that it has, the newest on the right. The number in a box counts its transactions."
      aside={<a href={linkTo('chain')}>Blocks and nodes</a>}
    >
      <p class="finding">
        <Mark tone={tone} />{' '}
        <span class="text">
          <Prose text={sentence} />
        </span>
      </p>
      <BlockGrid chain={chain} most={shownNodes} />
    </Panel>
  )
}

/** Shows what a wallet or a library needs to use the chains of this machine. */
function WalletPanels() {
  const asked = useAnswer('access', {})
  if (asked.state !== 'answered') return null
  return (
    <>
      {asked.answer.map(({ component, rpc, chainId, mnemonic, accounts }) => (
        <Panel key={component} title="Connect a wallet" aside={component} class="wide wallet">
          {accounts.length > 0 && (
            <p class="about">The accounts have development ether. Their keys are public: use them only here.</p>
          )}
          <Facts facts={copied({ 'JSON-RPC': rpc, 'Chain ID': String(chainId), Mnemonic: mnemonic })} />
          {accounts.length > 0 && (
            <details>
              <summary>Accounts and their keys</summary>
              {accounts.map(({ address, privateKey }, index) => (
                <Facts
                  key={address}
                  facts={copied({ [`Account ${index + 1}`]: address, [`Key ${index + 1}`]: privateKey })}
                />
              ))}
            </details>
          )}
        </Panel>
      ))}
    </>
  )
}

function copied(texts: Readonly<Record<string, string | undefined>>) {
  const shown = Object.entries(texts).flatMap(([name, text]) => (text ? [{ name, text }] : []))
  return Object.fromEntries(shown.map(({ name, text }) => [name, <CopiedText key={name} text={text} />]))
}

const minuteMs = 60_000

/** Plots the requests of real clients and the share of errors, for each route. */
function TrafficPanel({ traffic }: { readonly traffic: Traffic }) {
  const { timesMs, routes } = traffic
  const { releases } = useLive().state
  const backdrop = useMemo((): Backdrop => {
    const fromMs = (timesMs[0] ?? 0) - minuteMs
    const marks = (releases ?? []).flatMap(({ number, createdAtMs: atMs }) => (atMs >= fromMs ? { number, atMs } : []))
    return { fromMs, toMs: (timesMs.at(-1) ?? 0) + minuteMs, releases: marks, problems: [] }
  }, [traffic, releases])
  const plots = {
    'Requests per minute': routes.map(({ name, requests }) => ({ name, values: requests })),
    'Errors, in percent': routes.map(({ name, requests, errors }) => ({
      name,
      values: requests.map((count, index) => (count === 0 ? null : percentOf(errors[index] ?? 0, count))),
    })),
  }
  const marked = backdrop.releases.map(({ number }) => number).join(', ') || 'none'
  const totals = routes.map(({ name, requests, errors }) => [
    name,
    `${countText(sumOf(requests), 'request')}, ${percentOf(sumOf(errors), sumOf(requests))} % errors`,
  ])
  return (
    <Panel
      title="What clients get"
      class="wide"
      about="These are the responses of the ingress, without Windlass's test requests. An error has a status of 500 or above. A numbered line is a release."
      aside={`the last ${timesMs.length} min`}
    >
      <Facts facts={Object.fromEntries(totals)} />
      <div class="side">
        {Object.entries(plots).map(([title, lines]) => (
          <div key={title}>
            <h3>{title}</h3>
            <TimeChart
              timesMs={timesMs}
              lines={lines}
              backdrop={backdrop}
              isFromZero={true}
              label={`${title}; now: ${lines.map(({ name, values }) => `${name} ${values.at(-1) ?? 'none'}`).join(', ')}; releases: ${marked}`}
            />
          </div>
        ))}
      </div>
    </Panel>
  )
}

function sumOf(counts: readonly number[]): number {
  return counts.reduce((sum, count) => sum + count, 0)
}

/** Rounds up, so that a few errors do not look like none. */
function percentOf(part: number, whole: number): number {
  return Math.ceil((100 * part) / whole)
}
