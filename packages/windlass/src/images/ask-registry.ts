import { readFile } from 'node:fs/promises'
import { homedir } from 'node:os'
import { join } from 'node:path'
import {
  askRegistry,
  credentialsFor,
  parseImageReference,
  type RegistryCredential,
  registryCredentials,
} from '@windlass/cluster/find-image'
import { CodedError } from '@windlass/errors/coded-error'
import { mayFail } from '@windlass/errors/may-fail'
import { runProgram } from '@windlass/local/run-program'
import type { Registry } from '@windlass/stack/registry'
import { z } from 'zod'
import type { CommandContext } from '../command.ts'

export type RegistryAnswer =
  | { readonly state: 'found'; readonly digest: string }
  | { readonly state: 'missing' }
  | { readonly state: 'unknown'; readonly error: CodedError }

/** The host of a registry, and the address at which this machine reaches it. */
export function mirrorOfRegistry({ push, hasTls }: Registry): { readonly host: string; readonly url: string } {
  const host = push.replace(/\/.*/, '')
  return { host, url: `${hasTls ? 'https' : 'http'}://${host === 'docker.io' ? 'registry-1.docker.io' : host}` }
}

/** Returns a function that looks for `name:tag` or `name@digest` in a registry, with the user's login if it asks for one. */
export function imageFinder(registry: Registry, { environment, interruption }: CommandContext) {
  const signal = interruption.drain
  const mirror = mirrorOfRegistry(registry)
  const { host } = mirror
  let logins: Promise<readonly RegistryCredential[]> | undefined
  return async (name: string): Promise<RegistryAnswer> => {
    const image = `${registry.push}/${name}`
    const ask = (credentials: readonly RegistryCredential[]) =>
      askRegistry({ image, mirrors: [mirror], credentials, signal })
    let found = await ask([])
    if (found.state === 'denied') {
      logins ??= storedLogins(host, environment, signal)
      if (credentialsFor(await logins, host, parseImageReference(image).repository).length === 0)
        return unknown(
          `The registry ${host} needs a login.`,
          `Run \`docker login ${host}\`, or that of podman or buildah.`,
        )
      found = await ask(await logins)
    }
    if (found.state === 'unknown')
      return unknown(
        `The registry ${mirror.url} cannot be asked: ${isPlain(found.reason) ? 'it does not answer with TLS' : found.reason}.`,
        hintFor(found.reason, registry),
      )
    // Many registries deny a repository that does not exist yet. If the login is wrong, the push says so.
    return found.state === 'found' && found.digest ? { state: 'found', digest: found.digest } : { state: 'missing' }
  }
}

function unknown(message: string, hint: string): RegistryAnswer {
  return { state: 'unknown', error: new CodedError('WINDLASS_REGISTRY_UNUSABLE', message, { hint }) }
}

function isPlain(reason: string): boolean {
  return /wrong version number|packet length too long/i.test(reason)
}

function hintFor(reason: string, { push }: Registry): string {
  if (isPlain(reason)) return `If it has no TLS, write it as http://${push}.`
  if (/certificate/i.test(reason)) return 'Name the certificate of its authority in NODE_EXTRA_CA_CERTS.'
  return 'Start it, or correct `registry`. If the cluster has another name for it, write `registry: { push: …, pull: … }`.'
}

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
async function storedLogins(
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
