import { readFile } from 'node:fs/promises'
import { setTimeout as delay } from 'node:timers/promises'
import { describe, expect, it, onTestFinished, vi } from 'vitest'
import { mayFail, onIgnoredError } from './may-fail.ts'

function listen() {
  const errors: unknown[] = []
  const listening = onIgnoredError((error) => errors.push(error))
  onTestFinished(() => listening[Symbol.dispose]())
  return errors
}

const withBug = async () => JSON.parse('null').length

describe('mayFail', () => {
  it('returns the fallback, and reports the error', async () => {
    const errors = listen()
    expect(await readFile('/no/such/file').catch(mayFail({ fallback: [] }))).toEqual([])
    expect(errors).toContainEqual({ code: 'ENOENT', message: expect.stringContaining('/no/such/file') })
  })

  it('does not report a cancelled wait', async () => {
    const errors = listen()
    expect(await delay(60_000, 'late', { signal: AbortSignal.abort() }).catch(mayFail())).toBeUndefined()
    expect(errors).not.toContainEqual(expect.objectContaining({ code: 'ABORT_ERR' }))
  })

  it('throws the reason of a signal that has aborted', async () => {
    const signal = AbortSignal.abort(new Error('The lock is lost.'))
    await expect(readFile('/no/such/file').catch(mayFail({ signal }))).rejects.toThrow('The lock is lost.')
  })

  it('throws a programming error in tests, and only reports it to users', async () => {
    const errors = listen()
    await expect(withBug().catch(mayFail())).rejects.toThrow(TypeError)
    vi.stubEnv('WINDLASS_THROW_BUGS', undefined)
    onTestFinished(() => void vi.unstubAllEnvs())
    expect(await withBug().catch(mayFail())).toBeUndefined()
    expect(errors).toContainEqual({ code: 'UNEXPECTED', message: expect.stringContaining("reading 'length'") })
  })

  it('does not take a failed request for a programming error', async () => {
    expect(await fetch('no address').catch(mayFail({ fallback: 'unknown' }))).toBe('unknown')
  })

  it('does not quote a text that could not be parsed', async () => {
    const errors = listen()
    await new Response('hunter2').json().catch(mayFail())
    expect(errors).toContainEqual({ code: 'UNEXPECTED', message: 'A text could not be parsed.' })
    expect(JSON.stringify(errors)).not.toContain('hunter2')
  })
})
