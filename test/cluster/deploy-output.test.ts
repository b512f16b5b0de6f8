import { hostname, userInfo } from 'node:os'
import { test } from 'vitest'
import { asUser, expectGoldenScreen } from '../support/harness/golden-screen.ts'
import { CommandPlace } from './harness/command-place.ts'
import { standInImages, standInService } from './harness/stacks/stand-in-components.ts'

test('common situations in a cluster are reported as in their golden files, in few lines', {
  tags: 'rare',
}, async () => {
  await using place = await CommandPlace.make({
    stack: { components: { api: standInService } },
    images: await standInImages(),
  })
  const masked = (text: string) =>
    text
      .replaceAll(/→ .*/g, '→ CLUSTER')
      .replaceAll(/\S+-api-\w+-\w{5}\b/g, 'API-POD')
      // The moment of the look decides how often the pod has restarted, and which of its logs is left.
      .replace(/^(rolling back .*? crashes): .*/m, '$1.')
      .replace(/ crashes: .*\n( {2}.*\n)*/, ' crashes: it exited with code N.\n  THE LAST LINES OF ITS LOG\n')
      .replaceAll(/kubernetes \([^)]*\)/g, 'CLUSTER')
      .replaceAll(`${userInfo().username} on ${hostname()}`, 'USER')
      .replaceAll(/^NAME +/gm, 'NAME     ')
  const expectOutput = async (name: string, command: string) => {
    const end = await place.start(command.split(' '), { environment: asUser }).ended
    await expectGoldenScreen(`cluster/${name}`, { command, ...end }, masked)
  }
  await expectOutput('01-first-deploy', 'deploy')
  place.write({ api: { env: { VERSION: '2' } } })
  await expectOutput('02-status-after-an-edit', 'status')
  await expectOutput('03-changed-setting', 'deploy')
  place.write({ api: { env: { VERSION: '2', FAULT: 'crash-at-start' } } })
  await expectOutput('04-crash', 'deploy')
  await expectOutput('05-status-after-a-crash', 'status')
  await expectOutput('06-restart-after-an-edit', 'restart api')
  place.write({ api: { env: { VERSION: '2' } } })
  await expectOutput('07-nothing-to-do', 'deploy')
  await expectOutput('08-rollback', 'rollback')
  await expectOutput('09-history', 'history')
  await expectOutput('10-mistyped-name', 'stop apy')
  await expectOutput('11-stop', 'stop api')
  await expectOutput('12-status-after-a-stop', 'status')
  await expectOutput('13-start', 'start api')
  await expectOutput('14-down', 'down --yes')
  await expectOutput('15-status-when-stopped', 'status')
})
