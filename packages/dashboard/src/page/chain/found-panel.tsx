import { useState } from 'preact/hooks'
import type { AddressDetail, Found } from '../../answers.ts'
import type { BlockDetail, TransactionDetail, TransactionRow } from '../../chain-records.ts'
import type { Chain } from '../../dashboard-state.ts'
import { useAnswer } from '../ask.ts'
import { useLive } from '../live-state.ts'
import { Ago } from '../parts/ago.tsx'
import { CopiedText } from '../parts/copied-text.tsx'
import { Hash } from '../parts/hash.tsx'
import { Columns, Facts, Panel } from '../parts/panel.tsx'
import { Waiting } from '../parts/waiting.tsx'
import { linkTo } from '../route.ts'
import { amountText, countText, listText, numberText } from '../words.ts'
import { hashAt, newestBlocks, replacementOf } from './chain-findings.ts'
import { ContractLink, DecodedParts } from './decoded-transaction.tsx'

const titles = {
  nothing: 'Nothing found',
  unknown: 'Could not ask',
  invalid: 'Search',
  block: 'Block',
  transaction: 'Transaction',
  address: 'Address',
}

/** The block, transaction or address that was searched for, kept up to date. */
export function FoundPanel({ text }: { readonly text: string }) {
  const { chains = [] } = useLive().state
  const chainOf = (answer: Found | undefined) =>
    chains.find(({ component }) => answer !== undefined && 'component' in answer && component === answer.component)
  const asked = useAnswer('search', { text }, (answer) =>
    // A block may be large, and never changes. Only another one can take its place at a height.
    answer?.kind !== 'block'
      ? newestBlocks(chains)
      : text === answer.block.hash
        ? undefined
        : replacementOf(chainOf(answer), answer.block),
  )
  const found = asked.state === 'answered' ? asked.answer : undefined
  const chain = chainOf(found)
  return (
    <Panel title={found ? titles[found.kind] : 'Search'} class="wide found" aside={<a href={linkTo('chain')}>Close</a>}>
      <p class="hash whole">
        <CopiedText text={found?.kind === 'block' ? found.block.hash : text} />
      </p>
      {chains.length > 1 && chain !== undefined && <p class="faint">On the chain {chain.component}.</p>}
      <Waiting asked={asked}>{(answer) => <FoundDetail found={answer} chain={chain} />}</Waiting>
    </Panel>
  )
}

function FoundDetail({ found, chain }: { readonly found: Found; readonly chain: Chain | undefined }) {
  switch (found.kind) {
    case 'nothing':
    case 'unknown':
    case 'invalid':
      return <p class="text">{found.reason}</p>
    case 'block':
      return <BlockFacts block={found.block} chain={chain} />
    case 'transaction':
      return <TransactionFacts transaction={found.transaction} chain={chain} />
    case 'address':
      return <AddressFacts address={found.address} />
  }
}

function BlockFacts({ block, chain }: { readonly block: BlockDetail; readonly chain: Chain | undefined }) {
  const { height, hash, parent, miner, atMs, gasUsed, gasLimit, transactions } = block
  return (
    <>
      <Facts
        facts={{
          Height: numberText(height),
          When: <Ago atMs={atMs} />,
          'Held by': chain && isLatest(chain, height) && <Holders chain={chain} height={height} hash={hash} />,
          'Made by': <Hash hash={miner} />,
          'Parent block': height > 0 && <Hash hash={parent} />,
          Gas: `${numberText(BigInt(gasUsed))} of ${numberText(BigInt(gasLimit))}`,
        }}
      />
      <nav class="buttons" aria-label="Blocks">
        {height > 0 && <a href={linkTo('chain', height - 1)}>Block {numberText(height - 1)}</a>}
        {height < topOf(chain) && <a href={linkTo('chain', height + 1)}>Block {numberText(height + 1)}</a>}
      </nav>
      <h3>{countText(transactions.length, 'transaction')}</h3>
      <TransactionTable transactions={transactions} />
    </>
  )
}

