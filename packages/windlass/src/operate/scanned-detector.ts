import { existsSync } from 'node:fs'
import type { ScanOptions } from '@windlass/detect/scan'
import type { ComponentOf } from '@windlass/stack/component'
import { defaultEnvironment } from '@windlass/stack/description'
import { usedOutputs, withOutputs } from '@windlass/stack/job-outputs'
import { loadStack } from '@windlass/stack/load-stack'
import { invalidStack, unknownComponent } from '@windlass/stack/problem'
import { localPort } from '@windlass/stack/replicas'
import type { Stack } from '@windlass/stack/stack'
import { type CommandContext, usageError } from '../command.ts'
import { withPortOffset } from '../load/port-offset.ts'
import { stackFileHere } from '../load/stack-file.ts'
import { readStackSecret } from '../load/stack-secret.ts'
import { stackFiles } from '../load/text-file.ts'
import type { DetectorFlags } from './call-detector.ts'

interface ScannedDetector {
  readonly stack: Stack
  readonly name: string
  readonly detector: ComponentOf<'detector'>
}

const nodeHint = 'Pass the JSON-RPC address of a node with --node.'

/** Returns the detector of the stack file whose settings a scan uses; `undefined` if there is none and none was asked for. */
export async function scannedDetector(
  { file, env, component }: DetectorFlags,
  context: CommandContext,
): Promise<ScannedDetector | undefined> {
  const path = file ?? stackFileHere(context)
  const stack = path === undefined ? undefined : await readStack(path, env, context.interruption.drain)
  const detectors = Object.entries(stack?.components ?? {}).flatMap(([name, detector]) =>
    detector.kind === 'detector' ? [{ name, detector }] : [],
  )
  if (stack === undefined || detectors.length === 0) {
    if ((file ?? env ?? component) === undefined) return undefined
    throw usageError(
      path === undefined ? 'There is no windlass.yaml in this directory.' : `${path} has no detector.`,
      'Pass a stack file with a detector, or leave out --file, --env and --component.',
    )
  }
  const names = detectors.map(({ name }) => name)
  const [chosen, another] = detectors.filter(({ name, detector }) =>
    component === undefined ? names.length === 1 || detector.role !== 'api' : name === component,
  )
  if (chosen !== undefined && another === undefined) return { stack, ...chosen }
  if (component !== undefined) throw unknownComponent(component, names)
  throw usageError(`${path} has several detectors.`, `Choose one with --component: ${names.join(', ')}.`)
}

/** A scan starts nothing, so the programs that the file names may be missing. */
async function readStack(path: string, environment: string | undefined, signal: AbortSignal): Promise<Stack> {
  const options = { path, readFile: stackFiles.readFile, signal, environment, isOperated: true }
  const local = await loadStack({ ...options, environment: environment ?? defaultEnvironment })
  const loaded = local.ok ? local : await loadStack({ ...options, unnamed: 'first' })
  if (!loaded.ok) throw invalidStack(loaded.problems)
  return loaded.stack
}

/** Fills in the outputs of jobs that a detector uses, if its stack runs on this machine. */
export async function withRunningOutputs(scanned: ScannedDetector, context: CommandContext): Promise<ScannedDetector> {
  const { stack, name, detector } = scanned
  if (stack.target !== 'local' || usedOutputs(detector).length === 0 || !existsSync(context.home)) return scanned
  const { openLocalTarget } = await import('../target/open-target.ts')
  const { runningStack } = await import('../load/wanted-stack.ts')
  await using target = await openLocalTarget(context)
  const running = await runningStack(target.records, context.interruption.drain)
  if (running?.name !== stack.name) return scanned
  const { components } = withOutputs({ ...stack, outputs: running.outputs })
  return { ...scanned, detector: components[name] as ComponentOf<'detector'> }
}

/** Returns how this machine reaches the node that a detector follows. Throws `WINDLASS_USAGE` if it cannot. */
export async function nodeOfDetector(
  scanned: ScannedDetector | undefined,
  context: CommandContext,
): Promise<ScanOptions['node']> {
  if (scanned === undefined) throw usageError('There is no node to read from.', nodeHint)
  const { stack, detector } = scanned
  const [source, another] = detector.sources.filter((one) => one.kind === 'node' || one.kind === 'external-node')
  if (source === undefined || another !== undefined)
    throw usageError(`The detector follows ${source ? 'several chains' : 'no node'}.`, nodeHint)
  const { chainId } = source
  if (source.kind === 'node') return { chainId, urls: await urlsOfChain(stack, source.component, context) }
  const secrets = [source.urlSecret ?? []].flat().map((name) => secretAddress(scanned, name, context))
  return { chainId, urls: [...source.urls, ...(await Promise.all(secrets))] }
}

async function urlsOfChain(stack: Stack, name: string, context: CommandContext): Promise<readonly string[]> {
  if (stack.target !== 'local')
    throw usageError(
      `The chain ${name} runs in a cluster.`,
      `Run \`windlass port-forward ${name}\`, and pass its address with --node.`,
    )
  const { openLocalTarget } = await import('../target/open-target.ts')
  await using target = existsSync(context.home) ? await openLocalTarget(context) : undefined
  const { components } = target === undefined ? stack : await withPortOffset(stack, target, context.interruption.drain)
  const { replicas, ports } = components[name] as ComponentOf<'chain'>
  return Array.from({ length: replicas }, (_, ordinal) => `http://127.0.0.1:${localPort(ports.rpc, ordinal)}`)
}

async function secretAddress(
  { stack, detector }: ScannedDetector,
  name: string,
  context: CommandContext,
): Promise<string> {
  const source = detector.secrets[name]
  if (source?.from === 'literal') return source.value
  if (source?.from !== 'env' && source?.from !== 'file')
    throw usageError(`The secret ${name} with the node's address is in a cluster.`, nodeHint)
  const address = await readStackSecret(stack, source, context)
  if (address !== undefined) return address
  const place = source.from === 'env' ? `variable ${source.variable}` : `file ${source.path}`
  throw usageError(
    `The ${place} with the node's address is missing or empty.`,
    'Set it, or pass an address with --node.',
  )
}
