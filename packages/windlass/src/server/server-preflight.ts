import { type CheckResult, fails, type Outcome, passes, warns } from '@windlass/cluster/check-result'
import { isCodedError } from '@windlass/errors/coded-error'
import { sizeText } from '@windlass/interfaces/wording'
import type { LocalTarget } from '@windlass/local/local-target'
import { findPortHolder } from '@windlass/local/port-holder'
import { resticFault, resticRemedy, type ServerFacts } from '@windlass/local/server-facts'
import { renderStack } from '@windlass/render/render-stack'
import { withSuppliers } from '@windlass/rollout/program-rule'
import { bytes } from '@windlass/stack/quantity'
import type { Stack } from '@windlass/stack/stack'
import { processSetSchema } from '@windlass/target/process-set'
import type { Rendered } from '@windlass/target/resource'
import type { CommandContext } from '../command.ts'
import { codeOptionsOf } from '../load/code-options.ts'
import { readComposeProjects } from '../load/compose-projects.ts'

/** Checks whether a description can run on this machine. Builds, downloads and changes nothing. */
export async function serverPreflight(
  described: Stack,
  target: LocalTarget,
  context: CommandContext,
): Promise<readonly CheckResult[]> {
  const signal = context.interruption.drain
  const { stack } = await readComposeProjects(described, context)
  const rendered = await renderStack(stack)
  const facts = target.serverFacts()
  const sets = rendered.resources.map(({ body }) => processSetSchema.parse(body))
  const checks: readonly (readonly [string, string, Outcome | false])[] = [
    [
      'boot',
      'Start at boot',
      facts.hasSystemd
        ? passes('systemd runs')
        : warns('systemd does not run', 'Start it after a reboot with `windlass up`.'),
    ],
    ['needs', 'Secrets and containers', await outcomeOf(() => target.checkNeeds(rendered), 'all are there')],
    ['programs', 'Programs', programsOutcome(stack, rendered, target)],
    ['ports', 'Ports', await portsOutcome(rendered, target, signal)],
    ['disk', 'Disk', diskOutcome(stack, facts)],
    ['restic', 'restic', sets.some(({ backup }) => backup) && resticOutcome(facts)],
    ['caddy', 'Caddy', Object.values(stack.components).some(({ kind }) => kind === 'ingress') && caddyOutcome(facts)],
  ]
  return checks.flatMap(([id, title, outcome]) => (outcome ? { id, title, ...outcome } : []))
}

/** Passes unless `attempt` throws one of Windlass's errors. */
async function outcomeOf(attempt: () => unknown, detail: string): Promise<Outcome> {
  try {
    await attempt()
    return passes(detail)
  } catch (error) {
    if (!isCodedError(error)) throw error
    return fails(error.message, error.hint)
  }
}

/** Looks for the programs of all components but the ingress, which has a check of its own. */
function programsOutcome(stack: Stack, { resources }: Rendered, target: LocalTarget): Outcome {
  const { clients } = codeOptionsOf(stack, undefined, undefined)
  const absent = resources
    .filter(({ component }) => stack.components[component]?.kind !== 'ingress')
    .flatMap((resource) => target.programs?.missingPrograms(resource, clients?.[resource.component]) ?? [])
  const builds = resources
    .filter(({ body }) => processSetSchema.parse(body).prepare?.length)
    .map(({ component }) => component)
  // Without a plan, the order is unknown, so every job that can start counts.
  const earlierJobs = Object.keys(stack.components).filter(
    (name) => stack.components[name]?.kind === 'job' && !absent.some(({ component }) => component === name),
  )
  const missing = absent.flatMap((program) => withSuppliers(program, stack, { builds, earlierJobs }) ?? [])
  if (missing.length === 0) return passes('none is missing; scripts and release directories were not examined')
  const detail = missing.map(({ component, reason }) => `${component}: ${reason}`).join('\n')
  return missing.every(({ suppliers }) => suppliers.length > 0)
    ? warns(detail, 'Install them, unless a build or an earlier job of the stack does.')
    : fails(detail, 'Install them, or correct their names.')
}

async function portsOutcome({ resources }: Rendered, target: LocalTarget, signal: AbortSignal): Promise<Outcome> {
  const running = (await target.observe({ signal })).resources.flatMap(({ replicas }) =>
    replicas.flatMap(({ addresses }) => Object.values(addresses)),
  )
  const taken: string[] = []
  // The containers of compose hand theirs over.
  for (const { name, ports } of resources
    .flatMap(({ body }) => processSetSchema.parse(body).replicas)
    .filter(({ compose }) => !compose))
    for (const port of Object.values(ports).filter((one) => !running.includes(`127.0.0.1:${one}`))) {
      const holder = await findPortHolder(port)
      if (holder) taken.push(`${port} of ${name} is in use by ${holder.command ?? 'another program'}`)
    }
  return taken.length === 0
    ? passes('all are free')
    : fails(taken.join('\n'), 'Stop these programs, or choose other ports.')
}

function diskOutcome({ components }: Stack, { freeBytes }: ServerFacts): Outcome {
  const sizes = Object.values(components).map((one) =>
    'storage' in one && one.storage ? bytes(one.storage.size) * ('replicas' in one ? one.replicas : 1) : 0,
  )
  const wanted = sizes.reduce((sum, size) => sum + size, 0)
  const detail = `${sizeText(freeBytes)} are free, and the components expect up to ${sizeText(wanted)}`
  return freeBytes >= wanted ? passes(detail) : warns(detail, 'Put the state directory on a larger disk, with --home.')
}

function resticOutcome(facts: ServerFacts): Outcome {
  const fault = resticFault(facts)
  return fault ? fails(fault, resticRemedy) : passes(`version ${facts.versionOf('restic')?.join('.')}`)
}

function caddyOutcome(facts: ServerFacts): Outcome {
  const version = facts.versionOf('caddy')
  const remedy = 'Get it from https://caddyserver.com, or as the package `caddy`; then `systemctl disable --now caddy`.'
  return version === undefined ? fails('is not installed', remedy) : passes(`version ${version.join('.')}`)
}
