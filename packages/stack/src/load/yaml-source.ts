import {
  type Document,
  isAlias,
  isMap,
  isPair,
  isScalar,
  isSeq,
  LineCounter,
  type Node,
  parseDocument,
  visit,
  type YAMLParseError,
} from 'yaml'
import type { StackFinding } from '../finding.ts'
import { kubernetesScalar } from '../kubernetes-yaml.ts'
import { formatPath, isRecord, type Path, valueAt } from '../path.ts'
import type { Problem } from '../problem.ts'
import { aliasProblem, expandAliases, maxCharacters } from '../yaml-aliases.ts'
import { falseMarks, falseSpaces, yamlText } from '../yaml-text.ts'
import { type Source, unreadableSource } from './source.ts'

/**
 * Parses a description in YAML 1.2 with merge keys, anchors and aliases. Objects of `manifests` are interpreted as by
 * kubectl, which reads YAML 1.1.
 */
export function yamlSource(options: { readonly file: string; readonly text: string }): Source {
  const { file } = options
  if (options.text.length > maxCharacters) return tooLarge(file, options.text.length)
  const text = yamlText(options.text)
  const lines = new LineCounter()
  const document = parseDocument(text, { lineCounter: lines, merge: true, uniqueKeys: false, stringKeys: true })

  function locate(offset: number) {
    const { line, col } = lines.linePos(offset)
    return { line, column: col }
  }
  function problemAt(offset: number, message: string, hint: string, path: Path = []): Problem {
    return { severity: 'error', file, ...locate(offset), path: formatPath(path), message, hint }
  }
  const unreadable = causes(document.errors).map((error) => problemAt(error.pos[0], ...syntaxProblem(error)))
  const duplicates: Problem[] = []
  const quoted: (readonly [number, number, number])[] = []
  visit(document, {
    Alias(_, alias) {
      if (alias.resolve(document) !== undefined) return
      const message = `the alias *${alias.source} has no anchor &${alias.source} above it`
      const hint = 'Add the anchor to a value above, or write out the value.'
      unreadable.push(problemAt(offsetOf(alias) ?? 0, message, hint))
    },
    Scalar(_, scalar, ancestors) {
      const { type, value, source, range } = scalar
      if (range && String(value).includes('\ufffd')) {
        const message = 'the file is not encoded in UTF-8, and some characters are lost'
        unreadable.push(problemAt(range[0], message, 'Save the file as UTF-8.'))
      }
      if (range && type !== 'PLAIN') quoted.push(range)
      if (type !== 'PLAIN' || source === undefined) return
      const meant = kubernetesScalar(source, value)
      if (meant !== value && isInObject(pathOf([...ancestors, scalar]))) scalar.value = meant
    },
    Map(_, map, ancestors) {
      const seen = new Set<string>()
      for (const { key } of map.items) {
        if (!isScalar(key) || key.value === '<<') continue
        const name = String(key.value)
        if (seen.has(name)) {
          const message = 'this map already has the same key above'
          const path = [...pathOf(ancestors), name]
          duplicates.push(problemAt(offsetOf(key) ?? 0, message, 'Remove one of them.', path))
        }
        seen.add(name)
      }
    },
  })
  const ofAlias = aliasProblem(document)
  if (ofAlias !== undefined) unreadable.push(problemAt(ofAlias.offset, ofAlias.reason, 'Remove this alias.'))
  const isQuoted = (offset: number) => quoted.some(([from, to]) => from <= offset && offset < to)
  const found = [...falseSpaces(text), ...(document.errors.length > 0 ? falseMarks(text) : [])]
  const spaces = found.filter(({ offset }) => !isQuoted(offset))
  if (spaces.length > 0) {
    // All other errors result from these characters.
    unreadable.length = 0
    duplicates.length = 0
  }
  for (const [name, [first, ...others]] of Map.groupBy(spaces, ({ name }) => name)) {
    const message = `${name} is used in place of ${first?.instead}${alsoIn(others.length)}`
    const hint = 'Replace it; such characters often come from text copied from a web page or a document.'
    unreadable.push(problemAt(first?.offset ?? 0, message, hint))
  }
  let expanded: unknown
  try {
    if (unreadable.length === 0) expanded = expandWithTextVariables(document)
  } catch (error) {
    if (!(error instanceof Error)) throw error
    const message = `cannot expand aliases: ${error.message}`
    unreadable.push(...unreadableSource(file, message, 'Write out the values.').problems)
  }

  return {
    file,
    value: expanded,
    readable: unreadable.length === 0,
    // After a syntax error, a key may only seem to repeat another one.
    problems: document.errors.length > 0 ? unreadable : [...unreadable, ...duplicates],
    locate: ({ path, at }) => locate(offsetAt(document, path, at)),
  }
}

function tooLarge(file: string, characters: number): Source {
  const message = `the file has ${Math.ceil(characters / 1e6)} million characters; the maximum is ${maxCharacters / 1e6}`
  return unreadableSource(file, message, 'Keep large data in files that programs read themselves.')
}

