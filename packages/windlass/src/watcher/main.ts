import { watcherConfigSchema } from '@windlass/interfaces/watcher-config'
import { runProcess } from '@windlass/service/run-process'

await runProcess({
  name: 'watcher',
  schema: watcherConfigSchema,
  start: async (options) => (await import('./start-watcher.ts')).startWatcher(options),
})
