import type { Rollout } from '../../dashboard-state.ts'
import { Ago } from '../parts/ago.tsx'
import { Prose } from '../parts/prose.tsx'
import { linkTo } from '../route.ts'

/** The evidence has the whole log. */
const shownLines = 8

/** Says why a release has failed, shows the lines that prove it, and says what to do next. */
export function FailureNotice(options: {
  readonly failure: NonNullable<Rollout['failure']>
  readonly release: number
  /** When the release has ended. Its cause describes that moment. */
  readonly atMs: number | undefined
  /** Whether the cause is known to be gone. */
  readonly isOver?: boolean
}) {
  const { atMs, isOver } = options
  const { cause, logLines, consequences, hint, hasEvidence, steps } = options.failure
  const found = (
    <>
      <p class="text">
        <Prose text={cause} />
      </p>
      {logLines.length > 0 && <pre>{logLines.slice(-shownLines).join('\n')}</pre>}
      {[...consequences, ...(hint ? [hint] : [])].map((text) => (
        <p key={text} class="text">
          <Prose text={text} />
        </p>
      ))}
    </>
  )
  return (
    <div class={`notice cause ${isOver ? 'warn' : 'bad'}`}>
      {atMs !== undefined && (
        <p class="faint">
          Found <Ago atMs={atMs} />
          {isOver ? '. No replica has a problem now.' : ':'}
        </p>
      )}
      {isOver ? (
        <details>
          <summary>What was wrong then</summary>
          {found}
        </details>
      ) : (
        found
      )}
      <ul class="steps" aria-label="Next steps">
        {steps.map(({ what, command }) => (
          <li key={what}>
            <Prose text={what} />
            {command !== undefined && <code>{command}</code>}
          </li>
        ))}
      </ul>
      {hasEvidence && <a href={linkTo('releases', options.release)}>The evidence, and what the release changed</a>}
    </div>
  )
}
