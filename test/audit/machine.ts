import { execFile } from 'node:child_process'
import { mkdirSync, mkdtempSync, readFileSync, realpathSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { basename, dirname, join } from 'node:path'
import { setTimeout as delay } from 'node:timers/promises'
import { processesIn } from '../support/harness/home-processes.ts'
import { reboot } from '../support/harness/reboot.ts'
import { apiProgram, nodeChain, nodeKey, nodeProgram, storeProgram, validatorKey } from './programs.ts'

export const image = 'docker.io/library/node:24-bookworm-slim'
export const services = ['store', 'validator', 'node'] as const
export type Service = (typeof services)[number]

interface Advised {
  readonly name: string
  readonly arguments: readonly string[]
}

/** The audit reads these fields of the output of `--json`. */
export interface Said {
  readonly exitCode: number | undefined
  readonly output: string
  readonly state?: string
  readonly outcome?: string
  readonly reasons?: readonly { readonly component?: string; readonly reason: string }[]
  readonly unverified?: readonly { readonly command: string }[]
  readonly verdict?: {
    readonly left?: string
    readonly cause?: { readonly kind: string }
    readonly next: readonly { command?: Advised; afterwards?: Advised }[]
  }
}

const commandMs = 600_000

/** A directory with the files of the audited system, and the commands that an operator runs in it. */
export class Machine implements AsyncDisposable {
  readonly directory = realpathSync(mkdtempSync(join(tmpdir(), 'windlass-audit-')))
  readonly ports: Readonly<Record<Service | 'api' | 'http' | 'https' | 'issuer' | 'watcher', number>>
  /** The files say this. Nothing listens on the port of the issuer, so a secure host never gets a certificate. */
  readonly files = {
    api: { VERSION: 1, FAULT: 'none' },
    store: { VERSION: 1, SCHEMA: 1, FAULT: 'none' },
    hasSecureHost: false,
    routesToStore: true,
    hasBackups: true,
  }
  readonly #entry: string
  readonly #startMonth = new Date().getUTCMonth()

  /** `entry` is the file of the command. The machine uses 20 ports from `port` on. */
  constructor(entry: string, port: number) {
    this.#entry = entry
    this.ports = {
      api: port,
      store: port + 1,
      validator: port + 2,
      node: port + 3,
      http: port + 4,
      https: port + 5,
      issuer: port + 6,
      watcher: port + 7,
    }
    this.write('store/schema', '1')
    this.write('store/rows', '0')
    this.write('password', 'for-the-audit')
    this.write('validator/key', validatorKey)
    this.write('node/key', nodeKey)
    for (const node of ['validator', 'node']) this.write(`${node}/signed`, '')
    this.write('api/main.cjs', apiProgram)
  }

  nowMs(): number {
    return Date.now()
  }

  pause(ms: number): Promise<void> {
    return delay(ms)
  }

  read(file: string): string {
    return readFileSync(join(this.directory, file), 'utf8')
  }

  write(file: string, text: string): void {
    mkdirSync(dirname(join(this.directory, file)), { recursive: true })
    writeFileSync(join(this.directory, file), text)
  }

  /** Counts the starts of a service, and the runs that still last or were killed. */
  runsOf(service: Service): { readonly started: number; readonly unended: number } {
    const { started = [], ended = [] } = Object.groupBy(this.read(`${service}/runs`).split('\n'), (event) => event)
    return { started: started.length, unended: started.length - ended.length }
  }

  /** Writes the files and runs the command. It is killed once it has printed `killedAfterLines` lines of progress. */
  async windlass(words: readonly string[], killedAfterLines?: number): Promise<Said> {
    this.write('compose.yaml', JSON.stringify(this.#project()))
    this.write('windlass.yaml', JSON.stringify(this.#stack()))
    const { stdout, stderr, exitCode } = await this.#run(
      process.execPath,
      [this.#entry, ...words, '--json'],
      killedAfterLines,
    )
    const data: object = exitCode === undefined || stdout === '' ? {} : JSON.parse(stdout)
    return { ...data, exitCode, output: stdout || stderr.slice(-2_000) }
  }

  async docker(command: string, service: Service): Promise<void> {
    await this.#run('docker', [command, this.#containerOf(service)])
  }

  reboot(): Promise<void> {
    return reboot(join(this.directory, '.windlass'))
  }

  /** Lists the IDs of the containers of a service. */
  async containers(service: Service, status: 'running' | 'exited'): Promise<readonly string[]> {
    const filters = [`--filter=name=${this.#containerOf(service)}`, `--filter=status=${status}`]
    const { stdout } = await this.#run('docker', ['ps', '--all', '--quiet', ...filters])
    return stdout.split('\n').filter(Boolean)
  }

  async compose(...words: string[]): Promise<void> {
    await this.#run('docker-compose', words)
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await this.windlass(['down', '--yes', '--volumes'])
    for (const pid of processesIn(this.directory)) process.kill(pid, 'SIGKILL')
    await this.compose('down')
    rmSync(this.directory, { recursive: true, force: true })
  }

  #containerOf(service: Service): string {
    return `${basename(this.directory).toLowerCase()}-${service}-1`
  }

  #run(file: string, words: readonly string[], killedAfterLines = Number.POSITIVE_INFINITY) {
    const env = { ...process.env, WINDLASS_OBSERVE_SECONDS: '0' }
    const options = { cwd: this.directory, env, timeout: commandMs, maxBuffer: 2 ** 26 }
    return new Promise<{ stdout: string; stderr: string; exitCode: number | undefined }>((resolve) => {
      const child = execFile(file, words, options, (_, stdout, stderr) =>
        resolve({ stdout, stderr, exitCode: child.exitCode ?? undefined }),
      )
      let lines = 0
      child.stderr?.on('data', (text: string) => {
        lines += text.split('\n').length - 1
        if (lines >= killedAfterLines) child.kill('SIGKILL')
      })
    })
  }

  #project(): object {
    const service = (name: Service, program: string) => ({
      image,
      restart: 'unless-stopped',
      command: ['node', '--eval', program],
      ports: [`127.0.0.1:${this.ports[name]}:8080`],
      volumes: [`./${name}:/data`],
    })
    const healthcheck = { test: ['CMD', 'bash', '-c', '</dev/tcp/127.0.0.1/8080'], interval: '10s' }
    const store = { ...service('store', storeProgram), environment: this.files.store, healthcheck }
    return { services: { store, validator: service('validator', nodeProgram), node: service('node', nodeProgram) } }
  }

  #stack(): object {
    const { ports, files } = this
    const chains = {
      validator: { ...nodeChain, services: ['validator'], signs: true },
      node: { ...nodeChain, services: ['node'], signs: false },
    }
    const toApi = { component: 'api', port: 'http' }
    const toStore = { path: '/store', component: 'project', service: 'store', port: 8080 }
    const ingress = { kind: 'ingress', listen: { address: '127.0.0.1', http: ports.http, https: ports.https } }
    const tls = { acme: { directory: `https://127.0.0.1:${ports.issuer}/directory` } }
    const copies = { to: join(this.directory, 'copies'), password: { from: 'file', path: 'password' } }
    // No scheduled backup may fall into a game.
    const schedule = `0 0 1 ${((this.#startMonth + 6) % 12) + 1} *`
    const backups = files.hasBackups ? { store: { method: 'copy', stop: true, schedule, copies } } : undefined
    const components = {
      api: {
        kind: 'service',
        run: [process.execPath, 'main.cjs'],
        directory: 'api',
        replicas: 2,
        ports: { http: ports.api },
        healthPath: '/ready',
        env: { VERSION: String(files.api.VERSION), FAULT: files.api.FAULT },
      },
      project: { kind: 'compose', chains, backups },
      watcher: backups && { kind: 'watcher', ports: { api: ports.watcher } },
      entry: { ...ingress, host: 'shop.example.org', routes: files.routesToStore ? [toApi, toStore] : [toApi] },
      secure: files.hasSecureHost ? { ...ingress, host: 'secure.example.org', tls, routes: [toApi] } : undefined,
    }
    return { name: 'audit', components }
  }
}
