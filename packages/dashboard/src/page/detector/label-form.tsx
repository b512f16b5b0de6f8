import { useEffect, useState } from 'preact/hooks'
import type { AlertLabel, ShownAlert } from '../../dashboard-state.ts'
import { ask, type Refusal } from '../ask.ts'
import { useLive } from '../live-state.ts'
import { Ago } from '../parts/ago.tsx'
import { ReadOnly } from '../parts/panel.tsx'
import { useStoredText } from '../parts/stored-text.ts'
import { Refused } from '../parts/waiting.tsx'
import { dateText } from '../words.ts'

const verdicts = { attack: 'Confirmed as an attack', benign: 'Dismissed as harmless' } as const

/** Shows the label of an alert, and lets a person give or change it. A note stays in the browser until the detector has it. */
export function LabelForm({ alert, component }: { readonly alert: ShownAlert; readonly component: string }) {
  const { hash, label: stored } = alert
  const allowsChanges = useLive().state.overview?.allowsChanges === true
  const [refusal, setRefusal] = useState<Refusal>()
  const [draft, setDraft] = useStoredText(`note on ${hash}`)
  const storedNote = stored?.note ?? ''
  const note = draft ?? storedNote
  useEffect(() => {
    if (draft === storedNote) setDraft(undefined)
  }, [draft, storedNote])
  const save = (label: AlertLabel['label']) => {
    setRefusal(undefined)
    // A new note must not make a label last for ever.
    const expiresAtMs = label === stored?.label ? stored.expiresAtMs : undefined
    ask('label', { component, hash, label, note: note || undefined, expiresAtMs }).catch(setRefusal)
  }
  const button = (label: AlertLabel['label'], text: string) => (
    <button type="button" aria-pressed={label === stored?.label} onClick={() => save(label)}>
      {text}
    </button>
  )
  return (
    <form
      class="verdict"
      onSubmit={(event) => {
        event.preventDefault()
        if (stored) save(stored.label)
      }}
    >
      <div role="status">{stored && <StoredLabel label={stored} />}</div>
      <fieldset disabled={!allowsChanges}>
        <legend>Is it an attack? The detector learns from the answer.</legend>
        <input
          type="text"
          aria-label="Why"
          placeholder="Why (optional)"
          maxLength={1_000}
          value={note}
          onInput={({ currentTarget }) => setDraft(currentTarget.value)}
        />
        <div class="buttons">
          {button('attack', 'Confirm: an attack')}
          {button('benign', 'Dismiss: harmless')}
          {note !== storedNote && stored && <button type="submit">Save the note</button>}
          {note !== storedNote && !stored && <span class="faint">Confirm or dismiss to save the note.</span>}
        </div>
      </fieldset>
      {!allowsChanges && <ReadOnly />}
      <Refused refusal={refusal} />
    </form>
  )
}

function StoredLabel({ label: { label, labelledAtMs, author, expiresAtMs, note } }: { readonly label: AlertLabel }) {
  return (
    <p class="notice idle text">
      <strong>{verdicts[label]}</strong>{' '}
      <span class="faint">
        · <Ago atMs={labelledAtMs} />
        {author !== undefined && ` · by ${author}`}
        {expiresAtMs !== undefined && ` · until ${dateText(expiresAtMs)}`}
      </span>
      {note && `\nNote: ${note}`}
    </p>
  )
}
