/**
 * Measures incidents of the template `lucid` under a constant client, beside `kubectl rollout undo`. Only stateless services change.
 * `COMPONENTS` is a pattern that selects some components, and `STEPS` some of the incidents.
 */
import { randomUUID } from 'node:crypto'
import { writeFile } from 'node:fs/promises'
import { join } from 'node:path'
import { awaitServed, requestsDuring, traefikAddress } from './measure/constant-client.ts'
import { type LucidRelease, lucidText, stackName } from './measure/lucid-stack.ts'
import { runProgram } from './measure/run-program.ts'
import { type Benchmark, programOf } from './measure/version.ts'

const selectedSteps = new RegExp(process.env['STEPS'] ?? '')

/** The first version of `auth` lacks the endpoint that a later gateway calls. */
const first: LucidRelease = { version: 1, dataVersion: 1, env: { auth: { BROKEN: '/token2' } } }

export const measure: Benchmark = async ({ version, directory, signal }) => {
  const file = join(directory, 'windlass.yaml')
  const namespace = `windlass-bench-${randomUUID().slice(0, 8)}`
  const kubectl = async (...args: readonly string[]) =>
    (await runProgram({ command: 'kubectl', args: ['--namespace', namespace, ...args] })).stdout.trim()
  const windlass = (...words: readonly string[]) => {
    const args = [programOf(version, 'windlass'), ...words, '--file', file, '--env', 'test']
    return runProgram({ command: process.execPath, args, directory })
  }
  const context = await kubectl('config', 'current-context')
  const route = { url: `http://${await traefikAddress()}/sessions`, host: `${namespace}.example.com` }
  const deploy = async (release: Partial<LucidRelease>, ...flags: readonly string[]) => {
    await writeFile(file, await lucidText(context, namespace, { ...first, ...release }))
    await windlass('deploy', ...flags)
  }
  const rolledOut = (...names: readonly string[]) => kubectl('rollout', 'status', '--timeout=10m', ...names)

  /** Returns the seconds from the start of a command until `auth` has its first version on all pods. */
  const untilAuthIsBack = async (command: () => Promise<unknown>) => {
    const auth = `deployment/${stackName}-auth`
    const startedMs = performance.now()
    const isApplied = '--for=jsonpath={.spec.template.spec.containers[0].env[?(@.name=="VERSION")].value}=1'
    const replaced = kubectl('wait', isApplied, '--timeout=10m', auth).then(() => rolledOut(auth))
    const [endedMs] = await Promise.all([replaced.then(() => performance.now()), command()])
    return (endedMs - startedMs) / 1_000
  }

  const incidents: Readonly<Record<string, () => Promise<Record<string, number>>>> = {
    async 'new endpoint'() {
      await deploy({ version: 2, env: { 'api-gateway': { TOKEN_PATH: '/token2' } } })
      await awaitServed(route, signal)
      const { s, 'failed requests': failed } = await requestsDuring(windlass('rollback'), route)
      return { 'rollback, s': s, 'failed requests': failed }
    },
    async 'failing route'() {
      const outageSeconds = async (undo: (deployments: readonly string[]) => Promise<unknown>) => {
        await deploy({ version: 3, env: { auth: { BROKEN: '1' } } }, '--wait=false')
        const deployments = (await kubectl('get', 'deployments', '--output=name')).split('\n')
        await rolledOut(...deployments)
        const seen = await requestsDuring(undo(deployments), route)
        return seen['first to last failure, s']
      }
      const ofWindlass = await outageSeconds(() => windlass('rollback'))
      const ofKubectl = await outageSeconds(async (deployments) => {
        await kubectl('rollout', 'undo', ...deployments)
        await rolledOut(...deployments)
      })
      await windlass('rollback', '--force-conflicts')
      return { 'outage, s': ofWindlass, 'outage with kubectl, s': ofKubectl, ratio: ofWindlass / ofKubectl }
    },
    async 'one broken path'() {
      // Windlass exits with 3 after a rollback.
      const release = deploy({ version: 5, env: { auth: { BROKEN: '/token' } } }).catch(() => undefined)
      return { 'errors, s': (await requestsDuring(release, route))['first to last failure, s'] }
    },
    async 'one service'() {
      const update = () => deploy({ env: { auth: { VERSION: '4' } } }, '--component', 'auth')
      await update()
      const ofWindlass = await untilAuthIsBack(() => windlass('rollback', '--component', 'auth'))
      await update()
      const ofKubectl = await untilAuthIsBack(() => kubectl('rollout', 'undo', `deployment/${stackName}-auth`))
      await deploy({}, '--force-conflicts')
      return { 'replaced, s': ofWindlass, 'replaced with kubectl, s': ofKubectl, 'more, s': ofWindlass - ofKubectl }
    },
  }

  const figures: Record<string, number> = {}
  try {
    await deploy({})
    for (const [name, play] of Object.entries(incidents).filter(([one]) => selectedSteps.test(one))) {
      await awaitServed(route, signal)
      for (const [what, value] of Object.entries(await play())) figures[`${name}, ${what}`] = value
    }
    return figures
  } finally {
    await kubectl('delete', 'namespace', namespace, '--ignore-not-found')
    await kubectl('delete', 'priorityclass', '--selector', `app.kubernetes.io/instance=${stackName}`)
  }
}
