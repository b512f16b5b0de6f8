import { CodedError, isCodedError } from '@windlass/errors/coded-error'
import type { AskDetector } from '../../operate/call-detector.ts'

/** The detector may have to search a week of scores, after it has done so for another request. */
const callMs = 5 * 60_000

/** Returns a function that waits for a change of labels. Without a reply, its error says that the change may have been made. */
export function changingLabels(ask: AskDetector): AskDetector {
  return (request) =>
    ask({ ...request, callMs }).catch((error: unknown) => {
      if (!isCodedError(error, 'WINDLASS_DETECTOR_SILENT') || error.details?.['status'] !== undefined) throw error
      throw new CodedError(error.code, `${error.message} It is unknown whether the labels were changed.`, {
        hint: 'Repeating the command is safe. `windlass labels list` shows the stored labels.',
      })
    })
}
