import type { ComponentChildren } from 'preact'
import type { Asked, Refusal } from '../ask.ts'
import { Prose } from './prose.tsx'

/** The answer once it is there; until then, that it is being looked for; or why there is none. */
export function Waiting<Answer>(options: {
  readonly asked: Asked<Answer>
  readonly children: (answer: Answer) => ComponentChildren
}) {
  const { asked, children } = options
  if (asked.state === 'asking') return <Pending>Loading</Pending>
  if (asked.state === 'refused') return <Refused refusal={asked.refusal} />
  return <>{children(asked.answer)}</>
}

export function Pending({ children }: { readonly children: string }) {
  return (
    <p class="faint" role="status">
      {children} …
    </p>
  )
}

export function Refused({ refusal }: { readonly refusal: Refusal | undefined }) {
  if (refusal === undefined) return null
  return (
    <div class="notice bad" role="alert">
      <p class="text">
        <Prose text={refusal.message} />
      </p>
      {refusal.hint !== undefined && (
        <p class="text">
          <Prose text={refusal.hint} />
        </p>
      )}
    </div>
  )
}
