import { limitStalledPolls } from './poll-while-progressing.ts'

limitStalledPolls({ timeout: 120_000, interval: 50 })
