import type { Area, ObservedResource } from '@windlass/target/observation'
import type { Amounts, Survey } from '@windlass/target/survey'
import { bytesText } from '../capacity/container-advice.ts'
import { serves } from '../plan/replica-state.ts'
import { expectedRelease } from '../records/history.ts'
import { isFailure } from '../routes/route-history.ts'
import type { ReleaseSnapshot } from './snapshot.ts'
import { fullShare } from './subjects/usage-findings.ts'

/** Health of one part of a release, as one line. */
export interface AreaHealth {
  readonly area: Area | 'pods' | 'endpoints' | 'use' | 'chain'
  /** `unseen`: the part could not be observed, which never counts as healthy. `none`: the release has no such part. */
  readonly state: 'good' | 'bad' | 'unseen' | 'none'
  readonly detail: string
}

type Line = Omit<AreaHealth, 'area'>

const none: Line = { state: 'none', detail: 'the release has none' }

/** Health of each part of a release, in the order of their dependencies. */
export function areasOf(snapshot: ReleaseSnapshot): readonly AreaHealth[] {
  return [
    { area: 'namespace', ...namespaceLine(snapshot) },
    { area: 'volumes', ...volumesLine(snapshot) },
    { area: 'pods', ...podsLine(snapshot) },
    { area: 'workloads', ...resourcesLine(snapshot, 'workloads') },
    { area: 'services', ...servicesLine(snapshot) },
    { area: 'ingress', ...ingressLine(snapshot) },
    { area: 'endpoints', ...endpointsLine(snapshot) },
    { area: 'chain', ...chainLine(snapshot) },
    { area: 'use', ...useLine(snapshot) },
  ]
}

const unseen: Line = { state: 'unseen', detail: 'could not be observed' }

function namespaceLine(snapshot: ReleaseSnapshot): Line {
  if (snapshot.observation === undefined) return unseen
  const found = snapshot.observation.resources.find(({ area }) => area === 'namespace')
  if (found !== undefined) return counted([found])
  if (snapshot.observation.resources.length === 0) return none
  return { state: 'good', detail: 'exists; managed outside this release' }
}

function podsLine({ observation }: ReleaseSnapshot): Line {
  if (observation === undefined) return unseen
  const replicas = observation.resources.flatMap((resource) => resource.replicas)
  const ready = replicas.filter(serves)
  const restarts = replicas.reduce((sum, replica) => sum + replica.restarts, 0)
  if (replicas.length === 0) return none
  const detail = `${ready.length} of ${replicas.length} are ready, ${restarts} restarts`
  return { state: ready.length === replicas.length ? 'good' : 'bad', detail }
}

function resourcesLine({ observation }: ReleaseSnapshot, area: Area): Line {
  if (observation === undefined) return unseen
  return counted(observation.resources.filter((resource) => resource.area === area))
}

function servicesLine(snapshot: ReleaseSnapshot): Line {
  const dead = snapshot.services?.filter(({ state }) => state !== 'healthy') ?? []
  if (dead.length === 0) return resourcesLine(snapshot, 'services')
  return { state: 'bad', detail: dead.map(({ facts }) => facts).join('; ') }
}

function ingressLine(snapshot: ReleaseSnapshot): Line {
  const routes = snapshot.routes?.filter(({ route, state }) => route && state !== 'skipped') ?? []
  const ofObjects = resourcesLine(snapshot, 'ingress')
  if (routes.length === 0 || ofObjects.state === 'bad') return ofObjects
  const others = routes.filter(({ state }) => state !== 'answers')
  const detail = `${routes.length - others.length} of ${routes.length} routes answer`
  if (others.length === 0) return { state: 'good', detail }
  const isBad = others.some((one) => isFailure(one) || one.state === 'certificate-missing')
  return { state: isBad ? 'bad' : 'unseen', detail }
}

function counted(resources: readonly ObservedResource[]): Line {
  if (resources.length === 0) return none
  const bad = resources.filter(({ readiness }) => readiness.state !== 'ready')
  const ready = `${resources.length - bad.length} of ${resources.length} are ready`
  if (bad.length === 0) return { state: 'good', detail: resources.length === 1 ? 'ready' : ready }
  const problems = bad.map(({ id, readiness }) => `${id} is ${readiness.state} (${readiness.reason})`)
  return { state: 'bad', detail: `${ready}: ${problems.join(', ')}` }
}

