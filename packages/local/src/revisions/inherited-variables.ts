import { omitEmpty } from '@windlass/interfaces/omit-empty'

/** Variables that processes inherit from the command that applied them: only what a program needs to run at all. */
const inheritedVariables = [
  ...['PATH', 'HOME', 'USER', 'LOGNAME', 'TMPDIR', 'TZ', 'LANG', 'LANGUAGE', 'NODE_COMPILE_CACHE'],
  // Where Docker and Podman find their engine and settings.
  ...['XDG_RUNTIME_DIR', 'DBUS_SESSION_BUS_ADDRESS', 'DOCKER_HOST', 'DOCKER_CONTEXT', 'DOCKER_CONFIG'],
  ...['DOCKER_CERT_PATH', 'DOCKER_TLS_VERIFY', 'CONTAINER_HOST', 'CONTAINERS_CONF', 'STORAGE_DRIVER'],
]

/** The part of a command's environment that processes inherit. */
export function inheritedFrom(environment: Readonly<Record<string, string | undefined>>): Record<string, string> {
  const isInherited = (name: string) => inheritedVariables.includes(name) || name.startsWith('LC_')
  return omitEmpty(Object.fromEntries(Object.entries(environment).filter(([name]) => isInherited(name))))
}

/** The settings with which package managers find their registries, proxies, certificates and caches. */
const installerSetting =
  /^(npm_config|yarn|pnpm|corepack|pip|uv|poetry|cargo|rustup)_|^(https?|all|no)_proxy$|^GO(PATH|PROXY|PRIVATE|SUMDB|(MOD)?CACHE)$|^(SSL_CERT_(FILE|DIR)|NODE_EXTRA_CA_CERTS|REQUESTS_CA_BUNDLE|SSH_AUTH_SOCK|XDG_CACHE_HOME)$/i
/** `npx windlass` sets these for its own run. */
const npxSetting = /^npm_config_(local_prefix|call|package|workspaces?)$/i

/** The part of a command's environment that the commands under `prepare` inherit. */
export function inheritedByBuilds(environment: Readonly<Record<string, string | undefined>>): Record<string, string> {
  const settings = Object.entries(environment).filter(([name]) => installerSetting.test(name) && !npxSetting.test(name))
  return { ...inheritedFrom(environment), ...omitEmpty(Object.fromEntries(settings)) }
}
