import { useEffect } from 'preact/hooks'
import type { Headline } from './parts/mark.tsx'

const colors = { good: '#2e9e5b', warn: '#e08a00', bad: '#d93025', busy: '#2f7de1', idle: '#8795a1' } as const

/** Shows the state and the name of its stack in the browser's tab, for those who leave the page open behind others. */
export function useTabIcon({ tone, sentence }: Headline, stack = 'Windlass'): void {
  useEffect(() => {
    document.title = `${sentence.replace(/[:.].*/, '')} · ${stack}`
    const image = `<svg xmlns="http://www.w3.org/2000/svg" viewBox="0 0 16 16"><circle cx="8" cy="8" r="7" fill="${colors[tone]}"/></svg>`
    document.querySelector('link[rel=icon]')?.setAttribute('href', `data:image/svg+xml,${encodeURIComponent(image)}`)
  }, [tone, sentence, stack])
}