function volumesLine({ survey, observation }: ReleaseSnapshot): Line {
  if (survey === undefined) return unseen
  const { volumes } = survey
  const gap = survey.gaps.find(({ part }) => part === 'volumes')
  if (volumes.length === 0)
    return gap === undefined || observation === undefined ? none : { state: 'unseen', detail: gap.reason }
  const bound = volumes.filter(({ state }) => state === 'bound')
  const shares = volumes.flatMap((volume) => fullShare(volume) ?? [])
  const full =
    shares.length === 0
      ? `their usage is unknown${gap === undefined ? '' : ` (${gap.reason})`}`
      : `the fullest is ${Math.floor(Math.max(...shares) * 100)} % full`
  const detail = `${bound.length} of ${volumes.length} are bound; ${full}`
  return { state: bound.length === volumes.length ? 'good' : 'bad', detail }
}

function endpointsLine({ endpoints }: ReleaseSnapshot): Line {
  if (endpoints === undefined) return unseen
  const { asked, leftOut } = endpoints
  if (asked.length === 0) return { state: 'none', detail: 'no ready replica has one' }
  const answering = asked.filter(({ answers }) => answers).length
  if (asked.every(({ answers, isUnseen }) => answers || isUnseen) && answering < asked.length)
    return { state: 'unseen', detail: `${asked.length - answering} of ${asked.length} could not be asked` }
  const rest = leftOut === 0 ? '' : `; ${leftOut} more were not checked`
  const detail = `${answering} of ${asked.length} answer${rest}`
  return { state: answering === asked.length ? 'good' : 'bad', detail }
}

function chainLine({ chains, releases }: ReleaseSnapshot): Line {
  const isChain = ({ kind }: { readonly kind: string }) => kind === 'chain'
  const rendered = releases && expectedRelease(releases)?.rendered
  if (rendered !== undefined && !rendered.workloads.some(({ gates }) => gates.some(isChain))) return none
  if (chains === undefined) return unseen
  if (chains.length === 0) return none
  const nodes = chains.flatMap(({ facts }) => facts.nodes)
  const answering = nodes.filter(({ state }) => state === 'answers')
  const heights = answering.flatMap((node) => (node.state === 'answers' ? [node.status.height] : []))
  const heads = heights.length === 0 ? '' : `, heads at ${Math.min(...heights)} to ${Math.max(...heights)}`
  const detail = `${answering.length} of ${nodes.length} nodes answer${heads}`
  if (answering.length === nodes.length) return { state: 'good', detail }
  return { state: nodes.every((node) => node.state === 'answers' || node.isUnseen) ? 'unseen' : 'bad', detail }
}

function useLine({ survey }: ReleaseSnapshot): Line {
  if (survey === undefined) return unseen
  const gap = survey.gaps.find(({ part }) => part === 'use')
  if (survey.containers.length === 0) return gap === undefined ? none : { state: 'unseen', detail: gap.reason }
  const isMeasured = survey.containers.some(({ used }) => used.memoryBytes !== undefined)
  if (!isMeasured) return { state: 'unseen', detail: gap?.reason ?? 'not measured yet' }
  return { state: 'good', detail: useInWords(survey) }
}

function useInWords({ containers }: Survey): string {
  const sum = (figure: 'used' | 'requests', amount: keyof Amounts) =>
    containers.reduce((total, container) => total + (container[figure][amount] ?? 0), 0)
  const cpu = `${rounded(sum('used', 'cpuMillis') / 1_000)} CPUs of ${rounded(sum('requests', 'cpuMillis') / 1_000)} requested`
  const memory = `${bytesText(sum('used', 'memoryBytes'))} of memory of ${bytesText(sum('requests', 'memoryBytes'))} requested`
  return `${cpu}, ${memory}`
}

function rounded(value: number): number {
  return Math.round(value * 100) / 100
}
