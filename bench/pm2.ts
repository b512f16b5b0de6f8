/**
 * An API with its migrations, a worker and a PostgreSQL of over 200 MB under a constant client, with Windlass and then with pm2.
 * Needs Linux, and `pm2`, `caddy`, `restic` and PostgreSQL's programs on the PATH.
 */
import { mkdir, writeFile } from 'node:fs/promises'
import { join } from 'node:path'
import { setTimeout as delay } from 'node:timers/promises'
import { freePortRange } from '../packages/interfaces/testing/free-ports.ts'
import { type Benchmark, programOf } from './measure/version.ts'
import { fillSql, writeApplication, writeServer } from './pm2/application.ts'
import { cutPower } from './pm2/power-cut.ts'
import { pm2Tool, portCount, type Tool, windlassTool } from './pm2/tools.ts'

export const defaultRuns = 1
export const usesFixedPorts = true

const pollMs = 50

export const measure: Benchmark = async ({ version, directory: root }) => {
  const tools = {
    Windlass: (directory: string, port: number) => windlassTool(directory, port, programOf(version, 'windlass')),
    pm2: pm2Tool,
  }
  const figures: Record<string, number> = {}
  for (const [name, toolIn] of Object.entries(tools)) {
    const [directory, port] = [join(root, name), await freePortRange(portCount)]
    await mkdir(directory)
    const tool = toolIn(directory, port)
    try {
      const measured = await figuresOf(tool, directory, `http://localhost:${port}/visits`)
      for (const [what, value] of Object.entries(measured)) figures[`${what}: ${name}`] = value
    } finally {
      await tool.down()
    }
  }
  return figures
}

async function figuresOf(tool: Tool, directory: string, url: string) {
  await writeApplication(directory)
  await tool.run('npm', 'install', '--prefix', 'app')
  await tool.up()
  await tool.run('psql', '-c', fillSql, '-c', 'checkpoint')
  const edit = (version: number, status = 200) => writeServer(directory, { version, status })

  await edit(2)
  const good = await underClient(url, () => tool.deploy({ replicas: 2 }))

  await tool.deploy({ replicas: 1 })
  await edit(3, 500)
  const bad = await underClient(url, () => tool.deploy({ replicas: 1 }))
  const isUndone = (await versionAt(url)) === '2'

  // A service that migrates at its start is not rolled back automatically.
  await edit(4)
  await tool.deploy({ replicas: 1, migratesAtStart: true })
  await edit(5, 500)
  await tool.deploy({ replicas: 1, migratesAtStart: true })
  const back = await untilServed(url, '4', () => tool.rollBack(4))

  await edit(6)
  await tool.deploy({ replicas: 2 })
  await cutPower(directory)
  await edit(7)
  await writeFile(join(directory, 'app/migrations/2.sql'), 'create table if not exists notes (text text)')
  const resumed = await untilServed(url, undefined, () => tool.up())
  return {
    'one-line edit, s': good.seconds,
    'one-line edit, failed requests': good.failed,
    'one-line edit, dumps': Number(good.output.includes('dumping')),
    'answers 500, s of errors (NaN: until a user acts)': isUndone ? bad.errorSeconds : Number.NaN,
    'rollback, s until served': back,
    'after a power cut with a new migration, s until served': resumed,
  }
}

/** Sends requests while a deploy runs. */
async function underClient(url: string, deploy: () => Promise<string>) {
  const beganMs = performance.now()
  const ended = deploy().then((output) => ({ output, seconds: (performance.now() - beganMs) / 1000 }))
  const failedAtMs: number[] = []
  do if ((await versionAt(url)) === undefined) failedAtMs.push(performance.now())
  while (!(await Promise.race([ended, delay(pollMs)])))
  const errorSeconds = ((failedAtMs.at(-1) ?? 0) - (failedAtMs[0] ?? 0)) / 1000
  return { ...(await ended), failed: failedAtMs.length, errorSeconds }
}

/** Returns the seconds from the start of a command until this version answers, or any version. */
async function untilServed(url: string, version: string | undefined, command: () => Promise<unknown>): Promise<number> {
  const beganMs = performance.now()
  const isServed = (answer: string | undefined) => answer !== undefined && answer === (version ?? answer)
  const served = async () => {
    while (!isServed(await versionAt(url))) await delay(pollMs, undefined, { ref: false })
    return (performance.now() - beganMs) / 1000
  }
  const [seconds] = await Promise.all([served(), command()])
  return seconds
}

async function versionAt(url: string): Promise<string | undefined> {
  const request = { headers: { connection: 'close' }, signal: AbortSignal.timeout(5_000) }
  return fetch(url, request)
    .then((response) => (response.ok ? response.text() : undefined))
    .catch(() => undefined)
}
