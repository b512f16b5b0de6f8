import { sizeText } from '@windlass/interfaces/wording'
import { type ComponentChildren, Fragment } from 'preact'
import { useMemo, useState } from 'preact/hooks'
import type { Component, Replica, Rollout, Use } from '../../dashboard-state.ts'
import { ActionButton } from '../actions/action-dialog.tsx'
import { useAnswer } from '../ask.ts'
import { useLive } from '../live-state.ts'
import { Age } from '../parts/ago.tsx'
import { CopiedText } from '../parts/copied-text.tsx'
import { Mark, type Tone, UseBar } from '../parts/mark.tsx'
import { toneOf } from '../parts/reason.ts'
import { countText, cpuText } from '../words.ts'
import { isPermanent, isStopped, isWhole, readyReplicas } from './component-state.ts'
import { LastEnd } from './last-end.tsx'
import { LogButton } from './log-button.tsx'

const states: Readonly<Record<Replica['state'], { readonly tone: Tone; readonly word: string }>> = {
  ready: { tone: 'good', word: 'running' },
  done: { tone: 'good', word: 'done' },
  stopped: { tone: 'idle', word: 'stopped' },
  progressing: { tone: 'busy', word: 'not ready' },
  failed: { tone: 'bad', word: 'failed' },
  unknown: { tone: 'warn', word: 'unknown' },
}
/** These phases say more about a component than its kind. */
const shownPhases: ReadonlySet<string> = new Set(['new version', 'left over', 'external'])

/** Shows a component in one row. Several replicas open below it, by themselves if one has trouble. */
export function ComponentRows(options: {
  readonly component: Component
  /** Whether it is known what runs of it. */
  readonly isRead: boolean
  /** The state of the newest release, if that has failed in this component. */
  readonly failedIn: Rollout['state'] | undefined
}) {
  const { component, isRead, failedIn } = options
  const [chosen, setChosen] = useState<boolean>()
  const { rollout, overview, actions = [] } = useLive().state
  const isChanging =
    rollout?.state === 'running' || actions.some(({ status, isDrill }) => status === 'running' && !isDrill)
  const allowsChanges = overview?.allowsChanges === true
  const isChecking = overview?.state === 'checking'
  // An unchanged component is the same object: it is not drawn again.
  return useMemo(() => {
    const { name, kind, phase, wanted, replicas, links, canScale } = component
    const only = wanted <= 1 && replicas.length === 1 ? replicas[0] : undefined
    const hasSeveral = only === undefined && replicas.length > 0
    const hasTrouble =
      (!isWhole(component) && !isStopped(component)) ||
      replicas.some(({ lastEnd, hasProblem }) => lastEnd || hasProblem)
    const isOpen = hasSeveral && (chosen ?? hasTrouble)
    const hasPrograms = replicas.length > 0 && phase !== 'external'
    const canSwitch = allowsChanges && hasPrograms && isPermanent(component) && !shownPhases.has(phase)
    // During a change, replicas start and stop as planned.
    const problemTone = component.problem && !isChanging ? toneOf(component.problem) : undefined
    // A replica that runs is not green until it has been checked.
    const alarm = problemTone ?? (isChecking && component.runs && isWhole(component) ? 'idle' : undefined)
    // A rollback puts back the earlier run of a job, which is done.
    const isFailedJob = failedIn !== undefined && kind === 'job'
    // The headline has the error of the release. After a rollback, an error is a new one.
    const isExplained = failedIn !== undefined && failedIn !== 'rolled-back'
    const troubleOf = (replica: Replica) => !isExplained && <TroubleRow component={name} replica={replica} />
    const state = only ? (
      <ReplicaState replica={only} alarm={alarm} />
    ) : (
      <Count component={component} isRead={isRead} isChanging={isChanging} alarm={alarm} />
    )
    return (
      <>
        <tr class="component">
          <th scope="row">
            {hasSeveral ? (
              <button type="button" class="expander" aria-expanded={isOpen} onClick={() => setChosen(!isOpen)}>
                {name}
              </button>
            ) : (
              name
            )}{' '}
            <span class="faint">{shownPhases.has(phase) ? phase : kind !== 'service' && kind !== name && kind}</span>{' '}
            {links.map((link) => (
              <a key={link} class="address" href={link} target="_blank" rel="noreferrer">
                {link.replace(/^https?:\/\/|\/$/g, '')}
              </a>
            ))}
            {only && links.length === 0 && <Ports replica={only} />}
            {Object.entries(component.outputs ?? {}).map(([output, value]) => (
              <div key={output} class="output">
                <span class="faint">{output}</span>
                <CopiedText text={value} />
              </div>
            ))}
          </th>
          <td>
            {isFailedJob ? <State state="failed" /> : state}
            <Lag replicas={replicas} />
            <Restarted times={restartsOf(replicas)} />
          </td>
          <Figures replicas={replicas} />
          <ActionsCell isFoldable={canSwitch}>
            {allowsChanges && canScale && (
              <ActionButton action={{ kind: 'scale', component: name, replicas: wanted }} label={`Scale ${name}`}>
                Scale
              </ActionButton>
            )}
            {canSwitch && <Switches name={name} isOff={isStopped(component)} />}
            {hasPrograms && <LogButton component={name} replica={only?.ordinal} name={name} />}
          </ActionsCell>
        </tr>
        {only && troubleOf(only)}
        {isOpen &&
          replicas.map((replica) => (
            <Fragment key={replica.name}>
              <tr class="replica">
                <th scope="row">
                  {replica.name} <Ports replica={replica} />
                </th>
                <td>
                  <ReplicaState replica={replica} alarm={replica.hasProblem ? alarm : undefined} />
                  <Lag replicas={[replica]} />
                  <Restarted times={replica.restarts} />
                </td>
                <Figures replicas={[replica]} />
                <ActionsCell isFoldable={canSwitch}>
                  {canSwitch && <Switches name={replica.name} isOff={replica.state === 'stopped'} />}
                  {hasPrograms && <LogButton component={name} replica={replica.ordinal} name={replica.name} />}
                </ActionsCell>
              </tr>
              {troubleOf(replica)}
            </Fragment>
          ))}
      </>
    )
  }, [component, chosen, isChanging, isChecking, isRead, failedIn, allowsChanges])
}

