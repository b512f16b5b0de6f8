import { CodedError } from '@windlass/errors/coded-error'

interface Placement {
  readonly into?: string | undefined
  readonly stripComponents?: number | undefined
}

/** One directory of the same name may be a coincidence. */
const leastMatches = 2

/**
 * Returns a refusal if the directories of an unpacked archive match those of its node better at another depth. The node would
 * never read them, and could still pass its gates with its old data or with none.
 */
export function misplacedArchive(
  source: readonly string[],
  node: readonly string[],
  { into, stripComponents = 0 }: Placement,
): CodedError | undefined {
  const deeper = node.map((parent) => ({
    move: (path: string) => `${parent}/${path}`,
    flag: `--into ${parent}`,
  }))
  const higher = [1, 2].map((count) => ({
    move: (path: string) => path.split('/').slice(count).join('/'),
    flag: `--strip-components ${stripComponents + count}`,
  }))
  const unmatched = node.filter((path) => !source.includes(path))
  const [best] = [...deeper, ...higher]
    .map((shift) => ({ ...shift, matches: source.filter((path) => unmatched.includes(shift.move(path))) }))
    .toSorted((one, other) => other.matches.length - one.matches.length)
  const inPlace = node.length - unmatched.length
  if (best === undefined || best.matches.length < leastMatches || best.matches.length <= inPlace) return undefined
  const [example = ''] = best.matches
  const remedy = into ? 'without --into, or with another directory' : `with \`${best.flag}\``
  return new CodedError(
    'ROLLOUT_CANNOT_RESYNC',
    `The archive unpacks to ${example}, but the node has that as ${best.move(example)}, so it would not use the new data.`,
    {
      hint: `Nothing was changed. Run the command again ${remedy}. If the node's directory is only an old copy, move it out of its data instead.`,
    },
  )
}
