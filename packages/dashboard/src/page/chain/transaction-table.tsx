import { useState } from 'preact/hooks'
import type { TransactionRow } from '../../chain-records.ts'
import { Hash } from '../parts/hash.tsx'
import { Columns } from '../parts/panel.tsx'
import { linkTo } from '../route.ts'
import { amountText, numberText } from '../words.ts'

/** A block may hold thousands: the page shows so many at a time. */
const pageSize = 20

/** Transactions, page by page: of one block, or with `subject` of an address. */
export function TransactionTable(options: {
  readonly transactions: readonly TransactionRow[]
  /** In lower case. */
  readonly subject?: string
}) {
  const { transactions, subject } = options
  const [page, setPage] = useState(0)
  const first = page * pageSize
  const last = Math.min(transactions.length, first + pageSize)
  if (transactions.length === 0) return null
  const party = (address: string) => (address.toLowerCase() === subject ? 'this address' : <Hash hash={address} />)
  return (
    <>
      <table class="transactions">
        <Columns
          names={['Transaction', 'From', 'To', 'Call', 'Amount', ...(subject ? ['Block'] : [])]}
          details={['Call', 'Block']}
        />
        <tbody>
          {transactions.slice(first, last).map(({ hash, from, to, call, valueWei, height }) => (
            <tr key={hash}>
              <td>
                <Hash hash={hash} />
              </td>
              <td>{party(from)}</td>
              <td>{to === null ? 'new contract' : party(to)}</td>
              <td class="call">{call}</td>
              <td>{amountText(valueWei)}</td>
              {subject !== undefined && (
                <td class="detail">
                  {height === null ? 'pool' : <a href={linkTo('chain', height)}>{numberText(height)}</a>}
                </td>
              )}
            </tr>
          ))}
        </tbody>
      </table>
      {transactions.length > pageSize && (
        <nav class="buttons" aria-label="Transactions">
          <button type="button" disabled={page === 0} onClick={() => setPage(page - 1)}>
            Previous
          </button>
          <span class="faint">
            {numberText(first + 1)} to {numberText(last)} of {numberText(transactions.length)}
          </span>
          <button type="button" disabled={last === transactions.length} onClick={() => setPage(page + 1)}>
            Next
          </button>
        </nav>
      )}
    </>
  )
}
