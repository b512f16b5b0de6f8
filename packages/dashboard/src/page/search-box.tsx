import { useEffect, useRef, useState } from 'preact/hooks'
import { linkTo, longestSearch } from './route.ts'

/** Finds a block, a transaction or an address. Ctrl+K or ⌘K moves there. */
export function SearchBox() {
  const [text, setText] = useState('')
  const input = useRef<HTMLInputElement>(null)
  useEffect(() => {
    const focus = (event: KeyboardEvent) => {
      if (event.key !== 'k' || !(event.ctrlKey || event.metaKey)) return
      event.preventDefault()
      input.current?.focus()
    }
    addEventListener('keydown', focus)
    return () => removeEventListener('keydown', focus)
  }, [])
  return (
    // biome-ignore lint/a11y/useSemanticElements: Safari knows no search element before version 17.
    <form
      role="search"
      onSubmit={(event) => {
        event.preventDefault()
        if (text.trim() === '') return
        location.hash = linkTo('chain', text.trim())
        setText('')
      }}
    >
      <input
        ref={input}
        type="search"
        aria-label="Search the chain"
        placeholder="Block, hash or address"
        title="Ctrl+K"
        maxLength={longestSearch}
        value={text}
        onInput={({ currentTarget }) => setText(currentTarget.value)}
      />
    </form>
  )
}
