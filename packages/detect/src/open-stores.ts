import { join } from 'node:path'
import type { Logger } from '@windlass/service/logger'
import type { DetectorConfig } from './schemas/detector-config.ts'
import { AnnouncementFile, type AnnouncementStore } from './store/announcements.ts'
import { AnomalyBuffer } from './store/anomaly-buffer.ts'
import type { AnomalyStore, AnomalyStoreOptions } from './store/anomaly-store.ts'
import { LabelStore } from './store/label-store.ts'
import type { ConsumerReports } from './store/redis/consumer-reports.ts'
import type { RedisState } from './store/redis/redis-connection.ts'
import type { SharedCache } from './store/redis/shared-cache.ts'
import type { SharedProfiles } from './store/redis/shared-profiles.ts'
import { keepAcrossRestarts } from './store/saved-anomalies.ts'
import type { Anomaly } from './store/scored-transaction.ts'
import { seriousBounds, WithSeriousAlerts } from './store/serious-alerts.ts'
import { type SnapshotStore, snapshotFiles } from './store/snapshot-store.ts'

const hourSeconds = 60 * 60

export interface OpenStoresOptions {
  readonly config: Pick<DetectorConfig, 'name' | 'buffer' | 'redis' | 'redisEviction' | 'dataDir'>
  readonly logger: Logger
  readonly now: () => number
  readonly onEvicted: AnomalyStoreOptions['onEvicted']
}

/** The stores of a detector. */
interface Stores extends AsyncDisposable {
  readonly anomalies: AnomalyStore
  /** Lets serious alerts and those of monitors survive a crash. With Redis they do so anyway. */
  readonly saveMatches?: () => Promise<void>
  /** History snapshots by kind of source. Those of topics are in Redis, if any, for other consumers to continue from. */
  readonly snapshots: { readonly kafka: SnapshotStore; readonly node: SnapshotStore; readonly blocks?: undefined }
  readonly labels: LabelStore
  readonly announcements: AnnouncementStore
  /** Shared by replicas; absent without Redis. */
  readonly predictions?: SharedCache
  readonly lookUps?: SharedCache
  readonly scores?: SharedCache
  readonly droppedBlocks?: SharedCache
  readonly profiles?: SharedProfiles
  readonly reports?: ConsumerReports
  /** Returns `undefined` without Redis. */
  readonly redisState: () => RedisState | undefined
}

/** Opens the stores in Redis if it is configured, else in memory and files. Throws like `RedisConnection.open`. */
export async function openStores({ config, logger, now, onEvicted }: OpenStoresOptions): Promise<Stores> {
  const { name, dataDir, redis } = config
  const bounds = { maxSize: config.buffer.maxSize, ttlMs: config.buffer.ttlSeconds * 1000, now, onEvicted }
  const ofSerious = { ...seriousBounds, now }
  const files = snapshotFiles({ directory: join(dataDir, 'history') })
  if (redis === undefined) {
    const labels = await LabelStore.open({ directory: dataDir, now, logger })
    const recent = new AnomalyBuffer(bounds)
    const [own, others] = [new AnomalyBuffer(ofSerious), new AnomalyBuffer(ofSerious)]
    const keep = (store: AnomalyStore, file: string, survivesCrash: (anomaly: Anomaly) => boolean) =>
      keepAcrossRestarts(store, { path: join(dataDir, 'history', file), survivesCrash, logger })
    const kept = [
      await keep(recent, 'alerts.json', ({ isLive }) => isLive === true),
      await keep(own, 'serious-own-alerts.json', () => true),
      await keep(others, 'serious-alerts.json', () => true),
    ]
    return {
      anomalies: new WithSeriousAlerts(recent, own, others),
      async saveMatches() {
        for (const list of kept) await list.saveMatches()
      },
      snapshots: { kafka: files, node: files },
      labels,
      announcements: await AnnouncementFile.open(dataDir, now),
      redisState: () => undefined,
      async [Symbol.asyncDispose]() {
        for (const list of kept) await list[Symbol.asyncDispose]()
      },
    }
  }
  // Import lazily: the Redis client is not always needed.
  const { RedisConnection } = await import('./store/redis/redis-connection.ts')
  const { RedisAnomalies } = await import('./store/redis/redis-anomalies.ts')
  const { redisAnnouncements } = await import('./store/redis/redis-announcements.ts')
  const { redisLabels } = await import('./store/redis/redis-labels.ts')
  const { redisSnapshots } = await import('./store/redis/redis-snapshots.ts')
  const { redisCache } = await import('./store/redis/shared-cache.ts')
  const { redisConsumerReports } = await import('./store/redis/consumer-reports.ts')
  const { redisProfiles } = await import('./store/redis/shared-profiles.ts')
  const connection = await RedisConnection.open({
    config: redis,
    eviction: config.redisEviction,
    name,
    now,
    onAway: (error) => logger.warn({ err: error }, 'Redis is unavailable'),
    onRecovery: () => logger.info('Redis answers'),
  })
  return {
    anomalies: new WithSeriousAlerts(
      new RedisAnomalies({ ...bounds, connection }),
      new RedisAnomalies({ ...ofSerious, connection, list: 'serious-own' }),
      new RedisAnomalies({ ...ofSerious, connection, list: 'serious' }),
    ),
    snapshots: { kafka: redisSnapshots(connection, files), node: files },
    labels: await LabelStore.open({ directory: dataDir, shared: redisLabels(connection), now, logger }),
    announcements: redisAnnouncements(connection, (await AnnouncementFile.open(dataDir, now)).pending),
    predictions: redisCache(connection, 'predictions', 2 * hourSeconds),
    lookUps: redisCache(connection, 'transactions', hourSeconds / 12),
    scores: redisCache(connection, 'scores', hourSeconds),
    droppedBlocks: redisCache(connection, 'dropped-blocks', 24 * hourSeconds),
    profiles: redisProfiles(connection),
    reports: redisConsumerReports(connection),
    redisState: () => connection.state,
    [Symbol.asyncDispose]: () => connection[Symbol.asyncDispose](),
  }
}
