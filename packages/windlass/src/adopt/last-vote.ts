import { posix } from 'node:path'
import { type ComposeContainer, isInMount } from '@windlass/interfaces/container-settings'

const voteFile = 'data/priv_validator_state.json'

/** The homes of the images of CometBFT and Tendermint, and those of Cosmos SDK chains, such as /root/.gaia. */
const usualHome = /^\/(cometbft|tendermint)$|\/\.(?!ssh$|cache$|config$)[\w-]+$/

/** Returns `lastVote` for containers of CometBFT: the file in their home if all have the same one in a mount, and otherwise `false`. */
export function lastVoteIn(nodes: readonly Pick<ComposeContainer, 'command' | 'mounts'>[]): string | false {
  const [path = false, ...others] = new Set(nodes.map(votePathOf))
  return others.length === 0 && path
}

function votePathOf({ command, mounts }: Pick<ComposeContainer, 'command' | 'mounts'>): string | false {
  const targets = mounts.filter((one) => one.kind !== 'text' && !one.options.includes('ro')).map(({ target }) => target)
  const named = /--home[= ](\S+)/.exec(command.join(' '))?.[1]
  const [home, another] = named === undefined ? targets.filter((target) => usualHome.test(target)) : [named]
  if (home === undefined || another !== undefined) return false
  const path = posix.join(home, voteFile)
  return targets.some((target) => isInMount(path, target)) && path
}

/** Says what the `lastVote` that `init` has written for a chain leaves to the user. */
export function lastVoteRemark(name: string, lastVote: string | false): string {
  return lastVote
    ? `Check that the nodes of ${name} keep their last vote in ${lastVote}. With \`lastVote\`, only Windlass can start them.`
    : `Nothing guards the last vote of ${name} yet. If it signs, set \`lastVote\` to the path of its priv_validator_state.json.`
}
