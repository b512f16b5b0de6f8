import { z } from 'zod'
import { textOf } from '../ask/answer-values.ts'
import { askerOf } from '../ask/described-request.ts'
import type { AskedNode } from '../ask/node-report.ts'

const validatorSchema = z.object({ address: z.string(), voting_power: z.coerce.number() })

/**
 * Whether a node confirms that other validators have over two thirds of the voting power, so that they make blocks without the
 * stack. The keys of its own nodes count as the stack's, besides `stackKeys`.
 */
export async function isDispensable(nodes: readonly AskedNode[], stackKeys: readonly string[]): Promise<boolean> {
  const views = await Promise.all(nodes.map(askView))
  const keys = [...stackKeys, ...views.flatMap(({ key }) => key ?? [])]
  const validators = views.find((view) => view.validators.length > 0)?.validators ?? []
  const powerOf = (some: typeof validators) => some.reduce((sum, { voting_power }) => sum + voting_power, 0)
  return 3 * powerOf(validators.filter(({ address }) => keys.includes(address))) < powerOf(validators)
}

async function askView(node: AskedNode) {
  const ask = askerOf(node)
  const read = async (get: string, path: string) => {
    const response = await ask({ get })
    return response.state === 'silent' ? [] : response.values(path)
  }
  const [[key], validators] = await Promise.all([
    read('/status', 'result.validator_info.address'),
    // The set is sorted by power, so its first page has nearly all of it.
    read('/validators?per_page=100', 'result.validators.*'),
  ])
  return {
    key: node.reference === undefined ? textOf(key) : undefined,
    validators: validators.flatMap((validator) => validatorSchema.safeParse(validator).data ?? []),
  }
}
