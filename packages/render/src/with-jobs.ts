import { runsForVariable } from '@windlass/interfaces/process-environment'
import type { Component } from '@windlass/stack/component'
import { originalNameOf } from '@windlass/stack/former-name'
import { runsOnlyForListedFiles } from '@windlass/stack/job-triggers'
import type { Stack } from '@windlass/stack/stack'
import { withoutFolders } from '@windlass/stack/without-folders'
import { digestOf } from '@windlass/target/canonical-json'
import { defaultsOf, withoutDefaults } from './defaults.ts'

/**
 * Completes the relations that jobs declare: a component that a job runs before gets that job in its `needs`, and each
 * job gets the digests of the components it runs for.
 */
export function withJobs(stack: Stack): Stack {
  const jobs = Object.entries(stack.components).flatMap(([name, component]) =>
    component.kind === 'job' ? [{ name, before: component.before, after: component.after }] : [],
  )
  if (jobs.every(({ before, after }) => before.length + after.length === 0)) return stack
  const components = Object.entries(stack.components).map(([name, component]): [string, Component] => {
    const waitsFor = jobs.filter(({ before }) => before.includes(name)).map((job) => job.name)
    const needing: Component = { ...component, needs: [...new Set([...component.needs, ...waitsFor])] }
    if (needing.kind !== 'job' || runsOnlyForListedFiles(needing)) return [name, needing]
    return [name, { ...needing, env: { ...needing.env, ...runsFor(needing, stack) } }]
  })
  return { ...stack, components: Object.fromEntries(components) }
}

function runsFor(
  { before, after }: { readonly before: readonly string[]; readonly after: readonly string[] },
  stack: Stack,
): Readonly<Record<string, string>> {
  const named = new Map([...before, ...after].map((name) => [originalNameOf(stack, name), stack.components[name]]))
  const versions = [...named.keys()].toSorted().flatMap((name) => {
    const component = named.get(name)
    if (component === undefined) return []
    const program = stack.target === 'local' ? component : withoutFolders(component)
    return [`${name}@${programDigest(withoutRenames(program, stack))}`]
  })
  return versions.length === 0 ? {} : { [runsForVariable]: versions.join(' ') }
}

/** A component as it was described before it, or one that it calls, was renamed. */
function withoutRenames({ formerName: _, ...component }: Component, stack: Stack): Component {
  const originals = (names: readonly string[]) => names.map((name) => originalNameOf(stack, name))
  const needing = { ...component, needs: originals(component.needs) }
  return 'talksTo' in needing ? { ...needing, talksTo: originals(needing.talksTo) } : needing
}

/** Stored digests leave these values out, although they are no longer the defaults. */
const defaultsInDigests = { retries: 3 }

/** Stored descriptions have these values where a file has none. */
const storedWhereUnset: { readonly [Kind in Component['kind']]?: Readonly<Record<string, unknown>> } = {
  chain: { loadBalancers: { p2p: true } },
  cache: { config: { eviction: 'allkeys-lru' } },
  ingress: { healthChecks: true, graceful: true },
}

/**
 * Changes with the program and settings of a component, not with its replicas, autoscaling, resources, storage or backup.
 * Defaults are left out: with a field that a later version of Windlass adds, every job would run again.
 */
function programDigest(component: Component): string {
  const written = withoutDefaults(component, storedWhereUnset[component.kind] ?? {})
  const {
    replicas: _,
    autoscaling: __,
    resources: ___,
    storage: ____,
    signs: _____,
    migrates: ______,
    remoteSigner: _______,
    replace: ________,
    backup: _backup,
    checks: _checks,
    rerunOn: _rerunOn,
    keepsFiles: _keepsFiles,
    testPod: _testPod,
    isDeadlineSet: _isDeadlineSet,
    ...program
  } = withoutDefaults(written, { ...defaultsOf(component.kind), ...defaultsInDigests })
  return digestOf(program).slice(0, 12)
}