/** An `alarm` is the tone of a finding, which overrides that of the state. */
interface Alarmed {
  readonly alarm?: Tone | undefined
}

function Count(
  options: Alarmed & { readonly component: Component; readonly isRead: boolean; readonly isChanging: boolean },
) {
  const { component, isRead, isChanging, alarm } = options
  const { runs, idleState, wanted } = component
  if (!runs && !alarm) return <span class="faint">{idleState ?? 'only settings'}</span>
  if (!runs && alarm)
    return (
      <>
        <Mark tone={alarm} /> {idleState}
      </>
    )
  if (!isRead) return <Mark tone="busy" />
  if (isStopped(component)) return <State state="stopped" alarm={alarm} />
  if (wanted > 0 && !isPermanent(component) && isWhole(component) && !isChanging)
    return <State state="done" alarm={alarm} />
  const ready = readyReplicas(component)
  const lacking = ready > 0 ? 'warn' : isChanging ? 'busy' : 'bad'
  return (
    <>
      <Mark tone={alarm ?? (isWhole(component) ? 'good' : lacking)} /> {ready} of {wanted}
    </>
  )
}

function State({ state, alarm }: Alarmed & Pick<Replica, 'state'>) {
  const { tone, word } = states[state]
  return (
    <>
      {alarm ? <Mark tone={alarm} /> : <Mark tone={tone} label={word} />} {word}
    </>
  )
}

function ReplicaState({ replica: { state, sinceMs }, alarm }: Alarmed & { readonly replica: Replica }) {
  return (
    <>
      <State state={state} alarm={alarm} />{' '}
      {state === 'ready' && (
        <span class="faint age">
          <Age sinceMs={sinceMs} />
        </span>
      )}
    </>
  )
}

/** Shows how far the slowest replica is behind the chain that it follows. */
function Lag({ replicas }: Pick<Component, 'replicas'>) {
  const lags = replicas.flatMap(({ lagBlocks }) => lagBlocks ?? [])
  return lags.length === 0 ? null : <span class="faint"> · {countText(Math.max(...lags), 'block')} behind</span>
}

