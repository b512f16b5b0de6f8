import { readFile } from 'node:fs/promises'
import { systemCode } from '@windlass/errors/describe-error'
import { type NodeBaseline, nodeBaselineSchema } from '@windlass/facts/node-baseline'
import { jsonIn } from '@windlass/interfaces/json-text'
import { writeAtomically } from '@windlass/service/write-atomically'
import { z } from 'zod'
import { usageError } from '../command.ts'

const savedSchema = z.object({ version: z.literal(1), nodes: z.record(z.string(), nodeBaselineSchema) })

/**
 * Adds what a node has before it stops to the file of `--save`. A node without voting power keeps an earlier entry with some:
 * otherwise a second run of a failed update would accept the loss.
 */
export async function saveNode(path: string, name: string, now: NodeBaseline | undefined): Promise<void> {
  const nodes = await readNodes(path)
  const earlier = nodes[name]
  const entry = earlier?.power && !now?.power ? earlier : { ...earlier, ...now, peers: now?.peers || earlier?.peers }
  const content = Buffer.from(`${JSON.stringify({ version: 1, nodes: { ...nodes, [name]: entry } })}\n`)
  await writeAtomically({ path, content }).catch((error: unknown) => {
    throw usageError(`${path} cannot be written (${systemCode(error)}).`, 'Pass --save a file in a writable directory.')
  })
}

export async function readSavedNode(path: string, name: string): Promise<NodeBaseline> {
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
