import { useState } from 'preact/hooks'

/** A text that survives a reload. Setting `undefined` removes it. `key` must stay the same while the component lives. */
export function useStoredText(key: string): readonly [string | undefined, (text: string | undefined) => void] {
  const [text, setText] = useState(() => read(key))
  const store = (next: string | undefined) => {
    setText(next)
    write(key, next)
  }
  return [text, store]
}

function read(key: string): string | undefined {
  try {
    return localStorage.getItem(key) ?? undefined
  } catch {
    // Browsers may forbid storage.
    return undefined
  }
}

function write(key: string, text: string | undefined): void {
  try {
    if (text === undefined) localStorage.removeItem(key)
    else localStorage.setItem(key, text)
  } catch {
    // The text then lasts until the page is left.
  }
}
