import { useMemo, useState } from 'preact/hooks'
import type { Component, Replica, Use } from '../../dashboard-state.ts'
import { ActionButton } from '../actions/action-dialog.tsx'
import { useAnswer } from '../ask.ts'
import { useLive } from '../live-state.ts'
import { Age, Ago } from '../parts/ago.tsx'
import { Mark, type Tone, UseBar } from '../parts/mark.tsx'
import { bytesText, countText, cpuText } from '../words.ts'
import { LogButton } from './log-button.tsx'

const tones = { ready: 'good', progressing: 'busy', failed: 'bad', unknown: 'warn' } as const
const words = { progressing: 'not ready yet', failed: 'failed', unknown: 'unknown' }
/** Kinds without `replicas` in the stack file. The services and nodes that users' files define have no kind. */
const withoutCount: ReadonlySet<string> = new Set(['job', 'manifests', 'chart', 'compose'])

/** Replicas that serve, of those wanted: during an update there may be more. */
export function readyReplicas({ wanted, replicas }: Component): number {
  return Math.min(wanted, replicas.filter(({ state }) => state === 'ready').length)
}

/** Whether all of it runs. Nothing is left of a job that is done. */
export function isWhole(component: Component): boolean {
  const { kind, wanted, replicas } = component
  if (replicas.some(({ state }) => state === 'failed' || state === 'unknown')) return false
  return readyReplicas(component) === wanted || (kind === 'job' && replicas.length === 0)
}

/** A component, and below it its replicas when it is open. */
export function ComponentRows(options: {
  readonly component: Component
  readonly isOpen: boolean
  /** Whether it is known what runs of it. */
  readonly isRead: boolean
}) {
  const { component, isOpen, isRead } = options
  const [chosen, setChosen] = useState<boolean>()
  const open = chosen ?? (isOpen || !isWhole(component))
  const isChanging = useLive().state.rollout?.state === 'running'
  // An unchanged component is the same object: it is not drawn again.
  return useMemo(() => {
    const { name, kind, runs, wanted, replicas } = component
    const ready = readyReplicas(component)
    const restarts = replicas.reduce((sum, replica) => sum + replica.restarts, 0)
    const releases = [...new Set(replicas.map(({ release }) => release ?? '?'))]
    if (!runs && replicas.length === 0)
      return (
        <tr class="component">
          <th scope="row">
            {name}
            {kind !== undefined && <span class="faint"> {kind}</span>}
          </th>
          <td colSpan={6} class="faint">
            settings of the cluster, without replicas
          </td>
        </tr>
      )
    return (
      <>
        <tr class="component">
          <th scope="row">
            <button type="button" class="expander" aria-expanded={open} onClick={() => setChosen(!open)}>
              {name}
            </button>
            {kind !== undefined && <span class="faint"> {kind}</span>}
          </th>
          <td>
            <Mark tone={isRead ? toneOf(component, ready, isChanging) : 'busy'} /> {isRead ? ready : '…'} of {wanted}
            <Restarted times={restarts} />
          </td>
          <td class={`detail ${restarts > 0 ? 'warn' : ''}`}>{isRead ? restarts : '–'}</td>
          <td class="cpu">
            <UseBar use={sum(replicas.map(({ cpu }) => cpu))} text={cpuText} />
          </td>
          <td class="memory">
            <UseBar use={sum(replicas.map(({ memory }) => memory))} text={bytesText} />
          </td>
          <td class="detail">{releases.join(', ')}</td>
          <td>
            {kind !== undefined && !withoutCount.has(kind) && component.phase !== 'new version' && (
              <ActionButton action={{ kind: 'scale', component: name, replicas: wanted }} label={`Scale ${name}`}>
                Scale
              </ActionButton>
            )}
          </td>
        </tr>
        {open &&
          replicas.map((replica) => (
            <ReplicaRow key={replica.name} component={name} replica={replica} isJob={kind === 'job'} />
          ))}
      </>
    )
  }, [component, open, isChanging, isRead])
}

function toneOf(component: Component, ready: number, isChanging: boolean): Tone {
  if (isWhole(component)) return 'good'
  if (ready > 0) return 'warn'
  return isChanging ? 'busy' : 'bad'
}

function ReplicaRow(options: { readonly component: string; readonly replica: Replica; readonly isJob: boolean }) {
  const { component, replica, isJob } = options
  const { name, ordinal, state, detail, sinceMs, release, restarts, lastEnd, cpu, memory, addresses } = replica
  const ports = Object.entries(addresses)
  return (
    <>
      <tr class={`replica ${detail === undefined ? '' : 'troubled'}`}>
        <th scope="row">
          {name}
          {ports.length > 0 && <span class="ports">{ports.map(([port, at]) => `${port} ${at}`).join(' · ')}</span>}
        </th>
        <td>
          <Mark tone={tones[state]} label={state} />{' '}
          {state === 'ready' ? (
            <span class="faint age">
              <Age sinceMs={sinceMs} />
            </span>
          ) : (
            words[state]
          )}
          <Restarted times={restarts} />
        </td>
        <td class={`detail ${restarts > 0 ? 'warn' : ''}`}>{restarts}</td>
        <td class="cpu">
          <UseBar use={cpu} text={cpuText} />
        </td>
        <td class="memory">
          <UseBar use={memory} text={bytesText} />
        </td>
        <td class="detail">{release ?? '?'}</td>
        <td>
          <LogButton component={component} replica={ordinal} name={name} />
        </td>
      </tr>
      {detail !== undefined && (
        <tr class="trouble">
          <td colSpan={7}>
            {detail}
            {restarts > 0 && !detail.includes('\n') && <LastLines component={component} replica={replica} />}
          </td>
        </tr>
      )}
      {detail === undefined && lastEnd !== undefined && !isJob && (
        <tr class="trouble">
          <td colSpan={7} class="faint">
            Started again <Ago atMs={lastEnd.atMs} />: before, it {lastEnd.detail}
          </td>
        </tr>
      )}
    </>
  )
}

const shownLines = 5

/** Why a program keeps ending is in the log of its last run, while its probe only says that it does not answer. */
function LastLines({ component, replica }: { readonly component: string; readonly replica: Replica }) {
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

/** On a phone, which has no room for a column of mostly zeros. */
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
