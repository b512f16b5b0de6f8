import { expect } from 'vitest'

/** A shell script that appends heights to the table `blocks`. Like most indexers, it reads its cursor once and keeps it in memory. */
export const indexerScript = `trap exit TERM
until psql -qAt -c 'create table if not exists blocks (height int)' -c 'select coalesce(max(height), 0) from blocks' >/tmp/height; do sleep 1; done
read height </tmp/height
while sleep 1; do psql -qc "insert into blocks values ($height + 1)" && height=$((height + 1)); done`

/** Waits for the next block, in which a stale cursor shows, and expects neither a gap nor a duplicate. */
export async function expectWholeIndex(query: (sql: string) => Promise<number>): Promise<void> {
  const count = () => query('select count(*) from blocks')
  await expect.poll(count).toBeGreaterThan(0)
  const before = await count()
  await expect.poll(count).toBeGreaterThan(before)
  expect(await query('select max(height) - count(distinct height) from blocks'), 'gaps').toBe(0)
  expect(await query('select count(*) - count(distinct height) from blocks'), 'duplicates').toBe(0)
}
