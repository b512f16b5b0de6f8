import { readFile } from 'node:fs/promises'
import { homedir } from 'node:os'
import { join } from 'node:path'
import { type RegistryCredential, registryCredentials } from '@windlass/cluster/find-image'
import { mayFail } from '@windlass/errors/may-fail'
import { runProgram } from '@windlass/local/run-program'
import { z } from 'zod'

const configSchema = z.looseObject({
  auths: z.record(z.string(), z.looseObject({ identitytoken: z.string().optional() })).default({}),
  credsStore: z.string().optional(),
  credHelpers: z.record(z.string(), z.string()).default({}),
})

const helperAnswerSchema = z.looseObject({ Username: z.string(), Secret: z.string().min(1) })

/** The user with which Azure's registry takes an identity token for a password. */
const tokenUser = '00000000-0000-0000-0000-000000000000'
const helperMs = 60_000

/**
 * What `docker login`, `podman login` and `buildah login` have stored for a host, in files or with a credential helper.
 * Whatever cannot be read counts as no login.
 *
 * Sources: containers-auth.json(5), and the protocol of docker-credential-helpers.
 */
export async function storedLogins(
  host: string,
  environment: NodeJS.ProcessEnv,
  signal: AbortSignal,
): Promise<readonly RegistryCredential[]> {
  const logins = loginFiles(environment).map(async (path) => {
    try {
      const { auths, credsStore, credHelpers } = configSchema.parse(JSON.parse(await readFile(path, 'utf8')))
      const helper = credHelpers[host] ?? credsStore
      const helped = helper ? await askHelper(helper, host, { env: environment, signal }).catch(mayFail()) : undefined
      const token = auths[host]?.identitytoken
      const own = helped ?? (token ? { username: tokenUser, password: token } : undefined)
      const config = JSON.stringify({ auths: own ? { ...auths, [host]: own } : auths })
      return registryCredentials([{ data: { '.dockerconfigjson': Buffer.from(config).toString('base64') } }])
    } catch {
      return []
    }
  })
  return (await Promise.all(logins)).flat()
}

function loginFiles(environment: NodeJS.ProcessEnv): readonly string[] {
  const { HOME = homedir(), DOCKER_CONFIG, REGISTRY_AUTH_FILE, XDG_RUNTIME_DIR, XDG_CONFIG_HOME } = environment
  const ofSession = XDG_RUNTIME_DIR ? join(XDG_RUNTIME_DIR, 'containers') : `/run/containers/${process.getuid?.()}`
  return [
    REGISTRY_AUTH_FILE || join(ofSession, 'auth.json'),
    join(XDG_CONFIG_HOME || join(HOME, '.config'), 'containers/auth.json'),
    join(DOCKER_CONFIG || join(HOME, '.docker'), 'config.json'),
  ]
}

async function askHelper(
  helper: string,
  host: string,
  { env, signal }: { readonly env: NodeJS.ProcessEnv; readonly signal: AbortSignal },
) {
  const answer = await runProgram({
    program: `docker-credential-${helper}`,
    args: ['get'],
    env,
    purpose: 'read a login',
    input: host === 'docker.io' ? 'https://index.docker.io/v1/' : host,
    signal: AbortSignal.any([signal, AbortSignal.timeout(helperMs)]),
  })
  const { Username, Secret } = helperAnswerSchema.parse(JSON.parse(answer))
  return { username: Username === '<token>' ? tokenUser : Username, password: Secret }
}
