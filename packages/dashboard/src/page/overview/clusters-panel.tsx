import { useAnswer } from '../ask.ts'
import { MarkedItem } from '../parts/mark.tsx'
import { useNow } from '../parts/now.ts'
import { Panel } from '../parts/panel.tsx'

const readEveryMs = 10_000

/** All clusters of the environment; nothing if it has a single place. */
export function ClustersPanel() {
  const turn = Math.floor(useNow() / readEveryMs)
  const asked = useAnswer('clusters', {}, (answer) => (answer?.length === 0 ? undefined : `${turn}`))
  if (asked.state !== 'answered' || asked.answer.length === 0) return null
  return (
    <Panel
      title="Clusters"
      class="wide"
      about="The release spans these clusters. The rest of this page shows one of them."
    >
      <ul class="reasons">
        {asked.answer.map(({ name, isGood, text, url }) => (
          <MarkedItem key={name} tone={isGood ? 'good' : 'bad'} name={name}>
            {text} {url !== undefined && <a href={url}>Open {name}</a>}
          </MarkedItem>
        ))}
      </ul>
    </Panel>
  )
}
