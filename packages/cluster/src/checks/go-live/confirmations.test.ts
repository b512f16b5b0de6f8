import { beforeEach, describe, expect, it } from 'vitest'
import type { CheckResult } from '../check-result.ts'
import { readConfirmations, recordConfirmations, withConfirmation } from './confirmations.ts'

const dayMs = 86_400_000
const drill: CheckResult = {
  id: 'restore-drilled/store/60',
  title: 'restored',
  state: 'confirm',
  detail: '',
  remedy: 'do',
}
const alert: CheckResult = { ...drill, id: 'alert-delivered/watch/slack' }

describe('a confirmation before going live', () => {
  const given = { by: 'sam on build-3', atMs: 0, days: 90, note: 'in 12 minutes', release: 7 }
  const records = new Map<string, unknown>()
  const stored = {
    records: {
      read: async ({ name }: { readonly name: string }) => records.get(name),
      write: async ({ name, value }: { readonly name: string; readonly value: unknown }) =>
        void records.set(name, value),
    } as never,
    signal: new AbortController().signal,
  }

  beforeEach(() => records.clear())

  it('is remembered with who gave it, when, and why, until it expires', async () => {
    await recordConfirmations(stored, [alert.id], given)
    await recordConfirmations(stored, [drill.id], given)
    const all = await readConfirmations(stored)
    const at = (day: number) => withConfirmation(alert, all.get(alert.id), { atMs: day * dayMs, release: 9 })
    expect(at(89)).toMatchObject({
      state: 'confirmed',
      detail: 'confirmed by sam on build-3 on 1970-01-01: in 12 minutes (until 1970-04-01)',
    })
    expect(at(90)).toMatchObject({ state: 'confirm', detail: expect.stringContaining('expired on 1970-04-01') })
  })

  it('replaces a failed attempt, and is replaced by one', async () => {
    const load = { ...drill, id: 'load-tested/entry/example.test/100' }
    const state = async () => withConfirmation(load, (await readConfirmations(stored)).get(load.id), given).state
    const stateAfter = async (hasFailed: boolean) => {
      await recordConfirmations(stored, [load.id], { ...given, hasFailed })
      return state()
    }
    // As 0.7.0 has stored a failure.
    records.set('go-live', [{ ...given, check: `failed/${load.id}`, expiresAtMs: dayMs }])
    expect(await state()).toBe('fail')
    expect(await stateAfter(false)).toBe('confirmed')
    expect(await stateAfter(true)).toBe('fail')
    expect(await stateAfter(false)).toBe('confirmed')
  })

  it('of a restore drill counts until another release runs', async () => {
    await recordConfirmations(stored, [drill.id], given)
    const all = await readConfirmations(stored)
    const during = (release: number) => withConfirmation(drill, all.get(drill.id), { atMs: dayMs, release })
    expect(during(7).state).toBe('confirmed')
    expect(during(8)).toMatchObject({ state: 'confirm', detail: expect.stringContaining('now release 8 runs') })
  })

  it('never overrides a failure', async () => {
    const failed: CheckResult = { ...drill, state: 'fail' }
    await recordConfirmations(stored, [drill.id], given)
    const confirmation = (await readConfirmations(stored)).get(drill.id)
    expect(withConfirmation(drill, confirmation, given).state).toBe('confirmed')
    expect(withConfirmation(failed, confirmation, given)).toBe(failed)
  })
})
