/*
 * Adapts the output of pg_dumpall while it is read, so that the stored dump stays as it was written. It only adds statements.
 * Text is handled as Latin-1, which keeps every byte of any encoding.
 */

const emptySearchPath = "SELECT pg_catalog.set_config('search_path', '', false);\n"
const endOfRows = '\\.\n'
const objectHeading = /^-- (?:Data for )?Name: .*; Type: (?<type>[A-Z ]+); Schema: (?<schema>.*); Owner: (?<owner>.*)\n/
const identifier = String.raw`(?:"[^"]*"|\w)+`
const copyStatement = new RegExp(
  String.raw`^COPY (?<table>(?<schema>${identifier})\.${identifier}) (?:\((?<columns>.*)\))? FROM stdin;\n`,
  's',
)

/** Creating or filling these objects runs the user's functions, whose bodies may name things without a schema. */
const runsFunctions = /^(TABLE|INDEX|CONSTRAINT|CHECK CONSTRAINT|MATERIALIZED VIEW)\b/

/** The start of a comment, a string or a quoted name. */
const opener = /--|['"]|(?<![\w$])\$(?:[A-Za-z_]\w*)?\$/g

interface ScriptOptions {
  /** Whether psql continues after a failed statement. */
  readonly skipsErrors: boolean
}

/** Streams a dump of the preset `postgres`, with what psql needs to load it. */
export async function* loadableScript(dump: AsyncIterable<Buffer>, options: ScriptOptions): AsyncGenerator<Buffer> {
  const script = new Script(options)
  for await (const chunk of dump) yield Buffer.from(script.read(chunk.toString('latin1')), 'latin1')
  yield Buffer.from(script.remainder, 'latin1')
}

class Script {
  readonly #options: ScriptOptions
  #unfinishedLine = ''
  #isInRows = false
  /** Whether the start of the current row has been passed on. A row may be larger than a string can be. */
  #isInLongRow = false
  /** The quote that is open, with the lines since the one that has opened it. */
  #quote: string | undefined
  #quotedLines = ''
  #searchPath = emptySearchPath

  constructor(options: ScriptOptions) {
    this.#options = options
  }

  /** The text that was read, but not returned yet. */
  get remainder(): string {
    return this.#quotedLines + this.#unfinishedLine
  }

  read(chunk: string): string {
    const lines = (this.#unfinishedLine + chunk).split('\n')
    this.#unfinishedLine = lines.pop() ?? ''
    let output = ''
    for (const line of lines) output += this.#isInRows ? this.#readRow(`${line}\n`) : this.#readSql(`${line}\n`)
    if (this.#isInRows && this.#unfinishedLine.length >= endOfRows.length) {
      output += this.#unfinishedLine
      this.#unfinishedLine = ''
      this.#isInLongRow = true
    }
    return output
  }

  #readRow(line: string): string {
    this.#isInRows = this.#isInLongRow || line !== endOfRows
    this.#isInLongRow = false
    return line
  }

  #readSql(line: string): string {
    if (this.#quote === undefined && line.startsWith('\\')) return line
    this.#quote = openQuoteAfter(line, this.#quote)
    const text = this.#quotedLines + line
    this.#quotedLines = this.#quote === undefined ? '' : text
    return this.#quote === undefined ? this.#adapt(text) : ''
  }

  #adapt(text: string): string {
    if (text === emptySearchPath) {
      this.#searchPath = emptySearchPath
      // This line begins each database. A server without TimescaleDB accepts the setting too.
      return `${text}SET timescaledb.restoring = on;\n`
    }
    const copy = copyStatement.exec(text)?.groups
    this.#isInRows = copy !== undefined
    if (copy) return this.#options.skipsErrors ? ensureTable(copy) + text : text
    const { type, schema = '', owner = '' } = objectHeading.exec(text)?.groups ?? {}
    if (type === undefined) return text
    const previous = this.#searchPath
    this.#searchPath = runsFunctions.test(type) ? setSearchPath(schema, owner) : emptySearchPath
    return this.#searchPath === previous ? text : text + this.#searchPath
  }
}

/** Returns the quote that is open at the end of a line. pg_dump escapes a quote by doubling it, which reads as two strings. */
function openQuoteAfter(line: string, openBefore: string | undefined): string | undefined {
  let quote = openBefore
  let position = 0
  while (true) {
    if (quote !== undefined) {
      const end = line.indexOf(quote, position)
      if (end === -1) return quote
      position = end + quote.length
    }
    opener.lastIndex = position
    quote = opener.exec(line)?.[0]
    if (quote === undefined || quote === '--') return undefined
    position = opener.lastIndex
  }
}

/**
 * Returns a statement that searches the object's schema, then the path of its owner or database, then all other schemas.
 * A dump does not record the path with which an object was created.
 */
function setSearchPath(schema: string, owner: string): string {
  const literal = (text: string) => `E'${text.replaceAll(/['\\]/g, '$&$&')}'`
  return `${emptySearchPath}SELECT set_config('search_path', concat_ws(', ', 'pg_catalog', quote_ident(${literal(schema)}),
  (SELECT nullif(substring(setting FROM '=(.*)'), '') FROM pg_db_role_setting, unnest(setconfig) AS setting
    WHERE setting ~ '^search_path=' AND setrole IN (0, (SELECT oid FROM pg_roles WHERE rolname = ${literal(owner)}))
      AND setdatabase IN (0, (SELECT oid FROM pg_database WHERE datname = current_database()))
    ORDER BY setrole DESC, setdatabase DESC LIMIT 1),
  quote_ident(${literal(owner)}), 'public',
  (SELECT string_agg(quote_ident(nspname), ', ' ORDER BY nspname) FROM pg_namespace
    WHERE nspname !~ '^(pg_|_?timescaledb_|information_schema$)')), false);\n`
}

/**
 * Returns statements that save the rows of a table that could not be created, in columns of text. They end the load if COPY still
 * cannot begin, because psql would then run the rows as SQL.
 */
function ensureTable({ table, schema, columns = '' }: Readonly<Record<string, string>>): string {
  const definitions = columns.replaceAll(new RegExp(identifier, 'g'), '$& text')
  return `DO $windlass$ BEGIN
  CREATE SCHEMA IF NOT EXISTS ${schema};
  CREATE TABLE IF NOT EXISTS ${table} (${definitions});
  PERFORM ${columns} FROM ${table} LIMIT 0;
EXCEPTION WHEN OTHERS THEN
  RAISE WARNING '%', SQLERRM;
  PERFORM pg_catalog.pg_terminate_backend(pg_catalog.pg_backend_pid());
END $windlass$;\n`
}

/** Lists the failed statements in the error output of the load, each with its error. */
export function failedStatementsIn(output: string): string[] {
  return [...output.matchAll(/^ERROR: +(.*)(?:\nSTATEMENT: +(.*))?/gm)].map(([, error = '', statement]) =>
    statement ? `${statement.slice(0, 200).replace(/[ ;(]+$/, '')}: ${error}` : error,
  )
}
