import { expect, onTestFinished, test } from 'vitest'
import { apiServer } from './harness/api-server.ts'
import { CommandPlace } from './harness/command-place.ts'
import { kubectl } from './harness/kubectl.ts'
import { pinnedImage } from './harness/registry-image.ts'
import { applySecretStore } from './harness/stacks/secret-store.ts'

async function productionPlace(): Promise<CommandPlace> {
  const args = ['node', '--eval', "setInterval(() => {}, 1000); process.on('SIGTERM', () => process.exit())"]
  const auth = { kind: 'service', image: await pinnedImage('node:24-bookworm-slim'), args }
  return CommandPlace.make({ stack: { components: { auth } }, tier: 'production' })
}

test('production refuses a placeholder in an existing Secret, unless it already runs', async () => {
  await using place = await productionPlace()
  const { namespace } = place
  const secrets = { jwt: { from: 'existing', name: 'jwt', key: 'key' } }
  const change = (key: string) =>
    kubectl(namespace, 'patch', 'secret', 'jwt', '-p', JSON.stringify({ stringData: { key } }))
  place.write({ auth: { secrets } })
  await kubectl(namespace, 'create', 'namespace', namespace)
  await kubectl(
    namespace,
    'create',
    'secret',
    'generic',
    'jwt',
    '--from-literal=key=TODO',
    '--from-literal=unused=TODO',
  )
  const refusal = 'auth would get a placeholder under key, from the Secret jwt.'
  expect((await place.ends(1, 'preflight')).stdout).toContain(refusal)
  const { stderr } = await place.ends(1, 'deploy')
  expect(stderr).toContain(refusal)
  expect(stderr).not.toMatch(/unused|TODO/)

  await change('a real value')
  await place.ends(0, 'deploy')
  await change('change-me')
  place.write({ auth: { secrets, env: { VERSION: '2' } } })
  expect((await place.ends(1, 'deploy')).stderr).toContain(refusal)
  expect((await place.ends(0, 'scale', 'auth', '2')).stderr).toContain(`warning: ${refusal}`)
  expect((await place.ends(0, 'deploy')).stderr).toContain('auth already has a placeholder under key')
})

test('production refuses a placeholder in a store before a pod gets it', async () => {
  await using place = await productionPlace()
  const store = await applySecretStore(place.namespace, {
    wallet: { real: 'a real value', unfilled: 'your-wallet-key' },
  })
  onTestFinished(async () => void (await apiServer().remove(store)))
  const use = (property: string) =>
    place.write({
      auth: { secrets: { wallet: { from: 'external', store: place.namespace, key: 'wallet', property } } },
    })
  const refusal = 'auth would get a placeholder under wallet, from the secret store.'
  const externalSecrets = () => place.names('/apis/external-secrets.io/v1', 'externalsecrets')
  use('unfilled')
  expect((await place.ends(1, 'deploy')).stderr).toContain(refusal)
  expect(await place.names('/api/v1', 'pods')).toEqual([])
  await expect.poll(externalSecrets).toEqual([])

  use('real')
  await place.ends(0, 'deploy')
  use('unfilled')
  expect((await place.ends(1, 'deploy')).stderr).toContain(refusal)
  const value = await kubectl(
    place.namespace,
    'get',
    'secret/tested-auth-external-secrets',
    '-o',
    'jsonpath={.data.wallet}',
  )
  expect(atob(value)).toBe('a real value')

  await place.ends(0, 'deploy', '--accept-placeholders')
  expect((await place.ends(0, 'deploy', '--dry-run')).stdout).toContain('auth already has a placeholder under wallet')
  use('real')
  await place.ends(0, 'deploy')
})

test('a deploy waits for an edited ExternalSecret, and a placeholder that arrives right afterwards is new', async () => {
  await using place = await productionPlace()
  const { namespace } = place
  const entries = { first: 'one value', second: 'another value' }
  const store = await applySecretStore(namespace, { wallet: entries })
  onTestFinished(async () => void (await apiServer().remove(store)))
  const use = (property: string, env = {}) =>
    place.write({ auth: { env, secrets: { wallet: { from: 'external', store: namespace, key: 'wallet', property } } } })
  const value = async () =>
    atob(await kubectl(namespace, 'get', 'secret/tested-auth-external-secrets', '-o', 'jsonpath={.data.wallet}'))
  const selectController = (controller: string) =>
    kubectl(
      namespace,
      'patch',
      `clustersecretstore/${namespace}`,
      '--type=merge',
      '-p',
      JSON.stringify({ spec: { controller } }),
    )
  use('first')
  await place.ends(0, 'deploy', '--observe', '0')

  // The operator passes over the ExternalSecrets of a store that names another controller.
  await selectController('absent')
  use('second')
  const command = place.start(['deploy', '--observe', '0', '--accept-placeholders'])
  await command.line(/waiting for its operator to sync the edit/)
  expect(await value()).toBe('one value')
  await selectController('')
  const refresh = (mark: string) =>
    kubectl(namespace, 'annotate', 'externalsecret', '--all', '--overwrite', `force-sync=${mark}`)
  await refresh('1')
  expect((await command.ended).exitCode).toBe(0)
  expect(await value()).toBe('another value')

  await place.ends(0, 'health')
  await applySecretStore(namespace, { wallet: { ...entries, second: 'PLACEHOLDER_PRIVATE_KEY' } })
  await refresh('2')
  await expect.poll(value).toBe('PLACEHOLDER_PRIVATE_KEY')
  use('second', { VERSION: '2' })
  expect((await place.ends(1, 'deploy')).stderr).toContain('auth would get a placeholder under wallet')
})
