/** Stale answers of a cut-off go-ethereum behind two HAProxy: one asks the judge, the other checks the nodes over HTTP. */
import { spawn } from 'node:child_process'
import { writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { setTimeout as delay } from 'node:timers/promises'
import { callNode, GethNetwork } from '../test/support/chains/geth-network.ts'
import { runProgram } from './measure/run-program.ts'
import { type Benchmark, programOf } from './measure/version.ts'

export const usesFixedPorts = true

const [firstPort, judgePort, judgedPort, plainPort] = [18_500, 18_540, 18_541, 18_542]
const requests = 3_000
const maxLagBlocks = 2

export const measure: Benchmark = async ({ version, directory, signal }) => {
  await using network = new GethNetwork(directory, firstPort)
  using ending = new DisposableStack()
  const verify = [programOf(version, 'windlass'), 'verify', ...network.flags]
  const awaitNodes = () => runProgram({ command: process.execPath, args: [...verify, '--is-back=c'] })
  await awaitNodes()
  ending.use(spawn(process.execPath, [...verify, `--serve=${judgePort}`], { stdio: 'ignore' }))
  const configs = {
    judged: network.haproxyConfig(judgedPort, judgePort),
    plain: `${network.haproxyConfig(plainPort, judgePort).replaceAll(/ agent-.*/g, '')}    option httpchk GET /\n`,
  }
  for (const [name, config] of Object.entries(configs)) {
    writeFileSync(join(directory, name), config)
    ending.use(spawn('haproxy', ['-f', name], { cwd: directory, stdio: 'ignore' }))
  }
  await awaitNodes()
  network.cutOff.add('c')
  const countStale = async (port: number) => {
    let stale = 0
    for (let sent = 0; sent < requests; sent++) {
      const best = network.height
      const [height] = await Promise.all([callNode(port, { method: 'eth_blockNumber' }), delay(10, 0, { signal })])
      if (best - Number(height) > maxLagBlocks) stale++
    }
    return stale
  }
  const [judged, plain] = await Promise.all([countStale(judgedPort), countStale(plainPort)])
  return {
    [`stale answers of ${requests} with the judge`]: judged,
    [`stale answers of ${requests} with an HTTP check`]: plain,
  }
}
