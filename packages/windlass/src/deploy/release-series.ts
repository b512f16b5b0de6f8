import { CodedError, isCodedError } from '@windlass/errors/coded-error'
import type { DeployResult } from '@windlass/rollout/release-context'
import { withUnverifiedChecks } from '@windlass/rollout/verdict-schema'
import type { DeployOptions } from './deploy-options.ts'
import { deployStack } from './deploy-stack.ts'

type Deployed = Exclude<DeployResult, { state: 'planned' }>

/** The releases of one deploy. If one fails, the earlier ones stay, and its result says so. */
export class ReleaseSeries {
  readonly #deployed: Deployed[] = []

  async deploy(options: DeployOptions): Promise<DeployResult> {
    const completes = this.#deployed.at(-1)?.release.number
    const intent = completes === undefined ? options.intent : ({ kind: 'deploy', completes } as const)
    const stays = this.#describeEarlierChanges()
    const result = await deployStack({ ...options, intent }).catch((error: unknown) => {
      if (stays === undefined || !isCodedError(error)) throw error
      const { code, message, hint, details, cause } = error
      throw new CodedError(code, message, { hint: `${hint} ${stays}`, details, cause })
    })
    if (result.state === 'deployed') this.#deployed.push(result)
    if (result.state !== 'rolled-back' || stays === undefined) return result
    return { ...result, remarks: [...(result.remarks ?? []), stays], verdict: { ...result.verdict, left: 'partial' } }
  }

  /** Returns the result of the whole deploy. If its last release had nothing to change, that is the result of the one before. */
  overallResult(last: DeployResult): DeployResult {
    const deployed = this.#deployed.at(-1)
    if (last.state !== 'unchanged' || deployed === undefined) return last
    return { ...deployed, verdict: withUnverifiedChecks(deployed.verdict, last.verdict.unverified) }
  }

  #describeEarlierChanges(): string | undefined {
    const last = this.#deployed.at(-1)
    if (last === undefined) return undefined
    const changes = this.#deployed.flatMap(({ plan }) => plan.operations).filter(({ kind }) => kind !== 'gate')
    const changed = [...new Set(changes.map(({ component }) => component))].join(', ')
    return `Release ${last.release.number} is the first part of this deploy, so its changes to ${changed} stay. \`windlass history\` lists the releases before it.`
  }
}
