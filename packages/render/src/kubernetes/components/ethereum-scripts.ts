import { variableOfKey } from '@windlass/contract/process-environment'
import type { ClientCommand } from '../../ethereum-commands.ts'

interface Start {
  /** The program, if the description names it. */
  readonly command: string[] | undefined
  /** Public address of each replica. */
  readonly addresses: readonly string[]
  /** Names of the replicas of a private network. */
  readonly hosts: readonly string[]
}

/**
 * Command and arguments of the container of a client. All pods have the same, so a script adds those that differ: the
 * public address of the replica, and the peers that exist now.
 */
export function startOf(client: ClientCommand, { command, addresses, hosts: [host] }: Start) {
  const entry = command ?? [...(client.entry ?? [])]
  const peers = client.args.find((word) => word.startsWith(bootnodes) && word.includes(`@${host}:`))
  const cases = addresses.flatMap((address, ordinal) => {
    const words = client.announce(address).join(' ')
    return words === '' ? [] : `${ordinal}) set -- "$@" ${words} ;;`
  })
  if (peers === undefined && cases.length === 0)
    return { command: client.needsEntry ? entry : command, args: client.args }
  const script = peers
    ? withKnownPeers(peers.slice(bootnodes.length).split(','))
    : [`case $${variableOfKey('ordinal')} in`, ...cases, 'esac', 'exec "$@"'].join('\n')
  return { command: ['sh'], args: ['-c', script, 'start', ...entry, ...client.args.filter((word) => word !== peers)] }
}

const bootnodes = '--bootnodes='

/** A client exits if the name of a peer has no address. That peer finds this node when it starts. Its own name resolves soon. */
const withKnownPeers = (peers: readonly string[]) => `trap exit TERM
known=
until [ "$known" ]; do
  sleep 1
  for peer in ${peers.join(' ')}; do
    at=\${peer#*@}
    getent hosts "\${at%:*}" >/dev/null
    [ $? = 2 ] || known=$known,$peer
  done
done
exec "$@" "${bootnodes}\${known#,}"`

/** Images of clients have either wget or Bash. */
const isSynced = String.raw`path=/eth/v1/node/syncing
reply=$(wget -qO- "http://127.0.0.1:$0$path" 2>/dev/null ||
  bash -c "exec 3<>/dev/tcp/127.0.0.1/$0; printf 'GET $path HTTP/1.0\r\nHost: localhost\r\n\r\n' >&3; cat <&3")
echo "$reply" | grep -Eq '"is_syncing" *: *false' && ! echo "$reply" | grep -Eq '"(is_optimistic|el_offline)" *: *true'`

/**
 * A probe that passes while the consensus client at this port is in sync, and its execution client has verified the head.
 * `/eth/v1/node/health` would not do: a client that syncs may answer 200 or 206, which both pass.
 */
export function askSync(port: number) {
  return { exec: { command: ['sh', '-c', isSynced, String(port)] } }
}
