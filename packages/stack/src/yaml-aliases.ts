import { type Document, isNode, type Node, visit } from 'yaml'

/** The limit of a YAML file, also with its aliases written out. The parser takes up to 40 bytes of memory for each character. */
export const maxCharacters = 20_000_000

interface AliasProblem {
  readonly offset: number
  readonly reason: string
}

/** Finds the first alias that lies within its own anchor, or with which the document grows beyond the limit. */
export function aliasProblem(document: Document): AliasProblem | undefined {
  const anchors = new Map<string, Node>()
  const addedCharacters = new Map<unknown, number>()
  const sizeOf = (node: Node) => (node.range ? node.range[1] - node.range[0] : 0) + (addedCharacters.get(node) ?? 0)
  let problem: AliasProblem | undefined
  visit(document, {
    Value(_, node) {
      if (node.anchor !== undefined) anchors.set(node.anchor, node)
    },
    Alias(_, { source, range }, ancestors) {
      const anchor = anchors.get(source)
      if (anchor === undefined || problem !== undefined) return
      const offset = range?.[0] ?? 0
      const size = sizeOf(anchor)
      for (const ancestor of ancestors) addedCharacters.set(ancestor, (addedCharacters.get(ancestor) ?? 0) + size)
      if (ancestors.includes(anchor)) problem = { offset, reason: `the alias *${source} is inside its own anchor` }
      else if (isNode(document.contents) && sizeOf(document.contents) > maxCharacters)
        problem = {
          offset,
          reason: `with its aliases written out, the file exceeds ${maxCharacters / 1e6} million characters`,
        }
    },
  })
  return problem
}

/** Converts a document to plain data, or throws its {@link aliasProblem}. The library's own limit refuses ordinary files. */
export function expandAliases(document: Document): unknown {
  const problem = aliasProblem(document)
  if (problem !== undefined) throw new Error(problem.reason)
  return document.toJS({ maxAliasCount: -1 })
}
