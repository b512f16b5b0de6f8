import { detectors } from './detectors/detectors.ts'

const nextSteps: Readonly<Record<string, string>> = {
  'known-attacker': 'Warn the payer, and report the address to the exchanges that its money reaches.',
  'similar-attack': 'Compare the call with the confirmed attack, and confirm or dismiss this alert.',
  'unusual-outflow':
    'Check these payments against your own records; if they are missing, move what is left to a new wallet.',
  'large-approval': 'Ask your team whether this approval was intended; if not, revoke it at once, and replace the key.',
  unannounced: 'Unless your team sent it by hand, the key is stolen: move what is left to a wallet with a new key.',
  'block-time': 'Check whether the producers of blocks and your own node keep up.',
  volume: 'Check your source first; then look for what the new transactions have in common.',
  fees: 'Raise the fees of your own transactions if they must not wait.',
  ...Object.fromEntries(detectors.map(({ name, nextStep }) => [name, nextStep])),
}
/** The findings that only predictions have. */
const previewSteps: Readonly<Record<string, string>> = {
  'unspendable-transfer': 'Do not send it, and ask for another address.',
}
const modelStep = 'Look at the transaction, and confirm or dismiss the alert, so that the next model knows better.'

/** The names of everything that raises alerts, except for models and monitors. */
export const ruleNames: readonly string[] = Object.keys(nextSteps)

/** Returns what to do about an alert, given the name of its rule or the ID of its model. */
export function nextStepOf(detector: string): string {
  return nextSteps[detector] ?? previewSteps[detector] ?? modelStep
}

const expectedRecipientsStep =
  "If the recipient is meant to get these funds, add it to the monitor's `expectedRecipients`."

/** Adds to the next step for an outflow of a monitored address how to end such alerts. */
export function withExpectedRecipients(nextStep = ''): string {
  return nextStep.endsWith(expectedRecipientsStep) ? nextStep : `${nextStep} ${expectedRecipientsStep}`
}
