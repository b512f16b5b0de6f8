/** Shows a message of Windlass, in which backticks enclose commands and names. */
export function Prose({ text }: { readonly text: string }) {
  return (
    <>{text.split(/`([^`\n]+)`/).map((part, index) => (index % 2 === 0 ? part : <code key={index}>{part}</code>))}</>
  )
}

/** Shows a message that needs attention; nothing if there is none. */
export function Notice({ tone, text }: { readonly tone: 'warn' | 'bad'; readonly text: string | undefined }) {
  if (text === undefined) return null
  return (
    <p class={`notice ${tone} text`}>
      <Prose text={text} />
    </p>
  )
}
