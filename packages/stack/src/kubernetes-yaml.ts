import { type Document, LineCounter, parseAllDocuments, visit } from 'yaml'
import { aliasProblem, expandAliases } from './yaml-aliases.ts'

/**
 * The value that kubectl parses from a plain scalar whose YAML 1.2 value is `value`. kubectl reads YAML 1.1, in which
 * `0400` is octal and `yes` is true; but it reads `1:30` and dates as plain strings.
 */
export function kubernetesScalar(source: string, value: unknown): unknown {
  if (/^(y|Y|yes|Yes|YES|on|On|ON)$/.test(source)) return true
  if (/^(n|N|no|No|NO|off|Off|OFF)$/.test(source)) return false
  if (!/^[-+.]?\d/.test(source)) return value
  const digits = source.replaceAll('_', '')
  const [, sign, binary, octal, hexadecimal] = /^([-+]?)0(?:b([01]+)|[oO]?([0-7]+)|x([\da-fA-F]+))$/.exec(digits) ?? []
  const number =
    (binary && Number.parseInt(binary, 2)) ||
    (octal && Number.parseInt(octal, 8)) ||
    (hexadecimal && Number.parseInt(hexadecimal, 16))
  if (typeof number === 'number') return sign === '-' ? -number : number
  return /^[-+]?(\d+\.?\d*|\.\d+)([eE][-+]?\d+)?$/.test(digits) ? Number(digits) : value
}

const parseOptions = { merge: true, uniqueKeys: false, stringKeys: true }

/** Parses all documents of a text as kubectl does, without empty ones. Throws the first syntax error. */
export function parseKubernetesYaml(text: string): readonly unknown[] {
  return parseAllDocuments(text, parseOptions).flatMap((document) => {
    const [error] = document.errors
    if (error !== undefined) throw error
    const content = contentOf(document)
    return content === null ? [] : [content]
  })
}

/** Like {@link parseKubernetesYaml}, with the line of each document. Its `error` quotes nothing of the text. */
export function locatedKubernetesYaml(text: string): {
  readonly documents: readonly { readonly value: unknown; readonly line: number }[]
  readonly error?: { readonly reason: string; readonly line: number }
} {
  const lineCounter = new LineCounter()
  const documents = []
  for (const document of parseAllDocuments(text, { ...parseOptions, lineCounter, prettyErrors: false })) {
    const [error] = document.errors
    const { line } = lineCounter.linePos(error?.pos[0] ?? document.contents?.range[0] ?? 0)
    if (error !== undefined) return { documents: [], error: { reason: error.message.replace(/: .*/s, ''), line } }
    const aliasAt = unknownAliasIn(document)
    if (aliasAt !== undefined) {
      const reason = 'a value begins with * and names no anchor; put it in quotes'
      return { documents: [], error: { reason, line: lineCounter.linePos(aliasAt).line } }
    }
    const ofAlias = aliasProblem(document)
    if (ofAlias !== undefined)
      return { documents: [], error: { reason: ofAlias.reason, line: lineCounter.linePos(ofAlias.offset).line } }
    const value = contentOf(document)
    if (value !== null) documents.push({ value, line })
  }
  return { documents }
}

/** The offset of the first alias without an anchor. It may be a password, which the parser's error would quote. */
function unknownAliasIn(document: Document): number | undefined {
  let offset: number | undefined
  visit(document, {
    Alias(_, alias) {
      if (alias.resolve(document) === undefined) offset ??= alias.range?.[0]
    },
  })
  return offset
}

function contentOf(document: Document): unknown {
  visit(document, {
    Scalar(_, scalar) {
      const { type, source, value } = scalar
      if (type === 'PLAIN' && source !== undefined) scalar.value = kubernetesScalar(source, value)
    },
  })
  return expandAliases(document)
}
