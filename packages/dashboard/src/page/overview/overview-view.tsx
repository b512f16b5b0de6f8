import type { Chain, DetectorState } from '../../dashboard-state.ts'
import { BlockGrid } from '../chain/block-grid.tsx'
import { chainFindings } from '../chain/chain-findings.ts'
import { AlertItem, byUrgency } from '../detector/alert-item.tsx'
import { useLive } from '../live-state.ts'
import { BuildPanel } from '../parts/build-panel.tsx'
import { Mark } from '../parts/mark.tsx'
import { Panel } from '../parts/panel.tsx'
import { Pending } from '../parts/waiting.tsx'
import { ActionsPanel } from '../releases/actions-panel.tsx'
import { linkTo } from '../route.ts'
import { ComponentsPanel } from './components-panel.tsx'
import { standingFailure } from './headline.ts'
import { HeadlineBanner } from './headline-banner.tsx'
import { BackupsPanel, ClustersPanel, DrillsPanel, EditsNotice, KeysPanel } from './result-panels.tsx'
import { RolloutPanel } from './rollout-panel.tsx'
import { TrafficPanel } from './traffic-panel.tsx'
import { WalletPanels } from './wallet-panels.tsx'

const shownAlerts = 4
const shownNodes = 8

/** Shows everything at a glance; the other views have the details. */
export function OverviewView() {
  const { overview, rollout, traffic, chains = [], detectors = [], actions = [] } = useLive().state
  if (overview === undefined) return <Pending>Loading the release</Pending>
  const isRunning = rollout?.state === 'running'
  const { deploy } = overview
  const failed = deploy && !isRunning ? undefined : standingFailure(rollout, overview)
  // One that did not succeed stays until something else has happened.
  const current = actions.filter(
    ({ status, createdAtMs }, index) =>
      status === 'running' || (index === 0 && status !== 'done' && createdAtMs > (rollout?.startedAtMs ?? 0)),
  )
  return (
    <div class="view">
      <HeadlineBanner overview={overview} failed={failed} />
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
      {rollout != null && !isRunning && !deploy && failed === undefined && <RolloutPanel rollout={rollout} />}
    </div>
  )
}

function AlertsPanel({ detector, isOnly }: { readonly detector: DetectorState; readonly isOnly: boolean }) {
  const { component, alerts, silence, alertsProblem: problem = silence } = detector
  const isStarting = useLive().state.overview?.isChanging === true && problem !== undefined && problem === silence
  return (
    <Panel
      title={isOnly ? 'Alerts' : `Alerts of ${component}`}
      about="The detector reads every transaction. These look like an attack or are very unusual."
      aside={<a href={linkTo('detector')}>All alerts</a>}
    >
      {isStarting && <p class="faint">The detector does not answer yet.</p>}
      {!isStarting && problem !== undefined && <p class="notice warn text">{problem}</p>}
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
        <Mark tone={tone} /> {sentence}
      </p>
      <BlockGrid chain={chain} most={shownNodes} />
    </Panel>
  )
}
