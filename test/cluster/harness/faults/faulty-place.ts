import { expect } from 'vitest'
import { watchReady } from '../clients/watch-ready.ts'
import { CommandPlace } from '../command-place.ts'
import { standInImages } from '../stacks/stand-in-components.ts'
import { failingDeploy } from './failing-deploy.ts'

const small = { requests: { cpu: '10m', memory: '32Mi' }, limits: { cpu: '500m', memory: '96Mi' } }

/** A program of the stand-in image that reports its health over HTTP. */
export const standInProgram = {
  image: 'stand-in:1',
  ports: { http: 8080 },
  healthPath: '/health',
  resources: small,
  pod: { drainSeconds: 5 },
}

type Json = Readonly<Record<string, unknown>>

/** A healthy release that tests break with real commands. */
export class FaultyPlace implements AsyncDisposable {
  readonly commands: CommandPlace
  readonly #leastReady: number
  readonly #claims: readonly string[]

  /** `leastReady`: number of pods that must stay ready, whatever the outcome of a change. */
  static async deploy(options: {
    readonly components: Readonly<Record<string, Json>>
    readonly leastReady: number
  }): Promise<FaultyPlace> {
    const { components, leastReady } = options
    const images = await standInImages()
    const commands = await CommandPlace.make({ stack: { components }, images })
    await using stack = new AsyncDisposableStack()
    stack.use(commands)
    await commands.ends(0, 'deploy')
    const place = new FaultyPlace(commands, leastReady, await claimsOf(commands))
    stack.move()
    return place
  }

  private constructor(commands: CommandPlace, leastReady: number, claims: readonly string[]) {
    this.commands = commands
    this.#leastReady = leastReady
    this.#claims = claims
  }

  /**
   * Deploys a change that must be rolled back; meanwhile the other pods serve and health is degraded. Resolves with the
   * report.
   */
  async fails(change: Readonly<Record<string, Json>>, ...words: readonly string[]): Promise<string> {
    this.commands.write(change)
    await using watch = watchReady(this.commands.namespace, { least: this.#leastReady })
    const { exitCode, stdout, stderr } = await failingDeploy(this.commands, ...words)
    expect(exitCode, `${stdout}\n${stderr}`).toBe(3)
    expect(watch.lapses).toEqual([])
    const [, to] = /Everything was rolled back to release (\d+) and verified\./.exec(stdout) ?? []
    expect(await this.isWhole(), stdout).toBe(to)
    return stdout
  }

  /** Deploys a change that must succeed; the previous pods serve until then. */
  async comes(
    change: Readonly<Record<string, Json>>,
    { leastReady = this.#leastReady }: { readonly leastReady?: number } = {},
  ): Promise<void> {
    this.commands.write(change)
    await using watch = watchReady(this.commands.namespace, { least: leastReady })
    const { stdout } = await this.commands.ends(0, 'deploy')
    expect(watch.lapses).toEqual([])
    const [, number] = /^release (\d+) runs on /m.exec(stdout) ?? []
    expect(await this.isWhole(), stdout).toBe(number)
  }

  /** Deploys a change that fails and is not rolled back; resolves with the report and the resulting health. */
  async isLeft(change: Readonly<Record<string, Json>>, ...words: readonly string[]) {
    this.commands.write(change)
    await using watch = watchReady(this.commands.namespace, { least: this.#leastReady })
    const { stdout } = await this.commands.ends(1, 'deploy', '--no-rollback', ...words)
    expect(stdout).toContain('It was not rolled back.')
    const health = await this.commands.run('health')
    expect(watch.lapses).toEqual([])
    return { report: stdout, health }
  }

  /** Expects that exactly one release serves, with the volumes of the first one; resolves with its number. */
  async isWhole(): Promise<string | undefined> {
    const { stdout } = await this.commands.ends(0, 'health')
    expect(await claimsOf(this.commands)).toEqual(expect.arrayContaining([...this.#claims]))
    return /^healthy: release (\d+) \(test\) is deployed$/m.exec(stdout)?.[1]
  }

  [Symbol.asyncDispose](): Promise<void> {
    return this.commands[Symbol.asyncDispose]()
  }
}

async function claimsOf(commands: CommandPlace): Promise<readonly string[]> {
  const claims = await commands.objects('/api/v1', 'persistentvolumeclaims')
  return claims.map(({ metadata }) => `${metadata.name} ${metadata.uid}`)
}
