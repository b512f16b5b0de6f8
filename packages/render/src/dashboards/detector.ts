import { nodeMetrics } from '@windlass/chain/schemas/node-metrics'
import { detectorMetrics } from '@windlass/detect/schemas/detector-metrics'
import { kubeStateMetrics } from '@windlass/interfaces/foreign-metrics'
import { select } from '../promql/select.ts'
import { apiRoutes } from '../promql/series-labels.ts'
import { noneSoFar, type Panel, query, type Row, stat, timeseries } from './panel.ts'
import { type PanelBounds, panelBounds } from './panel-bounds.ts'
import { by, percentile, percentiles, perMinute, perPod, perSecond, rate, share, sumBy } from './queries.ts'
import { processPanels, resourcePanels } from './resource-panels.ts'
import { podNamesOf, type Subjects } from './subject.ts'
import { inNamespace, inPods } from './variables.ts'

/** Rows about the detector: transactions, anomalies, forecasts of the chain, API, anomaly buffer and resources. */
export function detectorRows(subjects: Subjects): Row[] {
  const bounds = panelBounds(subjects)
  return [
    { title: 'Detection', panels: detectionPanels(subjects) },
    { title: 'Forecasts', panels: forecastPanels() },
    { title: 'API', panels: apiPanels(bounds) },
    { title: 'Anomaly buffer', panels: bufferPanels(bounds) },
    { title: 'Resources', panels: [...resourcePanels(bounds), ...processPanels()] },
  ]
}

function detectionPanels({ namespace, chains, detectors }: Subjects): Panel[] {
  const scored = rate(detectorMetrics.transactionsProcessed)
  const anomalies = rate(detectorMetrics.anomaliesDetected)
  const follows = detectors.some(({ component }) => component.sources.some(({ kind }) => kind === 'node'))
  return [
    timeseries('Transactions scored', 'Transactions scored per second, by source.', {
      queries: [perSecond(['source'], detectorMetrics.transactionsProcessed)],
    }),
    timeseries('Anomalies', 'Anomalies per minute, by severity.', {
      queries: [perMinute(['severity'], detectorMetrics.anomaliesDetected)],
    }),
    timeseries('Withheld matches', 'Matches per minute that raised no alert, by severity and reason.', {
      whenEmpty: noneSoFar,
      queries: [perMinute(['severity', 'reason'], detectorMetrics.withheldMatches)],
    }),
    timeseries(
      'Anomaly rate',
      'Percentage of transactions that are anomalies. A jump means an attack, or a model that no longer fits.',
      { queries: [share('anomalies', anomalies, scored)] },
    ),
    timeseries('Scoring time', 'Time to score a block or batch: 50th, 95th and 99th percentile.', {
      queries: percentiles(detectorMetrics.streamProcessingDuration),
    }),
    ...(follows ? [behindTheChain(podNamesOf(namespace, chains))] : []),
    timeseries('Failed reads', 'Failed reads per minute, by source.', {
      whenEmpty: noneSoFar,
      queries: [perMinute(['source'], detectorMetrics.sourceErrors)],
    }),
    timeseries('Blind monitors', 'The value is 1 while the monitors do not see the chain, by source.', {
      unit: 'short',
      whenEmpty: noneSoFar,
      queries: [by(['source'], `max by (source) (${select(detectorMetrics.blind, inPods)})`)],
    }),
    timeseries('Block age', 'The age of the last analysed block of a node, by source.', {
      unit: 's',
      whenEmpty: noneSoFar,
      queries: [by(['source'], `max by (source) (${select(detectorMetrics.blockAge, inPods)})`)],
    }),
    timeseries('Unread blocks', 'Blocks per minute that were given up before they were read completely, by source.', {
      whenEmpty: noneSoFar,
      queries: [perMinute(['source'], detectorMetrics.unreadBlocks)],
    }),
  ]
}

function behindTheChain(nodes: string): Panel {
  const height = `max (${select(nodeMetrics.chainHeight, { ...inNamespace, pod: { matches: nodes } })})`
  return timeseries('Blocks behind the chain', 'Blocks between the head of the chain and the last block scored.', {
    queries: [query(`${height} - max (${select(detectorMetrics.sourceHeight, inPods)})`, { name: 'blocks' })],
  })
}

/** The latest five minutes of a chain, between the bounds that were expected. */
function forecastPanels(): Panel[] {
  const panels = [
    { title: 'Block time', subject: 'Seconds per block', unit: 's', metric: detectorMetrics.blockTime },
    { title: 'Volume', subject: 'Transactions per minute', unit: 'cpm', metric: detectorMetrics.transactionVolume },
    { title: 'Gas price', subject: 'Typical gas price in gwei', unit: 'short', metric: detectorMetrics.gasPrice },
  ] as const
  return panels.map(({ title, subject, unit, metric }) =>
    timeseries(title, `${subject} in the latest five minutes, by source, with the lowest and highest value expected.`, {
      unit,
      queries: [by(['source', 'value'], `max by (source, value) (${select(metric, inPods)})`)],
    }),
  )
}

