import { detectorSettingsSchema } from '@windlass/detect/schemas/detector-config'
import { alertBounds } from '@windlass/interfaces/alert-bounds'
import { stalledSeconds } from '../chain-workload.ts'
import { above, below } from './panel.ts'
import type { Subjects } from './subject.ts'

/** Bounds of the panels that show what an alert watches, each the same as in the alert. */
export function panelBounds({ monitoring, chains, detectors, backedUp }: Subjects) {
  const { thresholds } = monitoring
  const bufferSizes = detectors.map(({ component }) => detectorSettingsSchema.parse(component.config).buffer.maxSize)
  const recoveryPoints = backedUp.map(({ backup }) => backup.recoveryPointHours)
  return {
    nodesUp: below({ critical: alertBounds.leastNodes }),
    peers: below({ warning: alertBounds.leastPeers }),
    secondsSinceBlock: above({ critical: Math.min(...chains.map(({ component }) => stalledSeconds(component))) }),
    syncLag: above({ warning: thresholds.syncLagBlocks }),
    pool: above({ warning: thresholds.stuckPoolTransactions }),
    forkedHeights: above({ critical: 1 }),
    validationErrors: above({ warning: thresholds.validationErrorsPerMinute }),
    consensusFailures: above({ critical: 1 }),
    ofLimit: above({ warning: alertBounds.ofLimit }),
    volumeUsed: above({ warning: alertBounds.volumeFilling, critical: alertBounds.volumeAlmostFull }),
    volumeDaysUntilFull: below({ warning: thresholds.volumeDaysUntilFull }),
    restarts: above({ warning: thresholds.restartsPerHour }),
    backupAge: above({ critical: Math.min(...recoveryPoints) * 3600 }),
    consumerLag: above({ warning: thresholds.consumerLag }),
    apiErrors: above({ critical: thresholds.apiErrorPercent / 100 }),
    apiLatency: above({ warning: thresholds.apiLatencySeconds }),
    buffer: above({ warning: Math.min(...bufferSizes) * alertBounds.bufferFull }),
    hitRate: below({ warning: alertBounds.leastHitRate }),
    cacheUp: below({ critical: 1 }),
  }
}

export type PanelBounds = ReturnType<typeof panelBounds>
