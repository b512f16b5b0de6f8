import { execFile, execFileSync, spawn } from 'node:child_process'
import { copyFileSync, mkdirSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { promisify } from 'node:util'
import { expect, inject, test } from 'vitest'
import { needsProgram } from '../support/harness/needs-program.ts'
import { Place } from '../support/harness/place.ts'

const names = ['node0', 'node1', 'node2', 'node3']

/** What a unit of systemd would do. The lock is free once the old process has ended. */
const restart = `cd "$(dirname "$0")/$1" && shift
[ ! -f pid ] || kill "$(cat pid)"
flock lock true
echo "$*" >version
setsid flock --no-fork lock $(cat command) "$@" </dev/null >log 2>&1 &
echo $! >pid
`

test('Ansible updates four validators over SSH, and a bad version reaches only one', async (context) => {
  for (const program of ['cometbft', 'ansible-playbook', 'sshd']) needsProgram(context, program)
  await using place = await Place.make()
  using ending = new DisposableStack()
  const { directory, ports } = place
  const run = (command: string, ...words: string[]) =>
    execFileSync(command, words, { cwd: directory, encoding: 'utf8' }).trim()
  const cometbft = run('sh', '-c', 'command -v cometbft')
  run(cometbft, 'testnet', '--v', '4', '--o', '.')
  const at = (port: number, index: number) => `127.0.0.1:${port + 10 * index}`
  const peers = names.map((name, index) => `${run(cometbft, 'show-node-id', '--home', name)}@${at(ports.p2p, index)}`)
  place.write('restart.sh', restart)
  for (const [index, name] of names.entries()) {
    const listen = `--rpc.laddr=tcp://${at(ports.rpc, index)} --p2p.laddr=tcp://${at(ports.p2p, index)} --p2p.pex=false`
    place.write(
      `${name}/command`,
      `${cometbft} start --home . --proxy_app kvstore ${listen} --p2p.persistent_peers=${peers}`,
    )
    run('sh', 'restart.sh', name)
    ending.defer(() => void process.kill(Number(place.read(`${name}/pid`)), 'SIGKILL'))
  }

  run('ssh-keygen', '-q', '-t', 'ed25519', '-N', '', '-f', 'key')
  place.write('known_hosts', `[127.0.0.1]:${ports.api} ${place.read('key.pub')}`)
  const settings = [
    `ListenAddress 127.0.0.1:${ports.api}`,
    `HostKey ${directory}/key`,
    `AuthorizedKeysFile ${directory}/key.pub`,
  ]
  place.write('sshd_config', [...settings, 'StrictModes no', 'PidFile none', 'PasswordAuthentication no'].join('\n'))
  if (process.getuid?.() === 0) mkdirSync('/run/sshd', { recursive: true })
  ending.use(
    spawn(run('sh', '-c', 'command -v sshd'), ['-D', '-f', join(directory, 'sshd_config')], { stdio: 'ignore' }),
  )

  const hosts = Object.fromEntries(names.map((name, index) => [name, { rpc_url: `http://${at(ports.rpc, index)}` }]))
  const vars = { ansible_host: '127.0.0.1', ansible_port: ports.api, block_seconds: 1 }
  place.write('inventory.json', JSON.stringify({ validators: { hosts, vars } }))
  place.write('update-node.yml', `- raw: sh ${directory}/restart.sh {{ inventory_hostname }} {{ version }}`)
  copyFileSync(join(import.meta.dirname, '../../docs/recipes/rolling-update.yml'), join(directory, 'play.yml'))
  writeFileSync(join(directory, 'windlass'), `#!/bin/sh\nexec "${process.execPath}" "${inject('commandEntry')}" "$@"`, {
    mode: 0o755,
  })
  const env = {
    ...process.env,
    PATH: `${directory}:${process.env['PATH']}`,
    LC_ALL: 'C.UTF-8',
    ANSIBLE_HOME: directory,
    ANSIBLE_SSH_USETTY: 'false',
    ANSIBLE_SSH_ARGS: `-F none -i ${directory}/key -o UserKnownHostsFile=${directory}/known_hosts`,
  }
  const play = (version: string) =>
    promisify(execFile)('ansible-playbook', ['-i', 'inventory.json', '-e', JSON.stringify({ version }), 'play.yml'], {
      cwd: directory,
      env,
    }).then(
      () => 'done',
      ({ stdout, stderr }) => stdout + stderr,
    )
  const versions = () => names.map((name) => place.read(`${name}/version`).trim())

  const good = '--moniker=second'
  expect(await play(good)).toBe('done')
  const bad = '--p2p.laddr=tcp://127.0.0.1:0 --p2p.persistent_peers='
  expect(await play(bad)).toMatch(/Is node0 back\? No\..*has 0 of at least 1 peers/)
  expect(versions()).toEqual([bad, good, good, good])
})
