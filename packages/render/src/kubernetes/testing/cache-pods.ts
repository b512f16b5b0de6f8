import { type ChildProcess, execFile, spawn, spawnSync } from 'node:child_process'
import { once } from 'node:events'
import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { promisify } from 'node:util'
import type { IStatefulSet } from 'kubernetes-models/apps/v1'
import type { IConfigMap } from 'kubernetes-models/v1'
import { stackOf } from '../monitoring/testing/test-stacks.ts'
import { renderObjects } from '../render-kubernetes.ts'

/** Whether this machine has Redis, and this user may create namespaces. */
export const canRunCachePods = spawnSync('unshare', ['--net', '--mount', 'redis-server', '--version']).status === 0

export const allPods = [0, 1, 2]

type Container = 'redis' | 'sentinel'

const containers: readonly Container[] = ['redis', 'sentinel']
const password = 'with "quotes", \\ and spaces'

/** Gives the working directory the programs of this machine, and runs a command with it as the root. */
const enterRoot = `
  for path in bin lib lib64 usr dev etc/alternatives; do
    [ ! -e "/$path" ] || { mkdir -p "$path" && mount --rbind "/$path" "$path"; }
  done
  exec chroot . "$@"`

/** Runs the rendered scripts of a cache with real Redis and Sentinel. Each pod has its own files, and an address in a closed network. */
export class CachePods implements AsyncDisposable {
  readonly #directory = mkdtempSync(join(tmpdir(), 'windlass-cache-'))
  readonly #networks: ChildProcess[] = []
  readonly #running = new Map<string, ChildProcess>()
  readonly #logs = allPods.map(() => '')
  readonly #files: Readonly<Record<string, string>>
  readonly #variables: Readonly<Record<string, string | undefined>>

  private constructor(settings: object) {
    const rendered = renderObjects({ stack: stackOf({ cache: { kind: 'cache', replicas: 3, ...settings } }) })
    const ofKind = (kind: string) => rendered.find(({ object }) => object.kind === kind)?.object
    const env = (ofKind('StatefulSet') as IStatefulSet).spec?.template.spec?.containers[0]?.env ?? []
    this.#files = (ofKind('ConfigMap') as IConfigMap).data ?? {}
    this.#variables = Object.fromEntries(env.map(({ name, value }) => [name, value]))
  }

  /** Creates three stopped pods with empty volumes. `settings` are those of the component. */
  static async create(settings: object = {}): Promise<CachePods> {
    const pods = new CachePods(settings)
    for (const pod of allPods) {
      pods.#writeFiles(pod)
      await pods.#createNetwork(pod)
    }
    return pods
  }

  volume(pod: number): string {
    return this.#path(pod, 'data')
  }

  /** Returns what a pod has printed since it was last started. */
  log(pod: number): string {
    return this.#logs[pod] ?? ''
  }

  start(pods: readonly number[], only = containers, variables: Readonly<Record<string, string>> = {}): void {
    for (const pod of pods) {
      this.#logs[pod] = ''
      mkdirSync(this.volume(pod), { recursive: true })
      for (const container of only) this.#startContainer(pod, container, variables)
    }
  }

  /** Ends containers without their hooks, as a crash does. */
  async kill(pods: readonly number[], only = containers): Promise<void> {
    const ends = pods
      .flatMap((pod) => only.map((container) => `${container}-${pod}`))
      .map((name) => {
        const child = this.#running.get(name)
        this.#running.delete(name)
        return child?.kill('SIGKILL') && once(child, 'close')
      })
    await Promise.all(ends)
  }

  /** Runs the hook with which a pod prepares the stop of Redis. */
  async runStopHook(pod: number): Promise<void> {
    await once(this.#spawn(pod, ['/etc/redis/stop-redis', 'redis', '0']), 'close')
  }

  /** Sends a command to the Redis of a pod, and returns its reply or the error. */
  redis(pod: number, ...command: string[]): Promise<string> {
    return this.#run(pod, 'redis-cli', '-a', password, ...command).catch(String)
  }

  sentinel(pod: number, command: string, ...more: string[]): Promise<string> {
    return this.#run(pod, 'redis-cli', '-p', '26379', 'sentinel', command, 'windlass', ...more).catch(String)
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await this.kill(allPods)
    for (const network of this.#networks) network.kill()
    rmSync(this.#directory, { recursive: true })
  }

  #path(pod: number, ...parts: string[]): string {
    return join(this.#directory, String(pod), ...parts)
  }

  #writeFiles(pod: number): void {
    for (const path of ['etc/redis', 'run/redis', 'run/secrets/windlass'])
      mkdirSync(this.#path(pod, path), { recursive: true })
    for (const [name, text] of Object.entries(this.#files)) writeFileSync(this.#path(pod, 'etc/redis', name), text)
    const hosts = this.#variables['WINDLASS_POD_HOSTS']?.split(' ') ?? []
    writeFileSync(this.#path(pod, 'etc/hosts'), hosts.map((host, other) => `${addressOf(other)} ${host}\n`).join(''))
    writeFileSync(this.#path(pod, 'etc/nsswitch.conf'), 'hosts: files\n')
    for (const path of ['etc/resolv.conf', 'run/redis/hosts.kubelet']) writeFileSync(this.#path(pod, path), '')
    writeFileSync(this.#path(pod, 'run/secrets/windlass/password'), password)
  }

  /** The interface of the first pod is a bridge, to which the others are connected. */
  async #createNetwork(pod: number): Promise<void> {
    const holder = spawn('unshare', ['--net', 'sh', '-c', 'echo && exec cat'])
    this.#networks.push(holder)
    await once(holder.stdout, 'data')
    const link = pod === 0 ? 'eth0 type bridge' : `pod${pod} up master eth0 type veth peer eth0 netns ${holder.pid}`
    await this.#run(0, 'sh', '-c', `ip link add ${link}`)
    await this.#run(
      pod,
      'sh',
      '-c',
      `ip link set lo up && ip link set eth0 up && ip address add ${addressOf(pod)}/24 dev eth0`,
    )
  }

  /** Starts a container, and restarts it if it ends by itself. */
  #startContainer(pod: number, container: Container, variables: Readonly<Record<string, string>>): void {
    const name = `${container}-${pod}`
    const child = this.#spawn(pod, ['/etc/redis/start-redis', container], variables)
    this.#running.set(name, child)
    child.once('close', () => {
      if (this.#running.get(name) === child) this.#startContainer(pod, container, variables)
    })
  }

  #spawn(pod: number, script: readonly string[], variables: Readonly<Record<string, string>> = {}): ChildProcess {
    const isolated = ['unshare', '--mount', '--pid', '--kill-child', 'sh', '-ec', enterRoot, 'sh']
    const child = spawn('nsenter', [this.#networkOption(pod), ...isolated, 'sh', ...script], {
      cwd: this.#path(pod),
      env: { ...this.#variables, ...variables, PATH: process.env['PATH'], POD_NAME: `demo-cache-${pod}` },
    })
    for (const output of [child.stdout, child.stderr])
      output.on('data', (text) => {
        this.#logs[pod] += text
      })
    return child
  }

  async #run(pod: number, ...command: string[]): Promise<string> {
    return (await promisify(execFile)('nsenter', [this.#networkOption(pod), ...command])).stdout.trim()
  }

  #networkOption(pod: number): string {
    return `--net=/proc/${this.#networks[pod]?.pid}/ns/net`
  }
}

function addressOf(pod: number): string {
  return `192.0.2.${pod + 1}`
}