function apiPanels(bounds: PanelBounds): Panel[] {
  const requested = { ...inPods, ...apiRoutes } as const
  const requests = rate(detectorMetrics.httpRequests, requested)
  const failed = rate(detectorMetrics.httpRequests, { ...requested, status: { matches: '5..' } })
  return [
    timeseries('Requests', 'Requests per second, by status.', {
      unit: 'reqps',
      queries: [sumBy(['status'], requests)],
    }),
    timeseries('Failed requests', 'Percentage of requests answered with status 5xx.', {
      whenEmpty: noneSoFar,
      bounds: bounds.apiErrors,
      queries: [share('failed', failed, requests)],
    }),
    timeseries('Latency', 'Response time: 50th, 95th and 99th percentile; the threshold applies to the 95th.', {
      bounds: bounds.apiLatency,
      queries: percentiles(detectorMetrics.httpRequestDuration, requested),
    }),
    timeseries('Requests by route', 'Requests per second, by method and route.', {
      unit: 'reqps',
      width: 12,
      queries: [sumBy(['method', 'route'], requests)],
    }),
    timeseries('Latency by route', '95th percentile of the response time, by route.', {
      width: 12,
      queries: [
        percentile(95, detectorMetrics.httpRequestDuration, { labels: ['method', 'route'], matchers: requested }),
      ],
    }),
  ]
}

function bufferPanels(bounds: PanelBounds): Panel[] {
  return [
    timeseries('Buffered anomalies', 'Anomalies in the buffer. When it is full, the oldest are dropped.', {
      width: 12,
      bounds: bounds.buffer,
      queries: [perPod(detectorMetrics.anomalyBufferSize)],
    }),
    timeseries('Anomalies dropped in an hour', 'By reason: expired, or the buffer was full.', {
      whenEmpty: noneSoFar,
      width: 12,
      queries: [sumBy(['reason'], `increase(${select(detectorMetrics.anomalyBufferEvictions, inPods)}[1h])`)],
    }),
  ]
}

/** Rows about the consumers of a topic: their lag, throughput and resources. */
export function consumerRows(subjects: Subjects): Row[] {
  const bounds = panelBounds(subjects)
  return [
    lagRow(bounds),
    rulesRow(bounds),
    workRow(),
    { title: 'Resources', panels: [...resourcePanels(bounds), ...processPanels()] },
  ]
}

function lagRow(bounds: PanelBounds): Row {
  // During a rebalance, two consumers may report the lag of the same partition.
  const lag = `max by (topic, partition) (${select(detectorMetrics.consumerLag, inPods)})`
  return {
    title: 'Lag',
    panels: [
      stat('Lag', 'Lag of all consumers together, in messages.', {
        width: 6,
        bounds: bounds.consumerLag,
        queries: [sumBy(['topic'], lag)],
      }),
      stat(
        'Partitions assigned',
        'Partitions assigned to a consumer. If the topic has more, the others are not being read.',
        { width: 6, queries: [by(['topic'], `count by (topic) (${lag})`)] },
      ),
      stat('Consumers ready', 'Ready pods. Pods in excess of the partitions are idle.', {
        width: 6,
        queries: [query(`sum (${select(kubeStateMetrics.podReady, { ...inPods, condition: 'true' })})`)],
      }),
      stat('Dead letters in a day', 'Messages that are not transactions and went to the dead-letter topic.', {
        width: 6,
        whenEmpty: '0',
        queries: [query(`sum (increase(${select(detectorMetrics.deadLetters, inPods)}[1d]))`)],
      }),
      timeseries('Lag by topic', 'Messages after the last committed offset.', {
        bounds: bounds.consumerLag,
        queries: [sumBy(['topic'], lag)],
      }),
      timeseries(
        'Lag by partition',
        'If a single partition falls behind, its consumer hangs or the partition gets more than its share of messages.',
        { queries: [by(['topic', 'partition'], lag)] },
      ),
      timeseries('Lag growth', 'Change of the lag in messages per second; below zero, the consumers are catching up.', {
        unit: 'cps',
        queries: [sumBy(['topic'], `deriv(${select(detectorMetrics.consumerLag, inPods)}[10m])`)],
      }),
    ],
  }
}

function rulesRow(bounds: PanelBounds): Row {
  const lag = `max by (topic, partition) (${select(detectorMetrics.rulesLag, inPods)})`
  return {
    title: 'Rules',
    panels: [
      timeseries(
        'Lag of the rules',
        'Messages that the rules have not analysed. With parallel scoring, the lag above is that of scoring.',
        {
          width: 12,
          whenEmpty: 'No separate group',
          bounds: bounds.consumerLag,
          queries: [sumBy(['topic'], lag)],
        },
      ),
      timeseries('Late messages', 'Transactions and logs per second that came after their block was analysed.', {
        width: 12,
        whenEmpty: noneSoFar,
        queries: [perSecond(['topic'], detectorMetrics.lateMessages)],
      }),
    ],
  }
}

function workRow(): Row {
  return {
    title: 'Throughput',
    panels: [
      timeseries('Transactions scored', 'Transactions scored per second by each consumer.', {
        queries: [perSecond(['pod'], detectorMetrics.transactionsProcessed)],
      }),
      timeseries('Batch scoring time', '95th percentile of the time to score a batch, by consumer.', {
        queries: [percentile(95, detectorMetrics.streamProcessingDuration, { labels: ['pod'] })],
      }),
      timeseries('Dead letters', 'Messages per second that are not transactions, by topic.', {
        whenEmpty: noneSoFar,
        queries: [perSecond(['topic'], detectorMetrics.deadLetters)],
      }),
      timeseries('Corrected messages', 'Corrections per second, such as a timestamp in milliseconds, by topic.', {
        whenEmpty: noneSoFar,
        width: 12,
        queries: [perSecond(['topic'], detectorMetrics.correctedMessages)],
      }),
      timeseries(
        'Other messages',
        'Exported messages per second that contain a block, a log or another entity instead of a transaction.',
        { whenEmpty: noneSoFar, width: 12, queries: [perSecond(['entity'], detectorMetrics.otherMessages)] },
      ),
    ],
  }
}
