import { resolve } from 'node:path'
import { renderObjects } from '@windlass/render/kubernetes/render-kubernetes'
import { namespaceOf } from '@windlass/render/object/context'
import { toYaml, toYamlDocuments } from '@windlass/render/object/yaml'
import { refusePasswordInAddress } from '@windlass/rollout/address-rule'
import { unfilledOutputs } from '@windlass/stack/job-outputs'
import { loadEveryStack, loadStack } from '@windlass/stack/load-stack'
import { namespaceComponent } from '@windlass/stack/namespace-rules'
import { describeProblem, invalidStack, unknownComponent } from '@windlass/stack/problem'
import type { Stack } from '@windlass/stack/stack'
import { storedValuesAnnotation } from '@windlass/target/resource'
import { type CommandContext, type CommandResult, done, usageError } from '../../command.ts'
import { withImageTags } from '../../images/with-images.ts'
import { readComposeProjects } from '../../load/compose-projects.ts'
import { readSources } from '../../load/read-sources.ts'
import { requiredSource } from '../../load/stack-source.ts'
import { stackFiles } from '../../load/text-file.ts'
import { writeRendered } from '../../load/write-rendered.ts'

interface RenderOptions {
  readonly file?: string | undefined
  readonly env?: string | undefined
  readonly component?: string | undefined
  /** Print the checks before going live instead of the objects. */
  readonly goLive?: boolean
  /** Directory for one file per object. */
  readonly split?: string
  /** Directory for a base and one overlay per environment. */
  readonly kustomize?: string
}

/** Renders a description for one of its environments, one document per object. Does not affect the running release. */
export async function render(options: RenderOptions, context: CommandContext): Promise<CommandResult> {
  if (options.kustomize !== undefined) return renderKustomize(options, options.kustomize, context)
  const { path, readFile } = await requiredSource(options.file, context)
  const signal = context.interruption.drain
  const loaded = await loadStack({ ...stackFiles, path, readFile, signal, unnamed: 'first', environment: options.env })
  if (!loaded.ok) throw invalidStack(loaded.problems)
  const stack = await readSources(await withTags(loaded.stack, context), { signal })
  if (options.component !== undefined) checkComponent(stack, options.component)
  const heading = `${stack.name}, environment ${stack.environment}`
  context.terminal.stderr.write(`${[...loaded.warnings.map(describeProblem), heading].join('\n')}\n`)
  warnOfOutputs(stack, options, context)
  if (stack.target === 'local') return renderProcessSets((await readComposeProjects(stack, context)).stack, options)
  refusePasswordInAddress(stack)
  if (options.goLive === true) return renderGoLive(stack, options)
  const objects = selected(printedObjects(stack, context), options)
  if (options.split !== undefined) {
    const { splitFiles } = await import('@windlass/render/object/split')
    return writeFiles(options.split, splitFiles(objects), context)
  }
  const bodies = objects.map(({ object }) => object)
  return done(bodies, context.format === 'json' ? [] : [toYamlDocuments(bodies).trimEnd()])
}

async function withTags(described: Stack, context: CommandContext): Promise<Stack> {
  const { stack, images } = await withImageTags(described, context)
  const names = [...new Set(images.map(({ component }) => component))].join(', ')
  const note = `note: In ${stack.environment}, \`deploy --build-only\` builds and pushes the images of: ${names}.`
  if (names !== '') context.terminal.stderr.write(`${note}\n`)
  return stack
}

function warnOfOutputs(stack: Stack, options: RenderOptions, { terminal }: CommandContext): void {
  for (const { component, outputs } of selected(unfilledOutputs(stack), options))
    terminal.stderr.write(
      `warning: In ${stack.environment}, ${component} has no value for ${outputs.join(', ')}. Only \`deploy\` fills in the outputs of jobs, so replace that text before you apply it.\n`,
    )
}

/** Leaves out the Secrets whose values are stored apart: applied without them, they would lose their data. */
function printedObjects(stack: Stack, { terminal }: CommandContext) {
  const { secrets = [], others = [] } = Object.groupBy(renderObjects({ stack }), ({ object }) =>
    object.metadata.annotations?.[storedValuesAnnotation] === undefined ? 'others' : 'secrets',
  )
  const names = secrets.map(({ object }) => object.metadata.name).join(', ')
  if (names !== '') terminal.stderr.write(`note: Secrets with values are left out: ${names}.\n`)
  return others
}

/** Writes a base and one overlay for each Kubernetes environment. */
async function renderKustomize(
  options: RenderOptions,
  directory: string,
  context: CommandContext,
): Promise<CommandResult> {
  for (const option of ['env', 'component', 'split'] as const)
    if (options[option] !== undefined)
      throw usageError(
        `--kustomize and --${option} cannot be used together.`,
        'A kustomize tree always contains every component and every environment.',
      )
  const signal = context.interruption.drain
  const { path, readFile } = await requiredSource(options.file, context)
  const loaded = await loadEveryStack({ ...stackFiles, path, readFile, signal })
  if (!loaded.ok) throw invalidStack(loaded.problems)
  for (const warning of loaded.warnings) context.terminal.stderr.write(`${describeProblem(warning)}\n`)
  const stacks = await Promise.all(
    loaded.stacks.map(async (stack) => readSources(await withTags(stack, context), { signal })),
  )
  for (const stack of stacks) refusePasswordInAddress(stack)
  for (const stack of stacks) if (stack.target !== 'local') warnOfOutputs(stack, options, context)
  const environments = stacks
    .filter(({ target }) => target !== 'local')
    .map((stack) => ({
      environment: [stack.environment, ...(stack.cluster === undefined ? [] : [stack.cluster])].join('-'),
      namespace: namespaceOf(stack),
      objects: printedObjects(stack, context),
    }))
  // Throws the error that a local environment has no Kubernetes objects.
  if (environments.length === 0) loaded.stacks.forEach(namespaceOf)
  const { kustomizeTree } = await import('@windlass/render/kubernetes/kustomize/kustomize-tree')
  return writeFiles(directory, kustomizeTree(environments), context)
}

async function renderGoLive(stack: Stack, options: RenderOptions): Promise<CommandResult> {
  const { goLiveChecks } = await import('@windlass/render/kubernetes/go-live')
  const checks = selected(goLiveChecks(stack), options)
  const lines = checks.map(({ id, title }) => `${title}  (${id})`)
  return done(checks, lines)
}

async function renderProcessSets(stack: Stack, options: RenderOptions): Promise<CommandResult> {
  if (options.split !== undefined) namespaceOf(stack)
  const { renderProcesses } = await import('@windlass/render/processes/render-processes')
  const resources = selected(renderProcesses({ stack }).resources, options)
  return done(resources, [toYaml(resources).trimEnd()])
}

/** The items of the component that `--component` names, or all of them. */
function selected<Item extends { readonly component?: string }>(items: readonly Item[], { component }: RenderOptions) {
  return items.filter((item) => component === undefined || item.component === component)
}

function checkComponent(stack: Stack, component: string): void {
  const names = [namespaceComponent, ...Object.keys(stack.components)]
  if (!names.includes(component)) throw unknownComponent(component, names)
}

function writeFiles(directory: string, files: ReadonlyMap<string, string>, context: CommandContext): CommandResult {
  const kept = writeRendered(resolve(context.directory, directory), files)
  return done({ directory, files: [...files.keys()] }, [
    `Wrote ${files.size} files to ${directory}.`,
    ...kept.map((path) => `kept ${path}: no longer rendered, but changed by hand`),
  ])
}
