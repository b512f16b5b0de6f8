import { durationText } from '@windlass/interfaces/duration-text'
import { counted } from '@windlass/interfaces/wording'
import type { Capacity } from '@windlass/rollout/capacity'
import {
  type AmountAdvice,
  bytesText,
  type ContainerAdvice,
  containerRules,
  cpuText,
  volumeRules,
} from '@windlass/rollout/container-advice'
import { tableLines } from './text-layout.ts'

/** The measured usage, the recommended values with their rules, and whether they fit. */
export function capacityLines(capacity: Capacity): readonly string[] {
  const { containers, replicas, volumes, fit, gaps } = capacity
  if (containers.length === 0) return ['Nothing is running.', ...gaps.map((gap) => `not seen: ${gap}`)]
  return [
    windowLine(capacity),
    '',
    ...tableLines([containerHeader, ...containers.map(containerCells)]),
    '',
    ...replicas.map(({ component, present, should, reason }) =>
      present === should
        ? `${component}: keep ${counted(present, 'replica')}: ${reason}`
        : `${component}: ${counted(should, 'replica')} instead of ${present}: ${reason}`,
    ),
    ...(volumes.length === 0 ? [] : ['']),
    ...volumes.map(({ claim, requestedBytes, shouldBytes, reason }) =>
      requestedBytes === shouldBytes
        ? `${claim}: keep ${bytesText(requestedBytes)}: ${reason}`
        : `${claim}: ${bytesText(shouldBytes)} instead of ${bytesText(requestedBytes)}: ${reason}`,
    ),
    '',
    `present: ${stateText(fit.present.state)}: ${fit.present.detail}`,
    `recommended: ${stateText(fit.advised.state)}: ${fit.advised.detail}`,
    ...gaps.map((gap) => `not seen: ${gap}`),
    '',
    ...ruleLines,
  ]
}

function windowLine({ window }: Capacity): string {
  const { fromMs, toMs, samples } = window
  if (samples === 1) return 'From a single measurement, which may be a peak or a lull. Measure longer with --for.'
  return `From ${samples} measurements over ${durationText(toMs - fromMs)}.`
}

const amountHeader = (amount: string) => [`${amount} MEAN`, 'PEAK', 'REQUEST', 'LIMIT']
const containerHeader = ['CONTAINER', 'REPLICAS', ...amountHeader('CPU'), ...amountHeader('MEMORY')]

function containerCells(container: ContainerAdvice): string[] {
  const { component, container: name, replicas, advice } = container
  const cells = (amount: AmountAdvice['amount']) => {
    const used = container[amount]
    const advised = (of: AmountAdvice['of']) => adviceText(advice.find((one) => one.amount === amount && one.of === of))
    return [
      ...(used ? [used.mean, used.peak].map(amountTexts[amount]) : ['-', '-']),
      advised('request'),
      advised('limit'),
    ]
  }
  return [component === name ? component : `${component}/${name}`, `${replicas}`, ...cells('cpu'), ...cells('memory')]
}

export const amountTexts = { cpu: cpuText, memory: memoryText }

/** Rounding to a tenth of a Gi could put a request above its limit. */
function memoryText(bytes: number): string {
  return bytes % 2 ** 29 === 0 ? bytesText(bytes) : `${Math.round(bytes / 2 ** 20)}Mi`
}

/** `100m → 350m`, or `100m` if that value is right. */
function adviceText(advice: AmountAdvice | undefined): string {
  if (advice === undefined) return '-'
  const { amount, present, should, verdict } = advice
  const text = amountTexts[amount]
  if (verdict === 'keep') return text(should)
  return `${present === undefined ? 'none' : text(present)} → ${text(should)}`
}

function stateText(state: Capacity['fit']['present']['state']): string {
  return state === 'fits' ? 'fits' : state === 'unseen' ? 'unknown' : 'does not fit'
}

const percent = (share: number) => `${Math.round(share * 100)} %`

const ruleLines = [
  `rules: the mean CPU use is at most ${percent(containerRules.targetUtilisation)} of the request, and the peak ${percent(1 / containerRules.headroom)};`,
  `the memory request is ${percent(containerRules.headroom - 1)} above the peak, the memory limit ${percent(containerRules.memoryLimitHeadroom - 1)};`,
  `requests are also ${percent(containerRules.headroom - 1)} above what an autoscaler's targets and a cache's maxMemoryMiB require;`,
  `a volume is at most ${percent(volumeRules.targetShare)} full. Differences below ${percent(containerRules.tolerance)} are ignored.`,
]