function Ports({ replica: { addresses } }: { readonly replica: Replica }) {
  const ports = Object.entries(addresses).filter(([port]) => port !== 'metrics')
  return <span class="ports">{ports.map(([port, at]) => `${port} ${at}`).join(' · ')}</span>
}

function Figures({ replicas }: Pick<Component, 'replicas'>) {
  const restarts = restartsOf(replicas)
  return (
    <>
      <td class={`detail ${restarts > 0 ? 'warn' : ''}`}>{replicas.length > 0 && restarts}</td>
      <td class="detail">
        <UseBar use={sum(replicas.map(({ cpu }) => cpu))} text={cpuText} />
      </td>
      <td class="detail">
        <UseBar use={sum(replicas.map(({ memory }) => memory))} text={sizeText} />
      </td>
      <td class="detail">{[...new Set(replicas.map(({ release }) => release ?? '?'))].join(', ')}</td>
    </>
  )
}

/** Holds the buttons of a row. On a phone several would double its height, so they are folded behind one. */
function ActionsCell({ isFoldable, children }: { readonly isFoldable: boolean; readonly children: ComponentChildren }) {
  const [isOpen, setOpen] = useState(false)
  return (
    <td class="actions">
      {isFoldable && (
        <button
          type="button"
          class="unfold"
          aria-label="Actions"
          aria-expanded={isOpen}
          onClick={() => setOpen(!isOpen)}
        >
          …
        </button>
      )}
      {children}
    </td>
  )
}

function Switches({ name, isOff }: { readonly name: string; readonly isOff: boolean }) {
  const button = (kind: 'restart' | 'stop' | 'start', text: string) => (
    <ActionButton key={kind} action={{ kind, name }} label={`${text} ${name}`}>
      {text}
    </ActionButton>
  )
  return <>{isOff ? button('start', 'Start') : [button('restart', 'Restart'), button('stop', 'Stop')]}</>
}

function restartsOf(replicas: readonly Replica[]): number {
  return replicas.reduce((total, { restarts }) => total + restarts, 0)
}

/** Shows the restarts on a phone, which has no room for a column of mostly zeros. */
function Restarted({ times }: { readonly times: number }) {
  return times === 0 ? null : <span class="phone warn"> {countText(times, 'restart')}</span>
}

/** The limit is left out if one replica has none. */
function sum(uses: readonly (Use | undefined)[]): Use | undefined {
  const known = uses.filter((use) => use !== undefined)
  if (known.length === 0) return undefined
  const used = known.reduce((total, use) => total + use.used, 0)
  const limit = known.reduce((total, use) => total + (use.limit ?? Number.NaN), 0)
  return Number.isNaN(limit) ? { used } : { used, limit }
}

const shownLines = 5

interface Troubled {
  readonly component: string
  readonly replica: Replica
}

/** Says below the row of a replica why it is not ready, and how its last run has ended. */
function TroubleRow({ component, replica }: Troubled) {
  const { state, detail, restarts, lastEnd } = replica
  if (detail === undefined && (lastEnd === undefined || state !== 'ready')) return null
  const [reason, ...lines] = detail?.split('\n') ?? []
  return (
    <tr class="trouble">
      <td colSpan={7}>
        <LastEnd replica={replica} />
        {reason}
        {lines.length > 0 && <pre>{lines.slice(-shownLines).join('\n')}</pre>}
        {reason && lines.length === 0 && restarts > 0 && <LastLines component={component} replica={replica} />}
      </td>
    </tr>
  )
}

/** Why a program keeps ending is in the log of its last run, while its probe only says that it does not answer. */
function LastLines({ component, replica }: Troubled) {
  const asked = useAnswer('logs', { component, replica: replica.ordinal, previous: true }, () =>
    String(replica.restarts),
  )
  if (asked.state !== 'answered' || asked.answer.length === 0) return null
  return (
    <>
      <p class="faint">Its last run ended with these lines:</p>
      <pre>{asked.answer.slice(-shownLines).join('\n')}</pre>
    </>
  )
}
