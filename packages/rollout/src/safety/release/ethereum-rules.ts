import { CodedError } from '@windlass/errors/coded-error'
import type { ComponentOf } from '@windlass/stack/component'
import { lostRecipients, mistypedRecipients } from '@windlass/stack/fee-recipients'
import type { Stack } from '@windlass/stack/stack'
import { componentsIn } from '@windlass/stack/stored-stack'
import { lastDeployed } from '../../records/history.ts'
import { hasData } from '../read-situation.ts'
import type { StackRule } from './release-facts.ts'

/** Refuses a new recipient whose fees would be lost. If it runs already, or the stack has no validator, a warning is enough. */
export const recipientRule: StackRule = {
  exempts: ['rollback'],
  async riskOf({ stack, current, releases }) {
    if (!Object.values(stack.components).some(({ kind }) => kind === 'validator')) return undefined
    const mistyped = await mistypedRecipients(stack.components)
    const running = lostRecipients(componentsIn((current ?? lastDeployed(releases))?.description), mistyped)
    const added = lostRecipients(stack.components, mistyped).find(
      ({ path, address, network }) =>
        !running.some((one) => one.address === address && one.network === network && one.path[1] === path[1]),
    )
    if (added === undefined) return undefined
    const message = `${added.path.join('.')} ${added.flaw}, so the fees of its blocks may be lost.`
    return new CodedError('WINDLASS_FEE_RECIPIENT', message, {
      hint: 'Nothing was changed. Copy the address from your wallet.',
    })
  },
}

/** Refuses to start or change a validator whose password does not open a sample of its keystores. Secrets of a cluster are not tried. */
export const passwordRule: StackRule = {
  exempts: ['rollback'],
  async riskOf({ stack, changeContext, plan, releases }) {
    const warnings = new Set<string>()
    for (const [name, validator] of Object.entries(stack.components)) {
      if (validator.kind !== 'validator' || !validator.signing) continue
      if (!plan.operations.some(({ kind, component }) => kind === 'apply' && component === name)) continue
      const { keys, password } = validator
      if (keys?.from !== 'file' || !password || password.from === 'existing' || password.from === 'external') continue
      const before = componentsIn(lastDeployed(releases)?.description)[name]
      const runningKeys = before?.kind === 'validator' ? before.publicKeys : []
      for (const file of sampledFiles(validator, runningKeys)) {
        const answer = await changeContext.target.isWrongPassword?.(`${keys.path}/${file}`, password)
        if (answer?.state === 'unknown')
          warnings.add(`Windlass could not check the password of ${name}: ${answer.reason}.`)
        if (answer?.state !== 'yes') continue
        const message = `The password of ${name} does not open the keystore ${file}, so it would not sign.`
        return new CodedError('WINDLASS_KEYSTORE_PASSWORD', message, {
          hint: 'Nothing was changed. Correct `password`. Keystores with another password need a validator of their own.',
        })
      }
    }
    // The gates of the validator settle what is unknown here.
    return { unverified: [], warnings: [...warnings] }
  },
}

/** A keystore of the deposit tool takes about a second and 256 MiB to open. */
const mostAddedFiles = 4

/** Chooses added keystores evenly from the first to the last, and one that runs, since the password may have changed. */
function sampledFiles(
  { publicKeys, keystoreFiles }: ComponentOf<'validator'>,
  runningKeys: readonly string[],
): readonly string[] {
  const filesOf = (keys: readonly string[]) =>
    keys
      .map((key) => keystoreFiles?.[key] ?? `${key}.json`)
      .toSorted(new Intl.Collator('en', { numeric: true }).compare)
  const added = filesOf(publicKeys.filter((key) => !runningKeys.includes(key)))
  const running = filesOf(publicKeys.filter((key) => runningKeys.includes(key)))
  const step = (added.length - 1) / (mostAddedFiles - 1)
  const chosen = Array.from({ length: mostAddedFiles }, (_, index) => Math.round(index * step))
  return [...added.filter((_, index) => chosen.includes(index)), ...running.slice(0, 1)]
}

/** Refuses to start a node of Ethereum on the data of another network, also after `down`. */
export const networkRule: StackRule = {
  consent: 'consensus-risk',
  async riskOf({ stack, changeContext, releases }) {
    const last = lastDeployed(releases)
    for (const [component, chain] of Object.entries(stack.components)) {
      const [from, to] = [networkOf(componentsIn(last?.description)[component]), networkOf(chain)]
      if (!last || !from || !to || from === to || !(await hasData(changeContext, last, component))) continue
      const message = `${component} has the data of ${from}, and ${to} needs empty data.`
      return new CodedError('WINDLASS_CONSENSUS_CHANGE', message, {
        hint: 'Nothing was changed. Deploy the stack from a new folder, or to a new namespace. Or run `windlass down --volumes` first, which deletes all data of this stack, including slashing histories.',
        details: { component, key: 'network' },
      })
    }
    return undefined
  },
}

const networkOf = (chain: Stack['components'][string] | undefined) => {
  const network = chain?.kind === 'chain' ? chain.network : undefined
  return typeof network === 'object' ? `chain ${network.chainId}` : network
}
