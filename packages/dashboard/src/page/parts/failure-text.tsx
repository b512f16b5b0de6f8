/** Shows the explanation of a failure. Its indented lines are quoted from a log, and keep their layout. */
export function FailureText({ text }: { readonly text: string }) {
  const parts = text.split(/((?:^ {2}.*\n?)+)/m).filter((part) => part.trim() !== '')
  return (
    <>
      {parts.map((part) =>
        part.startsWith('  ') ? (
          <pre key={part}>{part.replaceAll(/^ {2}/gm, '').trimEnd()}</pre>
        ) : (
          <p key={part} class="text">
            {part.trim()}
          </p>
        ),
      )}
    </>
  )
}
