import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { expect } from 'vitest'
import { RunningCommand } from '../../support/harness/running-command.ts'

/** Keys of the nodes of a chain, which `windlass keys` creates in a temporary directory. */
export class NodeKeys implements Disposable {
  readonly #directory = mkdtempSync(join(tmpdir(), 'windlass-node-keys-'))
  readonly path = join(this.#directory, 'keys')

  static async make(): Promise<NodeKeys> {
    const keys = new NodeKeys()
    const node = { kind: 'chain', keys: { from: 'file', path: 'keys' } }
    const description = { name: 'keyed', components: { node }, environments: { local: { target: 'local' } } }
    writeFileSync(join(keys.#directory, 'keyed.json'), JSON.stringify(description))
    const made = await new RunningCommand({ directory: keys.#directory, arguments: ['keys', 'keyed.json'] }).ended
    expect(made).toMatchObject({
      exitCode: 0,
      stdout: expect.stringMatching(/^node-2 +12D3KooW\w+ +keys\/node-2 \(made\)$/m),
    })
    return keys
  }

  of(node: number): string {
    return readFileSync(join(this.path, `node-${node}`), 'utf8')
  }

  [Symbol.dispose](): void {
    rmSync(this.#directory, { recursive: true })
  }
}
