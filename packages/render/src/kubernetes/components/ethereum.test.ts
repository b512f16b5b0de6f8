import { execFile } from 'node:child_process'
import { once } from 'node:events'
import { createServer } from 'node:http'
import type { AddressInfo } from 'node:net'
import { expect, test } from 'vitest'
import { askSync } from './ethereum.ts'

const synced = { head_slot: '60', sync_distance: '0', is_syncing: false, is_optimistic: false }

test.each([
  { says: synced, isReady: true },
  { says: { ...synced, is_syncing: true }, isReady: false },
  { says: { ...synced, is_optimistic: true }, isReady: false },
  { says: { ...synced, el_offline: true }, isReady: false },
  { says: undefined, isReady: false },
])('a pod whose consensus client says $says gets requests: $isReady', async ({ says, isReady }) => {
  await using server = createServer(({ url }, response) => {
    response.end(JSON.stringify(url === '/eth/v1/node/syncing' && { data: says }))
  })
  await once(server.listen(0, '127.0.0.1'), 'listening')
  const [shell = '', flag = '', script = '', ...words] = askSync((server.address() as AddressInfo).port).exec.command
  for (const before of ['', 'wget() { return 127; }\n']) {
    const [code] = await once(
      execFile(shell, [flag, before + script, ...words], { env: { PATH: process.env['PATH'] } }),
      'exit',
    )
    expect(code === 0).toBe(isReady)
  }
})
