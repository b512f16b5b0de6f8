/** Logs are cheap, so a longer path is an attempt to exhaust the stack. */
export const maxHops = 64

/** A connection that can still carry some amount. */
export interface Pipe<Node> {
  readonly to: Node
  left: number
}

export interface Network<Node> {
  readonly pipesFrom: (node: Node) => readonly Pipe<Node>[]
  /** Lets a node keep up to some amount, and returns how much it has kept. */
  readonly keep: (node: Node, amount: number) => number
}

/** Sends an amount from a node to those that keep it, and uses up the pipes on its way. Returns how much was kept. */
export function pour<Node>(start: Node, amount: number, { pipesFrom, keep }: Network<Node>): number {
  /** The nodes on the current path, and those that can take no more. */
  const closed = new Set<Node>()
  const send = (node: Node, offered: number, hops: number): number => {
    if (closed.has(node) || hops > maxHops) return 0
    closed.add(node)
    let left = offered - keep(node, offered)
    for (const pipe of pipesFrom(node)) {
      if (left <= 0) break
      const sent = pipe.left > 0 ? send(pipe.to, Math.min(left, pipe.left), hops + 1) : 0
      pipe.left -= sent
      left -= sent
    }
    if (left <= 0) closed.delete(node)
    return offered - left
  }
  return send(start, amount, 0)
}
