import { useEffect, useState } from 'preact/hooks'

export const views = ['overview', 'chain', 'detector', 'releases', 'events'] as const
export type View = (typeof views)[number]

/** The server refuses a search for a longer text. */
export const longestSearch = 100

/** `#/chain/0x12…`: the view and what it shows. */
export interface Route {
  readonly view: View
  readonly rest: readonly string[]
}

export function useRoute(): Route {
  const [hash, setHash] = useState(location.hash)
  useEffect(() => {
    const change = () => {
      setHash(location.hash)
      // What was asked for is at the top, and a screen reader continues there.
      scrollTo(0, 0)
      document.querySelector('main')?.focus({ preventScroll: true })
    }
    addEventListener('hashchange', change)
    return () => removeEventListener('hashchange', change)
  }, [])
  return routeOf(hash)
}

function routeOf(hash: string): Route {
  const [name, ...rest] = hash.replace(/^#\/?/, '').split('/').map(decoded)
  return { view: views.find((view) => view === name) ?? 'overview', rest }
}

/** An address that people typed may contain any text. */
function decoded(part: string): string {
  try {
    return decodeURIComponent(part)
  } catch {
    return part
  }
}

export function linkTo(view: View, ...rest: readonly (string | number)[]): string {
  return `#/${[view, ...rest].map((part) => encodeURIComponent(part)).join('/')}`
}
