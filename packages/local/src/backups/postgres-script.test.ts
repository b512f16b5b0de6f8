import { Readable } from 'node:stream'
import { expect, test } from 'vitest'
import { loadableScript } from './postgres-script.ts'

const heading = '-- Name: t; Type: TABLE; Schema: app; Owner: shop\n'

async function adapt(dump: string, chunkBytes: number): Promise<string> {
  const bytes = Buffer.from(dump)
  const chunks = Array.from(bytes, (_, index) => bytes.subarray(index * chunkBytes, (index + 1) * chunkBytes))
  return Buffer.concat(await Array.fromAsync(loadableScript(Readable.from(chunks), { skipsErrors: false }))).toString()
}

test.each([
  ['rows', `COPY app."it's" (a) FROM stdin;\nit's größer\n${heading}ab\\\\.\n${heading}\\.\n`],
  ['the body of a function', `CREATE FUNCTION f() AS $_$ it's $$\n${heading}COPY a.b (c) FROM stdin;\n$_$;\n`],
  ['a comment', `-- it's\nCOMMENT ON TABLE t IS 'it''s\n${heading}';\n`],
])('a search_path is set for a table, but never inside %s', async (_, text) => {
  const ofTable = await adapt(heading, 1_000)
  expect(ofTable).toContain("quote_ident(E'app')")
  for (const chunkBytes of [1, 2, 3, 7, 1_000]) expect(await adapt(text + heading, chunkBytes)).toBe(text + ofTable)
})
