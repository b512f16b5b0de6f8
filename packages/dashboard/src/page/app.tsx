import { useEffect } from 'preact/hooks'
import { ResultNotice } from './actions/result-notice.tsx'
import { ChainView } from './chain/chain-panels.tsx'
import { AlertView } from './detector/alert-view.tsx'
import { DetectorView } from './detector/detector-view.tsx'
import { EventsView } from './events/events-view.tsx'
import { type Live, LiveContext, useServerState } from './live-state.ts'
import { headlineOf, placeOf } from './overview/headline.ts'
import { OverviewView } from './overview/overview-view.tsx'
import { type Headline, Mark } from './parts/mark.tsx'
import { Notice } from './parts/prose.tsx'
import { ReleasesView } from './releases/releases-view.tsx'
import { linkTo, type Route, useRoute, views } from './route.ts'
import { SearchBox } from './search-box.tsx'
import { dateText, listText } from './words.ts'

const titles = { overview: 'Overview', chain: 'Chain', detector: 'Detector', releases: 'Releases', events: 'Events' }

export function App() {
  const live = useServerState()
  const route = useRoute()
  const { overview, chains = [] } = live.state
  const has = (kind: string) => overview?.components.some((component) => component.kind === kind)
  const hasContent = {
    overview: true,
    chain: chains.length > 0,
    detector: has('detector'),
    releases: true,
    events: has('watcher'),
  }
  const headline: Headline =
    live.lostAtMs === undefined ? headlineOf(live) : { tone: 'bad', sentence: 'No connection.' }
  useTabIcon(headline, overview?.stack && placeOf(overview.stack))
  return (
    <LiveContext.Provider value={live}>
      <button type="button" class="skip" onClick={() => document.querySelector('main')?.focus()}>
        Skip to the content
      </button>
      <header class="top">
        <a class="brand" href={linkTo('overview')} title={headline.sentence}>
          <Mark tone={headline.tone} label={headline.sentence} /> Windlass
        </a>
        {overview?.stack && (
          <strong class="stack-name" title="Stack and environment">
            {placeOf(overview.stack)}
          </strong>
        )}
        <nav aria-label="Views">
          {views
            .filter((view) => hasContent[view])
            .map((view) => (
              <a key={view} href={linkTo(view)} aria-current={view === route.view ? 'page' : undefined}>
                {titles[view]}
              </a>
            ))}
        </nav>
        {hasContent.chain && <SearchBox />}
      </header>
      <main tabIndex={-1}>
        <Problems live={live} />
        {/* The overview has it below the state. */}
        {route.view !== 'overview' && <ResultNotice />}
        <CurrentView route={route} />
      </main>
      {overview !== undefined && (
        <footer>
          {overview.target} · {overview.allowsChanges ? 'changes allowed' : 'read-only'}
        </footer>
      )}
    </LiveContext.Provider>
  )
}

function CurrentView({ route: { view, rest } }: { readonly route: Route }) {
  switch (view) {
    case 'overview':
      return <OverviewView />
    case 'chain':
      return <ChainView wanted={rest[0]} />
    case 'detector':
      return rest[0] && rest[1] ? <AlertView key={rest[1]} component={rest[0]} hash={rest[1]} /> : <DetectorView />
    case 'events':
      return <EventsView />
    case 'releases':
      return <ReleasesView wanted={rest.filter(Boolean)} />
  }
}

/** Lists the sections that could not be read, so that old facts are not taken for new ones. */
function Problems({ live: { lostAtMs, problems } }: { readonly live: Live }) {
  return (
    <div role="status">
      {lostAtMs !== undefined && (
        <p class="notice bad">
          Windlass has not answered since {dateText(lostAtMs)}. Everything below is from then. If it was started again,
          open the address that it printed.
        </p>
      )}
      {[...Map.groupBy(Object.entries(problems), ([, problem]) => problem)].map(([problem, those]) => (
        <Notice
          key={problem}
          tone="warn"
          text={`Not read: ${listText(those.map(([section]) => section))}. ${problem}`}
        />
      ))}
    </div>
  )
}

const colors = { good: '#2e9e5b', warn: '#e08a00', bad: '#d93025', busy: '#2f7de1', idle: '#8795a1' } as const

/** Shows the state and the name of its stack in the browser's tab, for those who leave the page open behind others. */
function useTabIcon({ tone, sentence }: Headline, stack = 'Windlass'): void {
  useEffect(() => {
    document.title = `${sentence.replace(/[:.].*/, '')} · ${stack}`
    const image = `<svg xmlns="http://www.w3.org/2000/svg" viewBox="0 0 16 16"><circle cx="8" cy="8" r="7" fill="${colors[tone]}"/></svg>`
    document.querySelector('link[rel=icon]')?.setAttribute('href', `data:image/svg+xml,${encodeURIComponent(image)}`)
  }, [tone, sentence, stack])
}
