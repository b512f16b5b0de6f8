import { readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { afterAll, beforeAll, describe, expect, test } from 'vitest'
import { parse } from 'yaml'
import { CommandPlace } from './harness/command-place.ts'
import { kubectl } from './harness/kubectl.ts'
import { standInImages, standInService } from './harness/stacks/stand-in-components.ts'

/** Rights give the service a Role, as the watcher has one. The priority adds a PriorityClass. */
const withRights = (...verbs: string[]) => ({ rights: [{ resources: ['configmaps'], verbs }], priority: 'critical' })

describe.runIf(process.env['KUBECONFIG'])('with KUBECONFIG, an account', () => {
  let place: CommandPlace

  beforeAll(async () => {
    const api = { ...standInService, pod: withRights('get') }
    place = await CommandPlace.make({ stack: { components: { api } }, images: await standInImages() })
    await place.ends(0, 'deploy')
  })
  afterAll(() => place?.[Symbol.asyncDispose]())

  /** Creates an account with this role, and returns a function that runs a command as that account. */
  async function account(name: string, role: string) {
    const { namespace, directory } = place
    await kubectl(namespace, 'create', 'serviceaccount', name)
    await kubectl(namespace, 'create', 'rolebinding', name, role, `--serviceaccount=${namespace}:${name}`)
    const token = (await kubectl(namespace, 'create', 'token', name)).trim()
    const kubeconfig = parse(readFileSync(process.env['KUBECONFIG'] ?? '', 'utf8'))
    for (const entry of kubeconfig.users) entry.user = { token }
    const KUBECONFIG = join(directory, `${name}.kubeconfig`)
    writeFileSync(KUBECONFIG, JSON.stringify(kubeconfig), { mode: 0o600 })
    const mayListPods = () => kubectl(namespace, '--kubeconfig', KUBECONFIG, 'auth', 'can-i', 'list', 'pods')
    await expect.poll(mayListPods, { timeout: 60_000 }).toContain('yes')
    return async (...words: string[]) => {
      const { exitCode, stdout, stderr } = await place.start(words, { environment: { KUBECONFIG } }).ended
      return { succeeded: exitCode === 0, output: stdout + stderr }
    }
  }

  async function succeeds(command: Promise<{ succeeded: boolean; output: string }>) {
    const { succeeded, output } = await command
    expect(succeeded, output).toBe(true)
    return output
  }

  test('with `view` reads logs and sees the pods', async () => {
    const run = await account('viewer', '--clusterrole=view')
    expect(await succeeds(run('logs', 'api'))).toContain('tested-api-')
    expect(await succeeds(run('status'))).toMatch(/tested-api-\S+ +ready/)
  })

  test('with `edit` deploys, verifies and rolls back beside a Role that it cannot see', async () => {
    const run = await account('editor', '--clusterrole=edit')
    place.write({ api: { env: { VERSION: '2' } } })
    await succeeds(run('preflight'))
    expect(await succeeds(run('deploy'))).not.toContain('permission')
    expect(await succeeds(run('deploy'))).toContain('nothing to do')
    await succeeds(run('verify'))
    await succeeds(run('rollback', '--yes'))
    await place.ends(0, 'health')
  })

  test('with `edit` cannot change that Role, but one with the Role from preflight can', async () => {
    const run = await account('pipeline', '--clusterrole=edit')
    place.write({ api: { pod: withRights('get', 'list'), env: { VERSION: '3' } } })
    expect(await run('deploy')).toEqual({
      succeeded: false,
      output: expect.stringContaining('Role tested-api would change'),
    })
    const { succeeded, output } = await run('preflight')
    expect(succeeded).toBe(false)
    const file = join(place.directory, 'role.yaml')
    writeFileSync(file, /^---\n.*?\n\n/ms.exec(output)?.[0] ?? expect.fail(output))
    await kubectl(place.namespace, 'apply', '--filename', file)

    const runWithRole = await account('deployer', '--role=tested-deployer')
    await succeeds(runWithRole('preflight'))
    await succeeds(runWithRole('deploy'))
    await place.ends(0, 'health')
  })
})
