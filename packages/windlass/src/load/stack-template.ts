import { readFile } from 'node:fs/promises'
import { shellWord } from '@windlass/interfaces/shell-quoted'
import { shippedFile } from './text-file.ts'

/** The descriptions that come with Windlass. */
export const templateNames = [
  'local',
  'small-cluster',
  'xai',
  'anomaly',
  'lucid',
  'programs',
  'programs-anomaly',
  'cometbft',
  'staker',
] as const

export type TemplateName = (typeof templateNames)[number]

/** The text of a description that comes with Windlass; the commands in it name `file`. */
export async function readTemplate(options: { readonly name: TemplateName; readonly file: string }): Promise<string> {
  const { name, file } = options
  const text = await readFile(shippedFile(`stacks/${name}.yaml`), 'utf8')
  return `# ${nextStep(options)}\n${text.replaceAll(/\bFILE\b/g, () => shellWord(file))}`
}

/** The next step after a description is written. */
export function nextStep({ name, file }: { readonly name: TemplateName; readonly file: string }): string {
  if (name === 'staker')
    return `Put your keystores into validator_keys, and set feeRecipient, KEYSTORE_PASSWORD and HOOK_URL. Then start it with: windlass up ${shellWord(file)} --boot`
  if (name === 'small-cluster')
    return `Try it here with \`windlass up ${shellWord(file)}\`. Or set its context and registry, then deploy it with: windlass deploy ${shellWord(file)} --env cluster`
  return name === 'local' || name === 'cometbft' || name.startsWith('programs')
    ? `Start it with: windlass up ${shellWord(file)}`
    : `Try it here with \`windlass up ${shellWord(file)}\`. Or adapt it to your cluster, then check it with: windlass check ${shellWord(file)}`
}
