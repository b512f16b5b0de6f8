import type { Chain, ChainNode } from '../../dashboard-state.ts'
import { useLive } from '../live-state.ts'
import { Ago } from '../parts/ago.tsx'
import { Hash } from '../parts/hash.tsx'
import { LineChart } from '../parts/line-chart.tsx'
import { Mark } from '../parts/mark.tsx'
import { NoneInRelease } from '../parts/none-in-release.tsx'
import { Columns, Panel } from '../parts/panel.tsx'
import { Prose } from '../parts/prose.tsx'
import { Pending } from '../parts/waiting.tsx'
import { linkTo, longestSearch } from '../route.ts'
import { numberText } from '../words.ts'
import { BlockGrid } from './block-grid.tsx'
import { branchesOf, chainFindings } from './chain-findings.ts'
import { FoundPanel } from './found-panel.tsx'

/** Everything about one chain: its latest blocks on each node, its pace, its nodes. */
function ChainPanels({ chain }: { readonly chain: Chain }) {
  const { component, chainId, nodes, blocks, blockTimeSeconds } = chain
  const { tone, sentence } = chainFindings(chain, useLive().state.overview)
  const branches = branchesOf(chain)
  const isForked = (hash: string) => (branches.get(hash) ?? 0) > 0
  // The time of the first block is part of the rules, not of its history.
  const oldestFirst = blocks.filter(({ height, hash }) => height > 0 && !isForked(hash)).toReversed()
  const heights = oldestFirst.map(({ height }) => height)
  const pauses = oldestFirst
    .slice(1)
    .map(({ atMs }, index) => Math.max(0, atMs - (oldestFirst[index]?.atMs ?? atMs)) / 1_000)
  const mean = pauses.reduce((sum, pause) => sum + pause, 0) / Math.max(1, pauses.length)
  const transactions = oldestFirst.map((block) => block.transactions)
  const most = Math.max(0, ...transactions)
  return (
    <>
      <Panel
        title="Blocks on each node"
        aside={component}
        class="wide"
        about="The newest block is on the right. The number in a block counts its transactions. Another colour in a column is another block at the same height: a fork. A gap is a node that is behind."
      >
        <p class="finding">
          <Mark tone={tone} />{' '}
          <span class="text">
            <Prose text={sentence} />
          </span>
        </p>
        <BlockGrid chain={chain} />
        {!chain.hasOnlyHashes && (
          <div class="figures">
            <figure>
              <figcaption>
                Seconds between blocks: <strong>{mean.toFixed(1)}</strong> on average, {blockTimeSeconds} wanted, at
                most {Math.max(0, ...pauses).toFixed(0)}
              </figcaption>
              <LineChart
                x={heights.slice(1)}
                y={pauses}
                names={['Block', 'Seconds']}
                label={`${mean.toFixed(1)} seconds between blocks on average`}
              />
            </figure>
            <figure>
              <figcaption>
                Transactions in a block: at most <strong>{numberText(most)}</strong>
              </figcaption>
              <LineChart
                x={heights}
                y={transactions}
                names={['Block', 'Transactions']}
                label={`At most ${most} transactions in a block`}
              />
            </figure>
          </div>
        )}
      </Panel>
      <Panel title="Nodes" aside={component}>
        <table>
          <Columns names={['Node', 'Height', 'Peers', 'Pool', 'Activity']} />
          <tbody>
            {nodes.map((node) => (
              <NodeRow key={node.name} node={node} isOnly={nodes.length === 1} />
            ))}
          </tbody>
        </table>
        <p class="about">
          The pool holds transactions that wait for a block.
          {chainId !== undefined && ` The ID of this chain is ${chainId}.`}
        </p>
      </Panel>
      {!chain.hasOnlyHashes && (
        <Panel title="Latest blocks" aside={component}>
          <table>
            <Columns names={['Height', 'When', 'Transactions', 'Full', 'Made by']} details={['Made by']} />
            <tbody>
              {blocks.slice(0, 12).map(({ hash, height, atMs, transactions: count, fullness, miner }) => (
                <tr key={hash}>
                  <td>
                    <a href={linkTo('chain', hash)}>{numberText(height)}</a>
                    {isForked(hash) && <span class="bad"> fork</span>}
                  </td>
                  <td>
                    <Ago atMs={atMs} />
                  </td>
                  <td>{numberText(count)}</td>
                  <td>{Math.round(fullness * 100)} %</td>
                  <td class="detail">
                    <Hash hash={miner} />
                  </td>
                </tr>
              ))}
            </tbody>
          </table>
        </Panel>
      )}
    </>
  )
}

function NodeRow({ node, isOnly }: { readonly node: ChainNode; readonly isOnly: boolean }) {
  const { name, absence, silence, height, peers, poolTransactions, isMining, isSyncing, refusal } = node
  if (height === undefined)
    return (
      <tr>
        <th scope="row">{name}</th>
        <td colSpan={4} class={`${absence === 'stopped' ? 'faint' : 'bad'} text`}>
          {absence ?? silence ?? 'It does not answer.'}
        </td>
      </tr>
    )
  return (
    <tr>
      <th scope="row">{name}</th>
      <td>{numberText(height)}</td>
      <td class={peers === 0 && !isOnly ? 'bad' : ''}>{peers}</td>
      <td>{poolTransactions === undefined ? '-' : numberText(poolTransactions)}</td>
      <td>
        {isSyncing ? 'catches up' : isMining ? 'makes blocks' : 'follows'}
        {refusal !== undefined && <div class="warn text">refused a block: {refusal}</div>}
      </td>
    </tr>
  )
}

/** The chains of the release, or what was searched for in them. */
export function ChainView({ wanted }: { readonly wanted: string | undefined }) {
  const { chains } = useLive().state
  return (
    <div class="view">
      <h1 class="title">Chain</h1>
      {wanted !== undefined && <FoundPanel key={wanted} text={wanted.slice(0, longestSearch)} />}
      {chains === undefined && <Pending>Asking the nodes</Pending>}
      {chains?.length === 0 && <NoneInRelease kind="chain" />}
      {chains?.map((chain) => (
        <ChainPanels key={chain.component} chain={chain} />
      ))}
    </div>
  )
}
