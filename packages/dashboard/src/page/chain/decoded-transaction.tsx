import type { Decoded, DecodedField, DecodedTransaction, NamedAddress, ShownEvent } from '../../decoded-records.ts'
import { Hash } from '../parts/hash.tsx'
import { Columns } from '../parts/panel.tsx'
import { countText, numberText } from '../words.ts'

/** The error, the call, the token transfers and the events of a transaction, of which there are `events` in all. */
export function DecodedParts({ decoded, events }: { readonly decoded: DecodedTransaction; readonly events: number }) {
  const { call, error, transfers, moreTransfers, notes } = decoded
  return (
    <>
      {error && (
        <section aria-label="Error">
          <h3>Error</h3>
          <Entry decoded={error} />
        </section>
      )}
      {call && (
        <section aria-label="Call">
          <h3>Call</h3>
          <Entry decoded={call} />
        </section>
      )}
      {transfers.length > 0 && (
        <section aria-label="Token transfers">
          <h3>{countText(transfers.length + moreTransfers, 'token transfer')}</h3>
          <Transfers transfers={transfers} />
          <More count={moreTransfers} />
        </section>
      )}
      {events > 0 && (
        <section aria-label="Events">
          <h3>{countText(events, 'event')}</h3>
          {decoded.events.map((event, index) => (
            <Event key={index} event={event} />
          ))}
          <More count={events - decoded.events.length} />
        </section>
      )}
      {notes.length > 0 && <p class="notes text">{notes.join('\n')}</p>}
    </>
  )
}

/** An address with the name of its contract. Any contract can claim a symbol, so that is never shown as its name. */
export function ContractLink({ contract }: { readonly contract: NamedAddress }) {
  const { address, name, implementation } = contract
  return (
    <>
      {name !== undefined && `${name} `}
      <Hash hash={address} />
      {implementation !== undefined && <span class="faint"> (proxy)</span>}
    </>
  )
}

function Transfers({ transfers }: Pick<DecodedTransaction, 'transfers'>) {
  const party = (address: string, none: string) => (/^0x0+$/.test(address) ? none : <Hash hash={address} />)
  return (
    <table class="transfers">
      <Columns names={['Amount', 'Token', 'From', 'To']} />
      <tbody>
        {transfers.map(({ amount, token, from, to }, index) => (
          <tr key={index}>
            <th scope="row" class="text">
              <bdi dir="ltr">{amount}</bdi>
            </th>
            <td data-label="Token">
              <ContractLink contract={token} />
            </td>
            <td data-label="From">{party(from, 'minted')}</td>
            <td data-label="To">{party(to, 'burned')}</td>
          </tr>
        ))}
      </tbody>
    </table>
  )
}

function Event({ event }: { readonly event: ShownEvent }) {
  const { emitter, decoded, topics, data } = event
  if (decoded) return <Entry decoded={decoded} emitter={emitter} />
  const fields = topics.map((text, index) => ({ name: `topic ${index}`, type: '', text }))
  const raw = [...fields, { name: 'data', type: '', text: data }]
  return <Entry decoded={{ name: 'Unknown event', fields: raw, more: 0, alternatives: [] }} emitter={emitter} />
}

function Entry({ decoded, emitter }: { readonly decoded: Decoded; readonly emitter?: NamedAddress }) {
  const { name, fields, more, guessedFrom, alternatives } = decoded
  return (
    <div class="decoded">
      <p>
        <strong>{name}</strong>
        {emitter && (
          <>
            {' from '}
            <ContractLink contract={emitter} />
          </>
        )}
        {guessedFrom !== undefined && <span class="faint"> by the ABI of {guessedFrom}</span>}
      </p>
      {fields.length > 0 && (
        <dl>
          {fields.map((field, index) => (
            <Field key={index} field={field} />
          ))}
        </dl>
      )}
      <More count={more} />
      {alternatives.length > 0 && <p class="warn">The data also fits {alternatives.join('; ')}.</p>}
    </div>
  )
}

function Field({ field }: { readonly field: DecodedField }) {
  const { name, type, text, amount, isHashed } = field
  const remark = isHashed ? 'only its hash is logged' : amount
  return (
    <>
      <dt>
        {name} <small>{type}</small>
      </dt>
      <dd class="text">
        {type === 'address' ? <Hash hash={text} /> : <code>{text}</code>}
        {remark !== undefined && (
          <span class="faint">
            {' ('}
            <bdi dir="ltr">{remark}</bdi>)
          </span>
        )}
      </dd>
    </>
  )
}

function More({ count }: { readonly count: number }) {
  return count > 0 ? <p class="faint">{numberText(count)} more are not shown.</p> : null
}
