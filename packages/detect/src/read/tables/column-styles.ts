import type { FileRecord } from '../files/file-record.ts'
import { isExplorerAmount } from '../transactions/explorer-export.ts'
import { fieldsIn } from '../transactions/json-content.ts'
import { type DecimalMark, hasDoubtfulMark, possibleMarks, withoutDoubt } from '../transactions/written-number.ts'
import { type DateOrder, possibleOrders, timeHint, withYearFirst } from '../transactions/written-time.ts'
import { amountColumns } from './columns.ts'
import type { ExportContext } from './export-context.ts'
import { quoted, RowProblem } from './parse-cells.ts'
import type { TableLayout } from './table-layout.ts'

/** At most this many rows wait for a later one to show how their column is written. */
const maxWaitingRows = 100_000

/** Something that one cell may leave open, and that is the same in a whole column. */
interface Question<Style extends string> {
  readonly isInDoubt: (text: string) => boolean
  /** Returns the only style that a cell allows, if there is one. */
  readonly shownBy: (text: string, record: FileRecord) => Style | undefined
  readonly rewrite: (text: string, style: Style) => string
  /** Returns the style in which the parsers read a cell that stays in doubt, if they do. */
  readonly assumedFor: (record: FileRecord) => Style | undefined
  readonly hint: string
}

const dateOrder: Question<DateOrder> = {
  isInDoubt: (text) => possibleOrders(text)?.length === 2,
  shownBy: (text) => onlyOne(possibleOrders(text) ?? []),
  rewrite: withYearFirst,
  assumedFor: () => undefined,
  hint: timeHint,
}

const decimalMark: Question<DecimalMark> = {
  isInDoubt: hasDoubtfulMark,
  shownBy(text, { mayHaveDecimalComma }) {
    const mark = onlyOne(possibleMarks(text))
    // Between commas, 1.250 is a fraction unless the column also groups thousands in the other way.
    return mark === 'comma' && !mayHaveDecimalComma && /^[\d,e+-]+$/i.test(text) ? undefined : mark
  },
  rewrite: withoutDoubt,
  assumedFor: ({ mayHaveDecimalComma }) => (mayHaveDecimalComma ? undefined : 'point'),
  hint: 'Write all amounts of the column in the same way, such as 1250.5.',
}

function onlyOne<Style>(styles: readonly Style[]): Style | undefined {
  return styles.length === 1 ? styles[0] : undefined
}

/** Learns the style of one column from its cells, unless an option has chosen it. */
class ColumnStyle<Style extends string> {
  readonly name: string
  readonly #question: Question<Style>
  readonly #chosen: Style | undefined
  /** The first cell that has shown each style. */
  readonly #shown = new Map<Style, string>()
  /** The style in which a doubtful cell has been read. */
  #used: Style | undefined

  constructor(name: string, question: Question<Style>, chosen: Style | undefined) {
    this.name = name
    this.#question = question
    this.#chosen = chosen
  }

  get isOpen(): boolean {
    return this.#chosen === undefined && this.#shown.size === 0
  }

  /** Learns from a cell, and returns whether it is in doubt. */
  observe(text: string, record: FileRecord): boolean {
    if (this.#question.isInDoubt(text)) return true
    const style = this.#question.shownBy(text, record)
    if (style !== undefined && !this.#shown.has(style)) this.#shown.set(style, text)
    return false
  }

  /** Rewrites a doubtful cell if the style is known. @throws RowProblem if a doubtful cell may have been misread. */
  read(text: string, record: FileRecord): string {
    const { isInDoubt, shownBy, rewrite, assumedFor, hint } = this.#question
    if (isInDoubt(text)) {
      const style = this.#chosen ?? onlyOne([...this.#shown.keys()])
      if (style === undefined && this.#shown.size > 0)
        throw new RowProblem(
          `${this.name}: ${quoted(text)} is in doubt, because the column has both ${[...this.#shown.values()].map(quoted).join(' and ')}`,
          hint,
        )
      this.#used = style ?? assumedFor(record)
      return style === undefined ? text : rewrite(text, style)
    }
    const expected = this.#chosen ?? this.#used
    if (expected === undefined || (shownBy(text, record) ?? expected) === expected) return text
    throw new RowProblem(`${this.name}: ${quoted(text)} contradicts "${expected}", as which the column is read`, hint)
  }
}

type AnyStyle = ColumnStyle<DateOrder> | ColumnStyle<DecimalMark>

/** Settles for the columns of one file which of day and month comes first, and which mark stands before the decimals. */
export class ColumnStyles {
  readonly #context: ExportContext
  readonly #byName = new Map<string, AnyStyle>()
  readonly #byLayout = new WeakMap<TableLayout, readonly AnyStyle[]>()

  constructor(context: ExportContext) {
    this.#context = context
  }

  /** Passes on records in their order. One with a doubtful cell waits until a later one settles its column. */
  async *settled(records: AsyncIterable<FileRecord>): AsyncGenerator<FileRecord> {
    const waiting: FileRecord[] = []
    const doubted = new Set<AnyStyle>()
    try {
      for await (const record of records) {
        for (const [style, text] of this.#cellsOf(record)) if (style.observe(text, record)) doubted.add(style)
        waiting.push(record)
        if (waiting.length < maxWaitingRows && doubted.values().some(({ isOpen }) => isOpen)) continue
        doubted.clear()
        yield* waiting.splice(0)
      }
    } catch (error) {
      yield* waiting
      throw error
    }
    yield* waiting
  }

  /** Returns the content of a record that {@link settled} has passed on, without the doubts that its columns resolve. @throws RowProblem */
  read(record: FileRecord): unknown {
    const changed = this.#cellsOf(record).flatMap(([style, text]) => {
      const clear = style.read(text, record)
      return clear === text ? [] : [[style.name, clear]]
    })
    return changed.length === 0 ? record.json : { ...fieldsIn(record.json), ...Object.fromEntries(changed) }
  }

  #cellsOf({ json }: FileRecord): (readonly [AnyStyle, string])[] {
    const { layout, record } = this.#context.cellsOf(fieldsIn(json))
    const styles = this.#byLayout.get(layout) ?? this.#stylesOf(layout)
    this.#byLayout.set(layout, styles)
    return styles.flatMap((style) => {
      const cell = record[style.name]
      return typeof cell === 'string' ? [[style, cell] as const] : []
    })
  }

  #stylesOf({ names, header }: TableLayout): AnyStyle[] {
    const amounts = new Set([
      ...amountColumns.flatMap((column) => names[column] ?? []),
      ...header.filter(isExplorerAmount),
    ])
    const styles = [
      ...(names.time === undefined ? [] : [new ColumnStyle(names.time, dateOrder, this.#context.dateOrder)]),
      ...Array.from(amounts, (name) => new ColumnStyle(name, decimalMark, this.#context.decimalMark)),
    ]
    return styles.map((style) => {
      const known = this.#byName.get(style.name) ?? style
      this.#byName.set(style.name, known)
      return known
    })
  }
}
