import { askRegistry, credentialsFor, parseImageReference, type RegistryCredential } from '@windlass/cluster/find-image'
import { CodedError } from '@windlass/errors/coded-error'
import type { Registry } from '@windlass/stack/registry'
import type { CommandContext } from '../command.ts'
import { storedLogins } from './registry-login.ts'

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
