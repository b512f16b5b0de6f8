import { mkdirSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { expect, test } from 'vitest'
import { setInToml } from '../support/chains/cosmos-homes.ts'
import { CosmosNetwork, versions } from '../support/chains/cosmos-network.ts'
import { messageReceiver } from '../support/harness/message-receiver.ts'
import { needsProgram } from '../support/harness/needs-program.ts'
import { Reader, readGuide } from './runner/reader.ts'

const overBlocks = { timeout: 400_000, interval: 500 }

test('a validator moves in behind sentries, passes an upgrade, and is repaired', async (context) => {
  needsProgram(context, 'minid')
  await using network = await CosmosNetwork.start({ votingSeconds: 30 })
  using slack = await messageReceiver()
  for (const [version, variables] of Object.entries(versions)) {
    mkdirSync(join(network.homes, version))
    writeFileSync(join(network.homes, version, 'chaind'), `#!/bin/sh\n${variables.join(' ')} exec minid "$@"\n`, {
      mode: 0o755,
    })
  }
  const oldHome = join(network.homes, 'validator-0')
  setInToml(join(oldHome, 'config/config.toml'), { persistent_peers: network.peer })
  const stepsFor = (height: number) =>
    readGuide('docs/chains/cosmos.md', {
      'height: 586': `height: ${height}`,
      'blockSeconds: 6': 'blockSeconds: 1',
      'https://rpc.example.org': network.reference,
      '/opt/chain': network.homes,
      '~/.chaind': oldHome,
      YOUR_SLACK_URL: slack.url,
    })
  const [upgrade, repair] = ['Prepare the upgrade', 'Repair a node'].map((heading) =>
    stepsFor(0).findIndex(({ section }) => section === heading),
  )
  const reader = new Reader()
  await reader.follow(stepsFor(0).slice(0, upgrade))

  const height = (await network.height()) + 70
  await network.proposeUpgrade(height)
  await reader.follow(stepsFor(height).slice(upgrade, repair))
  await expect.poll(() => network.hasHalted(), overBlocks).toBe(true)
  await network.startOthers(versions.v2)
  await expect.poll(() => JSON.stringify(slack.messages), overBlocks).toContain('The first vote of validator-0')
  await reader.follow(stepsFor(height).slice(repair))
  expect(await network.doubleVotes()).toEqual([])
})