/** Whether a path is inside the objects of `manifests`, which are written as for kubectl. */
function isInObject(path: Path): boolean {
  return /^(components\.[^.]+|environments\.[^.]+\.overrides\.(components\.[^.]+|kinds\.manifests))\.objects\.\d/.test(
    path.slice(0, 8).join('.'),
  )
}

function alsoIn(places: number): string {
  if (places === 0) return ''
  return places === 1 ? ', and in one more place' : `, and in ${places} more places`
}

/** The number of syntax errors to report: the later ones mostly follow from the first. */
const maxErrors = 5

/**
 * The errors that have a cause of their own. After a tab in the indentation, nothing parses as intended; text before the
 * first key makes every token after it unexpected.
 */
function causes(errors: readonly YAMLParseError[]): readonly YAMLParseError[] {
  const tab = errors.find(({ code }) => code === 'TAB_AS_INDENT')
  return errors
    .filter(({ code, pos }) => tab === undefined || code === tab.code || pos[0] < tab.pos[0])
    .filter(({ code }, index) => index === 0 || code !== 'UNEXPECTED_TOKEN')
    .slice(0, maxErrors)
}

function syntaxProblem({ code, message }: YAMLParseError): [message: string, hint: string] {
  if (code === 'MULTIPLE_DOCS')
    return [
      'a second YAML document starts here, but a stack file must be a single document',
      'Move it to a separate file, or remove the `---`. For Kubernetes objects, `windlass init --from FILE` writes a stack.',
    ]
  // Without the quoted source lines.
  const [first = message] = message.split('\n')
  const what = first.replace(/ at line \d+, column \d+:?$/, '')
  return [`invalid YAML: ${what}`, 'Correct the syntax; the other checks run after that.']
}

/** The path that leads from the root through `ancestors`, as passed to a visitor. */
function pathOf(ancestors: readonly unknown[]): Path {
  return ancestors.flatMap((node, position): Path => {
    const next = ancestors[position + 1]
    if (isPair(node) && isScalar(node.key)) return [String(node.key.value)]
    return isSeq(node) && next !== undefined ? [node.items.indexOf(next)] : []
  })
}

/** Offset of the key or value at `path`, or of its nearest parent that exists in the file. */
function offsetAt(document: Document.Parsed, path: Path, at: StackFinding['at']): number {
  let node: unknown = document.contents
  let keyOffset = offsetOf(node) ?? 0
  let valueOffset = keyOffset
  for (const key of path) {
    const collection: unknown = isAlias(node) ? node.resolve(document) : node
    if (isMap(collection)) {
      const pair = collection.items.findLast((item) => isScalar(item.key) && String(item.key.value) === String(key))
      if (pair === undefined) return keyOffset
      node = pair.value
      keyOffset = offsetOf(pair.key) ?? keyOffset
      // A map or list starts on the line below its key, where a reader would not look for the problem.
      valueOffset = isScalar(node) || isAlias(node) ? (offsetOf(node) ?? keyOffset) : keyOffset
    } else if (isSeq(collection) && typeof key === 'number') {
      node = collection.items[key]
      keyOffset = offsetOf(node) ?? keyOffset
      valueOffset = keyOffset
    } else return keyOffset
  }
  return at === 'key' ? keyOffset : valueOffset
}

function offsetOf(node: unknown): number | undefined {
  return (node as Node | null | undefined)?.range?.[0]
}

/* In these paths, `*` matches any key. */
const componentPaths = ['components.*', 'environments.*.overrides.*.*', 'environments.*.clusters.*.overrides.*.*']
const variablePaths = ['env.*', 'beacon.env.*', 'pod.sidecars.*.env.*', 'build.args.*']

/**
 * Converts a stack file to plain data, in which each boolean value of a variable is the text that the file has, such as `True`.
 * Aliases are expanded first, because the same anchor may also serve a setting that needs the boolean.
 */
function expandWithTextVariables(document: Document): unknown {
  let description: unknown = expandAliases(document)
  const spellings = withBooleansAsText(document)
  for (const component of componentPaths)
    for (const variable of variablePaths)
      description = replaceBooleans(description, spellings, `${component}.${variable}`.split('.'))
  return description
}

function withBooleansAsText(document: Document): unknown {
  const copy = document.clone()
  visit(copy, {
    Scalar(_, scalar) {
      if (typeof scalar.value === 'boolean') scalar.value = scalar.source
    },
  })
  return expandAliases(copy)
}

/** Returns a copy of `value` in which the booleans at a path are replaced by what `spellings` has there. */
function replaceBooleans(value: unknown, spellings: unknown, [step, ...rest]: readonly string[]): unknown {
  if (step === undefined) return typeof value === 'boolean' ? spellings : value
  // YAML tags can also produce sets, dates and buffers, which the schema has to see unchanged.
  if (!isRecord(value) || Object.getPrototypeOf(value) !== Object.prototype) return value
  return Object.fromEntries(
    Object.entries(value).map(([key, child]) => [
      key,
      step === '*' || step === key ? replaceBooleans(child, valueAt(spellings, [key]), rest) : child,
    ]),
  )
}
