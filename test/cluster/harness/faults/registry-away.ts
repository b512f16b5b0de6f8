import { execFile } from 'node:child_process'
import { readdir, readFile, readlink } from 'node:fs/promises'
import { promisify } from 'node:util'

const listening = '0A'

/** Id of the process that listens on a port of this host. */
async function pidAt(port: number): Promise<number> {
  const tables = await Promise.all(['tcp', 'tcp6'].map((table) => readFile(`/proc/self/net/${table}`, 'utf8')))
  const sockets = tables.flatMap((table) => table.trim().split('\n').slice(1)).map((row) => row.trim().split(/\s+/))
  const [socket] = sockets.filter(
    ([, local = '', , state]) => state === listening && Number.parseInt(local.split(':')[1] ?? '', 16) === port,
  )
  for (const pid of (await readdir('/proc')).filter((name) => /^\d+$/.test(name))) {
    const files = await readdir(`/proc/${pid}/fd`).catch(() => [])
    const links = await Promise.all(files.map((file) => readlink(`/proc/${pid}/fd/${file}`).catch(() => '')))
    if (links.includes(`socket:[${socket?.[9]}]`)) return Number(pid)
  }
  throw new Error(`nothing on this machine listens at the port of REGISTRY, ${port}`)
}

export interface AwayRegistry extends AsyncDisposable {
  /** From now on, clients are refused at once, as if the registry's process had ended. */
  refuse(): Promise<void>
}

/**
 * Makes the registry at REGISTRY, which runs on this host, unavailable until disposal. At first its process is stopped,
 * which keeps clients waiting, like a host that hangs.
 */
export async function registryAway(): Promise<AwayRegistry> {
  const port = Number((process.env['REGISTRY'] ?? '').split(':')[1])
  const pid = await pidAt(port)
  const rule = ['INPUT', '--protocol', 'tcp', '--dport', `${port}`, '--jump', 'REJECT', '--reject-with', 'tcp-reset']
  const iptables = (how: string) => promisify(execFile)('iptables', ['--wait', how, ...rule])
  let refuses = false
  process.kill(pid, 'SIGSTOP')
  return {
    async refuse() {
      await iptables('--insert')
      refuses = true
      // Its answers to clients that were waiting are cut off.
      process.kill(pid, 'SIGCONT')
    },
    async [Symbol.asyncDispose]() {
      process.kill(pid, 'SIGCONT')
      if (refuses) await iptables('--delete')
      refuses = false
    },
  }
}
