import { CodedError } from '@windlass/errors/coded-error'
import { shellWord } from '@windlass/interfaces/shell-quoted'
import { handBackDifferences, vacateMachine } from '@windlass/local/hand-back'
import { composeCommand, runCompose } from '@windlass/local/read-project'
import { expectedRelease, latestRelease, readRecentReleases, unfinishedReleases } from '@windlass/rollout/history'
import type { Release } from '@windlass/rollout/release'
import { openRestores } from '@windlass/rollout/restore-record'
import { mayHoldKey } from '@windlass/rollout/unnamed-starts'
import type { Component, ComponentOf } from '@windlass/stack/component'
import { nameFrom } from '@windlass/stack/name'
import type { Stack } from '@windlass/stack/stack'
import { canonicalJson } from '@windlass/target/canonical-json'
import type { Holder } from '@windlass/target/claim'
import { hasCondition } from '@windlass/target/condition'
import { holdersOf } from '@windlass/target/holders-of'
import type { Observation } from '@windlass/target/observation'
import { replacedDataNotes } from '../backups/replaced-data-notes.ts'
import { type CommandContext, type CommandResult, done, exitCode, usageError } from '../command.ts'
import { deployResult } from '../deploy/deploy-result.ts'
import { deployStack } from '../deploy/deploy-stack.ts'
import { readComposeProjects, withUnreadProjects } from '../load/compose-projects.ts'
import { agrees } from '../operate/agrees.ts'
import { removeStack } from '../operate/remove-stack.ts'
import { sayLines } from '../reporters/warning-lines.ts'
import type { OpenedTarget } from '../target/opened-target.ts'

type Project = ComponentOf<'compose'>

interface Departure {
  readonly target: OpenedTarget
  readonly context: CommandContext
  readonly release: Release
  readonly stack: Stack
  /** The components that stay with Windlass. */
  readonly rest: Stack | undefined
}

/**
 * Hands the compose projects of this machine back to compose, and deletes no data. After `down` it starts nothing, and only
 * removes the unit and the image tags. Throws `WINDLASS_HAND_BACK_REFUSED` with nothing changed.
 */
export async function leaveServer(target: OpenedTarget, yes: boolean, context: CommandContext): Promise<CommandResult> {
  const signal = context.interruption.drain
  const releases = await readRecentReleases({ records: target.records, signal })
  const release = latestRelease(releases)
  const stack = release?.description
  const isRunning = expectedRelease(releases) !== undefined
  if (release === undefined || stack === undefined || (isRunning && projectsOf(stack).length === 0))
    throw usageError(
      'On this machine only a compose project keeps running without Windlass.',
      'Stop the release with `windlass down` first, or select an environment on Kubernetes with --file and --env.',
    )
  const [unfinished] = unfinishedReleases(releases)
  if (unfinished)
    throw refusal(`Release ${unfinished.number} is not finished.`, 'Finish it or roll it back; then leave.')
  const [restore] = await openRestores(target, signal)
  if (restore) throw restore

  const departure = { target, context, release, stack, rest: isRunning ? remainingStack(stack) : undefined }
  const starts = isRunning ? await checkedStarts(departure) : []
  const [ends, remains] = [whatEnds(departure), await whatRemains(departure)]
  sayLines(['This ends:', ...ends.map((line) => `  ${line}`)], context)
  const question = isRunning ? 'Hand the project back to compose? Its services restart once.' : 'Leave this machine?'
  if (!(await agrees(question, yes, context)))
    return { exitCode: exitCode.failed, data: { state: 'declined' }, lines: ['nothing was changed'] }
  // A signer may have been stopped while the question was open.
  const commands = isRunning && !yes ? await checkedStarts(departure) : starts
  sayLines(
    commands.map(
      ({ command }) => `Once the services have stopped, this starts them: ${command.map(shellWord).join(' ')}`,
    ),
    context,
  )
  const failed = isRunning ? await removeProjects(departure) : undefined
  if (failed) return failed
  // Nothing serves now, so a first Ctrl-C must not prevent the start.
  const surroundings = { environment: context.environment, signal: context.interruption.force }
  for (const { project, command } of commands) await runCompose(project, command, surroundings)
  vacateMachine(context.home)
  const services = commands.flatMap((start) => start.services)
  return done({ target: target.description, state: 'left', services, ends, remains }, [
    services.length > 0 ? `Compose runs ${services.join(', ')} again.` : 'Nothing was running, so nothing was started.',
    'This remains:',
    ...remains.map((line) => `  ${line}`),
  ])
}

function projectsOf({ components }: Stack): readonly Project[] {
  return Object.values(components).filter((component) => component.kind === 'compose')
}

function servicesOf(release: Release): readonly Holder[] {
  return holdersOf(release).filter(({ id }) => id.startsWith('compose/'))
}

function refusal(message: string, remedy: string): CodedError {
  return new CodedError('WINDLASS_HAND_BACK_REFUSED', message, { hint: `Nothing was changed. ${remedy}` })
}