/** Only of the latest blocks is it known which nodes have them. */
function isLatest({ blocks }: Chain, height: number): boolean {
  return height >= (blocks.at(-1)?.height ?? 0)
}

/** The nodes that have a block. On a fork, others have another one at its height. */
function Holders({ chain, height, hash }: { readonly chain: Chain; readonly height: number; readonly hash: string }) {
  const { nodes } = chain
  const holders = nodes.filter(({ hashes }) => hashes.includes(hash)).map(({ name }) => name)
  const hasRival = nodes.some((node) => (hashAt(node, height) ?? hash) !== hash)
  const text =
    holders.length === nodes.length ? 'all nodes' : holders.length === 0 ? 'no node that answers' : listText(holders)
  return hasRival ? <span class="bad">{text}, others have another block</span> : <span>{text}</span>
}

function TransactionFacts(options: { readonly transaction: TransactionDetail; readonly chain: Chain | undefined }) {
  const { transaction, chain } = options
  const { from, to, valueWei, height, nonce, gasPriceWei, input, inputBytes, receipt, atMs, decoded } = transaction
  const link = (address: string) => <ContractLink contract={decoded?.contract ?? { address }} />
  const top = topOf(chain)
  const outcome = receipt?.isSuccessful ? 'succeeded' : `failed${receipt?.reason ? `: ${receipt.reason}` : ''}`
  return (
    <>
      <Facts
        facts={{
          State: receipt ? <span class={receipt.isSuccessful ? 'good' : 'bad'}>{outcome}</span> : 'waits in the pool',
          When: atMs !== undefined && <Ago atMs={atMs} />,
          Block: height !== null && <a href={linkTo('chain', height)}>{numberText(height)}</a>,
          Confirmations: height !== null && top >= height && numberText(top - height + 1),
          From: <Hash hash={from} />,
          To: to === null ? 'creates a contract' : link(to),
          Contract: receipt?.contract && link(receipt.contract),
          Amount: amountText(valueWei),
          Fee: receipt && `${amountText(receipt.feeWei)} for ${numberText(BigInt(receipt.gasUsed))} gas`,
          'Gas price': amountText(gasPriceWei),
          Nonce: numberText(nonce),
        }}
      />
      {decoded && <DecodedParts decoded={decoded} events={receipt?.events ?? 0} />}
      {inputBytes > 0 && (
        <details open={to !== null && decoded?.call === undefined}>
          <summary>Input: {countText(inputBytes, 'byte')}</summary>
          <pre>
            {input}
            {input.length < 2 + 2 * inputBytes && ' …'}
          </pre>
        </details>
      )}
    </>
  )
}

function topOf(chain: Chain | undefined): number {
  return Math.max(-1, ...(chain?.nodes ?? []).map(({ height = -1 }) => height))
}

export function AddressFacts({ address }: { readonly address: AddressDetail }) {
  const { balanceWei, sentTransactions, isContract, contract, transactions, fromHeight, toHeight } = address
  return (
    <>
      <Facts
        facts={{
          Balance: amountText(balanceWei),
          Kind: isContract ? 'contract' : 'account',
          Contract: contract?.name,
          'Proxy of': contract?.implementation && <Hash hash={contract.implementation} />,
          Symbol: contract?.symbol,
          Decimals: contract?.decimals,
          // The nonce of a contract counts what it has created.
          Sent: !isContract && countText(sentTransactions, 'transaction'),
        }}
      />
      <h3>
        {countText(transactions.length, 'transaction')} in the blocks {numberText(fromHeight)} to {numberText(toHeight)}
      </h3>
      <TransactionTable transactions={transactions} subject={address.address} />
    </>
  )
}

/** A block may hold thousands: the page shows so many at a time. */
const pageSize = 20

/** Transactions, page by page: of one block, or with `subject` of an address. */
function TransactionTable(options: {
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
