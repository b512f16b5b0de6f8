import { createClusterTarget } from '@windlass/cluster/cluster-target'
import { afterEach, beforeEach, describe, expect, test } from 'vitest'
import { CommandPlace } from '../harness/command-place.ts'
import { openCluster } from '../harness/open-cluster.ts'
import { standInImages, standInService } from '../harness/stacks/stand-in-components.ts'

const password = 'correct-horse-battery'
const signal = AbortSignal.timeout(600_000)

/** A program that exits because it cannot connect, and reports the address it used, password included. */
function failing(tell: string) {
  const script = `
    const { readFileSync, writeFileSync } = require('node:fs')
    const said = 'cannot connect to postgres://user:' + readFileSync(process.env.PASSWORD_FILE, 'utf8') + '@store'
    ${tell}
    process.exit(1)`
  return {
    ...standInService,
    secrets: { password: { from: 'env', variable: 'STORE_PASSWORD' } },
    pod: { command: ['/usr/local/bin/node', '-e', script] },
  }
}

describe.runIf(process.env['KUBECONFIG'])('with KUBECONFIG, a program that prints its password and exits', () => {
  let place: CommandPlace
  beforeEach(async () => {
    place = await CommandPlace.make({ stack: { components: { api: standInService } }, images: await standInImages() })
  })
  afterEach(() => place?.[Symbol.asyncDispose]())

  /** All stored records of the releases, as text. */
  const records = async () => {
    using connection = await openCluster()
    using target = createClusterTarget({ connection, namespace: place.namespace, stack: 'tested' })
    const names = await target.records.list({ prefix: '', signal })
    return JSON.stringify(await Promise.all(names.map((name) => target.records.read({ name, signal }))))
  }

  test.each([
    ['in its log', 'console.log(said)'],
    ['in the message that it leaves', `writeFileSync('/dev/termination-log', said)`],
  ])('%s does not reveal it on the terminal or in the history', async (_where, tell) => {
    place.write({ api: failing(tell) })
    const { ended } = place.start(['deploy', '--no-rollback'], { environment: { STORE_PASSWORD: password } })
    const { exitCode, stdout, stderr } = await ended
    expect(exitCode, stderr).toBe(1)
    expect(stdout).toContain('cannot connect to postgres://user:***@store')
    const history = (await place.ends(0, 'history', '1', '--json')).stdout
    expect(history).toContain('postgres://user:***@store')
    for (const told of [stdout, stderr, history, await records()]) expect(told).not.toContain(password)
  })
})
