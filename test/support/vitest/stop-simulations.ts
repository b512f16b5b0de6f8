import { afterAll } from 'vitest'
import { stopSimulatedClocks } from '../../../packages/rollout/testing/simulated-clock.ts'

// Test files share a process, in which a simulated loop that one of them has left behind would take a whole core.
afterAll(stopSimulatedClocks)
