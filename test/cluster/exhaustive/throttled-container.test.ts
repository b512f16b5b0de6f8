import { expect, test } from 'vitest'
import { CommandPlace } from '../harness/command-place.ts'
import { registryImage } from '../harness/registry-image.ts'
import { standInService } from '../harness/stacks/stand-in-components.ts'

/** Makes Node.js start a thread that uses the CPU without pause. */
const restless = `--import=data:text/javascript,import{Worker}from'node:worker_threads';new%20Worker('for(;;);',{eval:true})`

test('a container throttled at its CPU limit is reported with its usage', async () => {
  const resources = { requests: { cpu: '100m', memory: '32Mi' }, limits: { cpu: '100m', memory: '128Mi' } }
  const api = { ...standInService, phase: 'core', resources, env: { NODE_OPTIONS: restless } }
  const image = await registryImage('stand-in')
  await using place = await CommandPlace.make({ stack: { components: { api } }, images: { 'stand-in:1': image } })
  await place.ends(0, 'deploy')
  await expect
    .poll(async () => (await place.run('diagnose')).stdout, { timeout: 600_000, interval: 2_000 })
    .toMatch(/api of \S+ uses \d+m of its CPU limit of 100m, and is throttled\. +\(cpu-high\)/)
})
