import { existsSync, readdirSync, readFileSync, rmSync } from 'node:fs'
import { join } from 'node:path'
import fc from 'fast-check'
import { expect, test, vi } from 'vitest'
import { generatedInputs, testSeed } from '../../../packages/interfaces/testing/generated-inputs.ts'
import { processesIn } from '../../support/harness/home-processes.ts'
import { Place } from '../../support/harness/place.ts'

/** Appends to one file, replaces another by a rename, and creates new ones. A script starts it, without `exec`. */
const server = `
const fs = require('node:fs')
const version = require('./version.js')
const lines = (file) => fs.readFileSync(file, 'utf8').split('\\n').filter(Boolean)
require('node:http').createServer(({ url }, reply) => {
  const [, verb, value] = url.split('/')
  if (verb === 'add') {
    fs.appendFileSync('appended.txt', value + '\\n')
    fs.writeFileSync('state.new', JSON.stringify([...JSON.parse(fs.readFileSync('state.json', 'utf8')), value]))
    fs.renameSync('state.new', 'state.json')
    fs.mkdirSync('uploads', { recursive: true })
    fs.writeFileSync('uploads/' + value, value)
  }
  const created = fs.existsSync('uploads') ? fs.readdirSync('uploads').sort((a, b) => a - b) : []
  const replaced = JSON.parse(fs.readFileSync('state.json', 'utf8'))
  reply.end(JSON.stringify({ version, appended: lines('appended.txt'), replaced, created }))
}).listen(process.env.WINDLASS_HTTP_PORT, '127.0.0.1')
`

const kinds = ['change', 'bad change', 'rollback', 'restart', 'crash', 'power loss', 'down', 'prune'] as const
type Step = (typeof kinds)[number]

/** One project, with what its user knows: the values that were confirmed, and the code of each release. */
class Project {
  readonly #place: Place
  readonly #values: string[] = []
  readonly #versions = new Map<number, number>()
  #version = 0
  #source = ''
  #isBroken = false

  constructor(place: Place) {
    this.#place = place
    const api = {
      kind: 'service',
      run: ['sh', 'start.sh', 'appended.txt'],
      ports: { http: place.ports.api },
      healthPath: '/',
    }
    place.write('windlass.yaml', JSON.stringify({ name: 'shop', components: { api } }))
    place.write('start.sh', `"${process.execPath}" server.js\n`)
    place.write('server.js', server)
    place.write('appended.txt', '')
    place.write('state.json', '[]')
  }

  async play(step: Step): Promise<void> {
    const place = this.#place
    switch (step) {
      case 'change':
        return this.#deploy(`module.exports = ${++this.#version}\n`, false)
      case 'bad change':
        return this.#deploy(`module.exports = ${++this.#version} +\n`, true)
      case 'rollback':
        return this.#rollBack()
      case 'restart':
        return void (await place.done(['restart']))
      case 'crash':
        for (const pid of this.#processesOf('server.js')) process.kill(pid, 'SIGKILL')
        return
      case 'power loss':
        await place.cutPower()
        return this.#deploy(this.#source, this.#isBroken)
      case 'down':
        await place.done(['down', '--yes'])
        expect(this.#processesOf('server.js')).toEqual([])
        return this.#deploy(this.#source, this.#isBroken)
      case 'prune':
        return void (await place.done(['history', '--prune', '1']))
    }
  }

  /** Adds a value, and expects all values, the code of the release that `status` names, and one process. */
  async check(): Promise<void> {
    const place = this.#place
    const url = `http://127.0.0.1:${place.ports.api}`
    const release = await vi.waitFor(() => this.#healthyRelease(), { timeout: 120_000 })
    await vi.waitFor(() => fetch(url), { timeout: 120_000 })
    const value = String(this.#values.length)
    this.#values.push(value)
    const values = this.#values
    const answer = await (await fetch(`${url}/add/${value}`)).json()
    expect(answer).toEqual({
      version: this.#versions.get(release),
      appended: values,
      replaced: values,
      created: values,
    })
    expect([this.#processesOf('start.sh').length, this.#processesOf('server.js').length]).toEqual([1, 1])
    expect(place.read('version.js')).toBe(this.#source)
    await expect.poll(() => JSON.parse(place.read('state.json'))).toEqual(values)
    await expect.poll(() => readdirSync(join(place.directory, 'uploads'))).toHaveLength(values.length)
    expect(existsSync(join(place.home, 'programs/kept'))).toBe(false)
  }

  async #deploy(source: string, isBroken: boolean): Promise<void> {
    const before = this.#versions.size > 0 ? this.#versions.get(Math.max(...this.#versions.keys())) : undefined
    if (source !== this.#source) {
      this.#place.write('version.js', source)
      // A removed file cannot be mounted, so a rollback past it takes a run directory.
      if (this.#version % 2 === 0) rmSync(join(this.#place.directory, `module-${this.#version - 1}.js`))
      else this.#place.write(`module-${this.#version}.js`, '')
    }
    this.#source = source
    this.#isBroken = isBroken
    const { exitCode, stdout, stderr } = await this.#place.run(['up', '--detach'])
    // After a power loss, files that were rolled back are not deployed again.
    if (stderr.includes('WINDLASS_ONLY_STARTED')) return expect(before).not.toBe(this.#version)
    expect(exitCode, stdout + stderr).toBe(isBroken ? 3 : 0)
    this.#versions.set(await this.#healthyRelease(), isBroken ? (before ?? 0) : this.#version)
  }

  async #rollBack(): Promise<void> {
    const { releases } = JSON.parse((await this.#place.done(['history', '--json'])).stdout)
    const oldest = releases.find(({ status }: { status: string }) => status === 'superseded' || status === 'deployed')
    await this.#place.done(['rollback', String(oldest.number)])
    this.#versions.set(await this.#healthyRelease(), this.#versions.get(oldest.number) ?? 0)
  }

  async #healthyRelease(): Promise<number> {
    const { health } = JSON.parse((await this.#place.done(['status', '--json'])).stdout)
    expect(health).toMatchObject({ state: 'healthy' })
    return health.release.number
  }

  #processesOf(file: string): readonly number[] {
    return processesIn(this.#place.directory).filter((pid) =>
      readFileSync(`/proc/${pid}/cmdline`, 'utf8').includes(file),
    )
  }
}

const seed = testSeed()
const rounds = generatedInputs(2)

// Only Linux shows the processes of a directory.
test.runIf(process.platform === 'linux')(
  `a program keeps its data and runs its release, whatever happens (seed ${seed})`,
  async () => {
    const everyStep = fc.shuffledSubarray([...kinds], { minLength: kinds.length })
    const steps = ['change' as const, ...fc.sample(everyStep, { seed, numRuns: rounds }).flat()]
    await using place = await Place.make()
    const project = new Project(place)
    for (const [index, step] of steps.entries()) {
      try {
        await project.play(step)
        await project.check()
      } catch (cause) {
        throw new Error(`after ${steps.slice(0, index + 1).join(', ')}`, { cause })
      }
    }
  },
)