/** Returns the commands that start the services under compose. Jobs do not run again, and what is stopped stays so. */
async function checkedStarts(departure: Departure) {
  const { target, context, release, stack } = departure
  const surroundings = { environment: context.environment, signal: context.interruption.drain }
  const observation = await target.observe(surroundings)
  const lasting = servicesOf(release).filter(({ isJob }) => !isJob)
  const stopped = lasting.filter((holder) => isStopped(holder, observation))
  const signer = stopped.find((holder) => holder.mayHavePower || mayHoldKey({ target }, holder))
  if (signer)
    throw refusal(
      `${signer.name} may sign and is stopped. Compose would start it without checking its key or its last vote.`,
      `Run \`windlass start ${signer.component}\`, or remove the service from the files and deploy; then leave.`,
    )
  await refuseDifferences(departure)
  const starts = []
  for (const project of projectsOf(stack)) {
    const compose = await composeCommand(project, surroundings)
    // This fails if compose cannot reach the engine.
    await runCompose(project, [...compose, 'ps', '--quiet'], surroundings)
    const services = lasting
      .filter(
        (holder) => !stopped.includes(holder) && project.containers?.some(({ service }) => service === holder.name),
      )
      .map(({ name }) => name)
    const up = ['up', '--detach', '--force-recreate', '--no-deps', '--no-build', '--pull=never']
    if (services.length > 0) starts.push({ project, services, command: [...compose, ...up, ...services] })
  }
  return starts
}

function isStopped({ resource, addresses }: Holder, { resources }: Observation): boolean {
  const { replicas = [], stopped = [] } = resources.find(({ id }) => id === resource) ?? {}
  return [...replicas, ...stopped]
    .filter((replica) => addresses.some(({ kind, name }) => kind === 'replica' && name === replica.name))
    .some((replica) => hasCondition(replica, 'stopped', 'blocked', 'completed', 'down', 'exited'))
}

async function refuseDifferences({ target, context, stack }: Departure): Promise<void> {
  const read = await readComposeProjects(withUnreadProjects(stack, undefined), context, target.hide)
  const differences = [...(await handBackDifferences(context.home))]
  if (canonicalJson(read.stack.components) !== canonicalJson(stack.components))
    differences.unshift('The compose files or their variables differ from the release.')
  if (differences.length > 0)
    throw refusal(
      differences.join('\n'),
      'Deploy the differences that `windlass plan` shows, or undo them; then leave.',
    )
}

/** Stops the services of the projects. Returns a result only if that has failed. */
async function removeProjects({ target, context, release, rest }: Departure): Promise<CommandResult | undefined> {
  const signal = context.interruption.drain
  const shared = { target, context, command: 'down' }
  const result = rest
    ? deployResult(
        await deployStack({ ...shared, stack: rest, intent: { kind: 'deploy' }, flags: { component: [] } }),
        target,
      )
    : await removeStack({ ...shared, environment: release.environment, volumes: 'keep', signal })
  if (result.exitCode !== exitCode.done) return result
  const { resources } = await target.observe({ signal: context.interruption.force })
  const isLeft = servicesOf(release).some(({ resource }) => resources.some(({ id }) => id === resource))
  return isLeft ? { ...result, exitCode: exitCode.failed } : undefined
}

function whatEnds({ target, stack, rest }: Departure): readonly string[] {
  const ofComponents = Object.entries(stack.components).flatMap(([name, one]) => {
    if (one.kind === 'watcher') return `the messages of ${name}${rest ? ' about the project' : ', and its heartbeat'}`
    if (one.kind === 'compose') {
      const backups = Object.keys(one.backups ?? {}).map((service) => `the backups of ${service}`)
      const calls = one.needs.map((need) => `the access of ${name} to ${need} through host.docker.internal`)
      return [`the gates, rollbacks and key checks of ${name}`, ...backups, ...calls]
    }
    if (one.kind !== 'ingress') return []
    if (!rest?.components[name]) return `the ingress ${one.host}${one.tls ? ', with its TLS' : ''}`
    return one.routes.flatMap(({ component, path }) =>
      rest.components[component] ? [] : `the route ${one.host}${path}`,
    )
  })
  if (rest) return ofComponents
  const unit = target.serverFacts?.().startsAtBoot ? ['the systemd unit'] : []
  return [...ofComponents, ...unit, 'the image tags that keep earlier releases for a rollback']
}

async function whatRemains({ target, context, rest }: Departure): Promise<readonly string[]> {
  const unit = target.serverFacts?.().startsAtBoot ? ' and its systemd unit' : ''
  const others =
    rest && `${Object.keys(rest.components).join(', ')}, under Windlass${unit}; remove the project from the stack file`
  return [
    others ?? [],
    'all volumes, directories and backups',
    `${context.home}, with the history, the recorded votes, and secrets such as the passwords of backups`,
    await replacedDataNotes(target, context),
  ].flat()
}

/** Returns what is left of a stack without its compose projects and the routes to them; `undefined` if that is only a watcher. */
function remainingStack(stack: Stack): Stack | undefined {
  const isProject = (name: string) => stack.components[name]?.kind === 'compose'
  const kept = Object.entries(stack.components).filter(
    ([name, one]) =>
      !isProject(name) && !(one.kind === 'ingress' && one.routes.every(({ component }) => isProject(component))),
  )
  if (kept.every(([, { kind }]) => kind === 'watcher') && stack.externalChains === undefined) return undefined
  const names = [...kept.map(([name]) => name), ...Object.keys(stack.externalChains ?? {})]
  return { ...stack, components: Object.fromEntries(kept.map(([name, one]) => [name, referringOnlyTo(names, one)])) }
}

function referringOnlyTo(names: readonly string[], component: Component): Component {
  const among = (others: readonly string[]) => others.filter((other) => names.includes(other))
  const changed = { ...component, needs: among(component.needs) }
  if ('talksTo' in changed) changed.talksTo = among(changed.talksTo)
  if (changed.kind === 'job') return { ...changed, before: among(changed.before), after: among(changed.after) }
  if (changed.kind === 'ingress') changed.routes = changed.routes.filter((route) => names.includes(route.component))
  if (changed.kind === 'service' && changed.follows && !names.includes(nameFrom(changed.follows.chain)))
    changed.follows = undefined
  return changed
}
