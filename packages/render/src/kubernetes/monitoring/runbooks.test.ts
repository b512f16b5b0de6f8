import { readdirSync, readFileSync } from 'node:fs'
import { join } from 'node:path'
import { nodeMetrics } from '@windlass/chain/schemas/node-metrics'
import { detectorMetrics } from '@windlass/detect/schemas/detector-metrics'
import { kubeletMetrics, kubeStateMetrics, redisExporterMetrics } from '@windlass/interfaces/foreign-metrics'
import { processMetrics } from '@windlass/interfaces/process-metrics'
import { describe, expect, it } from 'vitest'
import { withValidators } from '../../object/with-validators.ts'
import { recordedMetrics } from '../../promql/recorded-metrics.ts'
import { runbookPage } from './alerts/alert.ts'
import { alertsOf, stackOf, stakingStack, testStacks } from './testing/test-stacks.ts'

const directory = join(import.meta.dirname, '../../../../../docs/runbooks')
const files = readdirSync(directory)
const pages = files.filter((page) => page !== 'README.md').toSorted()
const read = (page: string) => readFileSync(join(directory, page), 'utf8')

const alerts = new Map(
  [...Object.values(testStacks), withValidators(stakingStack)].flatMap(alertsOf).map((rule) => [rule.alert, rule]),
)

const catalogues = [
  nodeMetrics,
  detectorMetrics,
  processMetrics,
  redisExporterMetrics,
  kubeStateMetrics,
  kubeletMetrics,
  recordedMetrics,
]
const known = new Set(
  catalogues.flatMap((catalogue) => Object.values<{ readonly name: string }>(catalogue)).map(({ name }) => name),
)

describe('runbooks', () => {
  it('have one page for each alert, and one alert for each page', () => {
    expect(pages).toEqual([...alerts.keys()].map(runbookPage).toSorted())
  })

  it.each([...alerts.values()])(
    'explain $alert: its meaning, what to check, what to do and when to escalate',
    (rule) => {
      const [title, , severity = ''] = read(runbookPage(rule.alert)).split('\n')
      expect(title).toBe(`# ${rule.alert}`)
      const minutes = Number.parseInt(rule.for, 10)
      const after = `${minutes} minute${minutes === 1 ? '' : 's'}`
      expect(severity.toLowerCase()).toBe(`${rule.labels['severity']}, after ${after}.`)
      expect(read(runbookPage(rule.alert)).match(/^## .*/gm)).toEqual(['## Look at', '## Do', '## Escalate'])
      expect(read('README.md')).toContain(
        `| [${rule.alert}](${runbookPage(rule.alert)}) | ${rule.labels['severity']} | ${after} |`,
      )
    },
  )

  it.each(pages)('refer in %s only to existing metrics and pages', (page) => {
    const text = read(page)
    const named = text.matchAll(/\b(?:blockchain|redis|kafka|http|nodejs|process|kube|container|claim)[_:][\w:]+/g)
    for (const [name] of named) expect(known).toContain(name.replace(/_bucket$/, ''))
    for (const [, link = ''] of text.matchAll(/\]\(([\w-]+\.md)\)/g)) expect(files).toContain(link)
  })

  it('are linked from every alert, below the configured address', () => {
    const runbooks = 'https://example.com/runbooks/'
    const stack = stackOf({ node: { kind: 'chain' }, watch: { kind: 'monitoring', runbooks } })
    for (const { alert, annotations } of alertsOf(stack))
      expect(annotations['runbook_url']).toBe(`https://example.com/runbooks/${runbookPage(alert)}`)
  })
})
