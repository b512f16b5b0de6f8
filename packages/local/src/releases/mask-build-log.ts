import { readFileSync } from 'node:fs'
import { basename, join } from 'node:path'
import { stripVTControlCharacters } from 'node:util'
import { looksSecret, maskValues } from '@windlass/interfaces/secret-names'
import { isDotenv } from '../code/file-kinds.ts'
import { secretMask, secretsInDotenv, shortestMasked } from '../code/mask-secrets.ts'
import { ifReadable } from '../files/file-facts.ts'
import type { Home } from '../files/home.ts'
import type { PlannedBuild } from './plan-build.ts'

const registryFiles = ['.npmrc', '.yarnrc', '.yarnrc.yml']
const registryToken = /((?:_authToken|_auth|_password|npmAuthToken|npmAuthIdent)["']?\s*[=:]\s*["']?)([^\s"']+)/gi
const urlCredentials = /(:\/\/)[^\s/@]+(?=@)/g
const authorizationHeader = /(authorization["']?:\s*["']?(?:bearer|basic) )[^\s"']+/gi

/** Returns a function that masks secrets and registry tokens in whole lines of a build's output. `variables` are those of the build. */
export function buildLogMask(
  home: Home,
  { sources, secretVariables }: PlannedBuild,
  variables: Readonly<Record<string, string>>,
): (text: string) => string {
  const paths = Object.keys(sources.files).map((name) => join(sources.rule.directory, name))
  const tokens = [...paths, ...registryFiles.map((name) => join(variables['HOME'] ?? '/', name))]
    .filter((path) => registryFiles.includes(basename(path)))
    .flatMap((path) => [...(ifReadable(() => readFileSync(path, 'utf8')) ?? '').matchAll(registryToken)])
    .flatMap(([, , token]) => token ?? [])
  const ofVariables = Object.entries(variables).flatMap(([name, value]) =>
    looksSecret(name) || /(token|password|_auth|_ident)$/i.test(name) ? value : [],
  )
  const declared = Object.values(secretVariables)
  const found = [...tokens, ...ofVariables, ...paths.filter(isDotenv).flatMap(secretsInDotenv)]
  const maskStored = secretMask(home)
  return (text) =>
    maskStored(maskValues(maskValues(stripVTControlCharacters(text), declared, shortestMasked), found))
      .replaceAll(registryToken, '$1***')
      .replaceAll(urlCredentials, '$1***')
      .replaceAll(authorizationHeader, '$1***')
}
