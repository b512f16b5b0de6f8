import { CodedError } from '@windlass/errors/coded-error'
import { componentSchema } from '@windlass/stack/component'
import { usedOutputs, withOutputs } from '@windlass/stack/job-outputs'
import type { Stack } from '@windlass/stack/stack'

/** Throws `WINDLASS_OUTPUT_UNUSABLE` if an output does not fit the setting that uses it. */
export function checkOutputs(stack: Stack): Stack {
  refuseExpanded(stack)
  for (const [name, component] of Object.entries(withOutputs(stack).components)) {
    const [issue] = componentSchema.safeParse(component).error?.issues ?? []
    if (issue)
      throw unusableOutput(
        `An output does not fit ${[name, ...issue.path].join('.')}: ${issue.message}.`,
        'Correct the job.',
      )
  }
  return stack
}

/** Both targets replace `$(NAME)` in variables and arguments, and Kubernetes `$$` too, so such an output would arrive changed. */
export function refuseExpanded({ components, outputs = {} }: Stack): void {
  for (const { job, name, path } of Object.values(components).flatMap(usedOutputs))
    if (path[0] !== 'config' && /\$\$|\$\(\w+\)/.test(outputs[job]?.[name] ?? ''))
      throw unusableOutput(
        `The output ${name} of ${job} contains $$ or $(NAME), which would be replaced in \`${path[0]}\`.`,
        'Let the job encode it, for example as base64.',
      )
}

export function unusableOutput(message: string, hint: string): CodedError {
  return new CodedError('WINDLASS_OUTPUT_UNUSABLE', message, { hint: `Those that use it are unchanged. ${hint}` })
}
