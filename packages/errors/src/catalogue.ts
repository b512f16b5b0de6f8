import { chainErrors } from './explanations/chain.ts'
import { clusterErrors } from './explanations/cluster.ts'
import { detectErrors } from './explanations/detect.ts'
import { localErrors } from './explanations/local.ts'
import { renderErrors } from './explanations/render.ts'
import { rolloutErrors } from './explanations/rollout.ts'
import { serviceErrors } from './explanations/service.ts'
import { stackErrors } from './explanations/stack.ts'
import { windlassErrors } from './explanations/windlass.ts'

/**
 * Explains every error code, in lines of Markdown whose links are relative to `docs`.
 *
 * `windlass explain` prints an entry, and `npm run docs` writes them all to docs/errors.md. No other command imports
 * the catalogue, so that none has to load its text.
 */
export const errorCatalogue: Readonly<Record<string, readonly string[]>> = {
  ...chainErrors,
  ...clusterErrors,
  ...detectErrors,
  ...localErrors,
  ...renderErrors,
  ...rolloutErrors,
  ...serviceErrors,
  ...stackErrors,
  ...windlassErrors,
  DASHBOARD_QUESTION_INVALID: [
    'The web page asked for something that this `windlass dashboard` does not understand. Nothing was changed. Reload',
    'the page: it was probably loaded from another version.',
  ],
  UNEXPECTED: [
    'An error that has neither a Windlass code nor a system error code. Treat it as a defect: report the message and',
    'what led to it.',
  ],
}
