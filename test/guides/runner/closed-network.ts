import { execFileSync, spawn } from 'node:child_process'
import { once } from 'node:events'
import { onTestFinished } from 'vitest'

/**
 * Creates network namespaces with the addresses 10.0.0.1, 10.0.0.2 and so on, which reach only each other. Returns the command
 * that enters each. They end with the test. Needs root.
 */
export async function closedNetwork(servers: number): Promise<readonly (readonly string[])[]> {
  const hub = await createNamespace()
  hub.ip('link add switch up type bridge')
  const launchers: (readonly string[])[] = []
  for (let number = 1; number <= servers; number++) {
    const server = await createNamespace()
    hub.ip(
      `link add port${number} type veth peer name eth0 netns ${server.pid}`,
      `link set port${number} master switch up`,
    )
    server.ip('link set lo up', `address add 10.0.0.${number}/24 dev eth0`, 'link set eth0 up')
    launchers.push(server.launcher)
  }
  return launchers
}

async function createNamespace() {
  const holder = spawn('unshare', ['--net', 'sh', '-c', 'echo ready; exec cat'], { stdio: ['pipe', 'pipe', 'inherit'] })
  onTestFinished(() => void holder.kill())
  await once(holder.stdout, 'readable')
  if (holder.stdout.read() === null) throw new Error('Cannot create a network namespace: run this test as root.')
  const option = `--net=/proc/${holder.pid}/ns/net`
  return {
    pid: holder.pid,
    launcher: ['nsenter', option],
    ip: (...commands: string[]) =>
      execFileSync('nsenter', [option, 'ip', '-batch', '-'], { input: commands.join('\n') }),
  }
}
