import { useMemo } from 'preact/hooks'
import type { Chain, ChainNode } from '../../dashboard-state.ts'
import { linkTo } from '../route.ts'
import { numberText } from '../words.ts'
import { branchesOf, hashAt } from './chain-findings.ts'

/** Characters of a name that are always shown. */
const nameEnd = 8
const brief = new Intl.NumberFormat('en', { notation: 'compact', maximumFractionDigits: 0 })

/**
 * One row for each node, one column for each height, the newest on the right: what fits is visible. With `most`, only so
 * many nodes are shown, first the silent ones and those on a fork or behind.
 */
export function BlockGrid({ chain, most = chain.nodes.length }: { readonly chain: Chain; readonly most?: number }) {
  return useMemo(() => {
    const top = Math.max(0, ...chain.nodes.map(({ height }) => height ?? 0))
    const columns = Math.max(0, ...chain.nodes.map(({ hashes }) => hashes.length))
    const heights = Array.from({ length: Math.min(columns, top + 1) }, (_, below) => top - below)
    const blocks = new Map(chain.blocks.map((block) => [block.hash, block]))
    const branches = branchesOf(chain)
    const { nodes } = chain
    const rank = ({ height, hashes }: ChainNode) =>
      height === undefined || hashes.some((hash) => branches.get(hash) !== 0) ? 0 : height
    const shown = nodes.length > most ? nodes.toSorted((one, other) => rank(one) - rank(other)).slice(0, most) : nodes
    const cell = (node: ChainNode, height: number) => {
      const hash = hashAt(node, height)
      const lack = node.height === undefined ? 'could not be asked' : `has no block ${height}`
      if (hash === undefined) return <span key={height} class="block missing" title={`${node.name} ${lack}`} />
      const transactions = blocks.get(hash)?.transactions
      const title = `Block ${height} ${hash}: ${transactions ?? '?'} transactions`
      const branch = Math.min(3, branches.get(hash) ?? 0)
      if (chain.hasOnlyHashes)
        return <span key={height} class={`block branch-${branch}`} title={`Block ${height} ${hash}`} />
      return (
        <a key={height} class={`block branch-${branch}`} href={linkTo('chain', hash)} tabIndex={-1} title={title}>
          {transactions ? brief.format(transactions) : ''}
        </a>
      )
    }
    return (
      <ul class="blocks">
        {shown.map((node) => (
          <li key={node.name}>
            <span class="node" title={node.name}>
              {/* Names end in what tells them apart, so a long one is cut before that. */}
              <span class="start">{node.name.slice(0, -nameEnd)}</span>
              <span>{node.name.slice(-nameEnd)}</span>{' '}
              <span class={node.height === undefined && node.absence !== 'stopped' ? 'bad' : 'faint'}>
                {node.height === undefined ? (node.absence ?? 'no response') : numberText(node.height)}
              </span>
            </span>
            {node.height && node.hashes.length === 0 ? (
              <span class="faint">It has not delivered its blocks yet.</span>
            ) : (
              // The list of blocks has the same links for the keyboard.
              <span class="row" aria-hidden="true">
                {heights.map((height) => cell(node, height))}
              </span>
            )}
          </li>
        ))}
        {nodes.length > shown.length && <li class="faint">and {nodes.length - shown.length} more</li>}
      </ul>
    )
  }, [chain, most])
}
