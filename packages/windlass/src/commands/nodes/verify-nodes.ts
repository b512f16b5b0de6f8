import { readFile } from 'node:fs/promises'
import { resolve } from 'node:path'
import { systemCode } from '@windlass/errors/describe-error'
import { type NodeBaseline, nodeBaselineSchema } from '@windlass/facts/node-baseline'
import { jsonIn } from '@windlass/interfaces/json-text'
import { writeAtomically } from '@windlass/service/write-atomically'
import { z } from 'zod'
import { type CommandContext, type CommandResult, done, exitCode, usageError } from '../../command.ts'
import { openChain } from '../../library/open-chain.ts'
import { areAllWell, isBack, mayStop, type Verdict } from '../../library/verify.ts'
import { chainOfFlags, type NodeFlags } from '../../load/node-flags.ts'
import { answerLines, waitReporter } from '../../reporters/answer-lines.ts'

export interface VerifyNodesFlags extends NodeFlags {
  readonly mayStop?: string
  readonly isBack?: string
  readonly save?: string
  readonly compare?: string
  readonly serve?: string
  /** The time limit in seconds. */
  readonly timeout?: number
}

const exitCodes = { yes: exitCode.done, no: exitCode.unhealthy, 'cannot-tell': exitCode.failed } as const

/** Judges nodes that are only addresses. It needs no stack file, state or rights, and changes nothing. */
export async function verifyNodes(flags: VerifyNodesFlags, context: CommandContext): Promise<CommandResult> {
  const { directory, environment, interruption } = context
  const chain = await chainOfFlags(flags, directory)
  const timeoutMs = flags.timeout && flags.timeout * 1_000
  const options = { environment, timeoutMs, onWait: waitReporter(context), signal: interruption.drain }
  if (flags.serve !== undefined) {
    const { serveReadiness } = await import('../../external/serve-readiness.ts')
    await serveReadiness(await openChain(chain, options), flags.serve)
    return done(undefined)
  }
  if (flags.mayStop !== undefined) {
    const { baseline, ...verdict } = await mayStop(chain, flags.mayStop, options)
    if (verdict.answer === 'yes' && flags.save !== undefined)
      await saveNode(resolve(directory, flags.save), flags.mayStop, baseline)
    return resultOf(`May ${flags.mayStop} stop?`, verdict)
  }
  if (flags.isBack === undefined) return resultOf('Are all nodes well?', await areAllWell(chain, options))
  const baseline =
    flags.compare === undefined ? undefined : await readSavedNode(resolve(directory, flags.compare), flags.isBack)
  return resultOf(`Is ${flags.isBack} back?`, await isBack(chain, flags.isBack, { ...options, baseline }))
}

function resultOf(question: string, verdict: Verdict): CommandResult {
  const data = { ...verdict, reasons: verdict.reasons.map(withOptions) }
  return { exitCode: exitCodes[data.answer], data, lines: answerLines(question, data) }
}

/** Names the options of this command in the place of the settings of a stack file. */
function withOptions(reason: string): string {
  return reason
    .replace('set `remoteSigner: true`', 'pass --remote-signer')
    .replaceAll('`reference`', '--reference')
    .replace(/^the time limit of \S+ s/, '$& (--timeout)')
}

const savedSchema = z.object({ version: z.literal(1), nodes: z.record(z.string(), nodeBaselineSchema) })

/**
 * Adds what a node has before it stops to the file of `--save`. A node without voting power keeps an earlier entry with some:
 * otherwise a second run of a failed update would accept the loss.
 */
async function saveNode(path: string, name: string, now: NodeBaseline | undefined): Promise<void> {
  const nodes = await readNodes(path)
  const earlier = nodes[name]
  const entry = earlier?.power && !now?.power ? earlier : { ...earlier, ...now, peers: now?.peers || earlier?.peers }
  const content = Buffer.from(`${JSON.stringify({ version: 1, nodes: { ...nodes, [name]: entry } })}\n`)
  await writeAtomically({ path, content }).catch((error: unknown) => {
    throw usageError(`${path} cannot be written (${systemCode(error)}).`, 'Pass --save a file in a writable directory.')
  })
}

async function readSavedNode(path: string, name: string): Promise<NodeBaseline> {
  const saved = (await readNodes(path))[name]
  if (saved) return saved
  throw usageError(`${path} has nothing about ${name}.`, `Pass --may-stop ${name} --save ${path} before you stop it.`)
}

async function readNodes(path: string): Promise<Readonly<Record<string, NodeBaseline>>> {
  const refusal = (why: string) => usageError(`${path} ${why}.`, 'Name a file that only `verify --save` writes.')
  const text = await readFile(path, 'utf8').catch((error: unknown) => {
    if (systemCode(error) === 'ENOENT') return ''
    throw refusal(`cannot be read (${systemCode(error)})`)
  })
  const nodes = text.trim() === '' ? {} : savedSchema.safeParse(jsonIn(text.trim())).data?.nodes
  if (nodes === undefined) throw refusal('has other content, which stays as it is')
  return nodes
}
