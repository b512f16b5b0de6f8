import { setTimeout as delay } from 'node:timers/promises'

const requestIntervalMs = 20

/** Sends POST requests, which no proxy repeats, for as long as a task runs. Returns their distinct statuses and errors. */
export async function statusesDuring(url: string, task: () => Promise<unknown>): Promise<readonly (number | string)[]> {
  const statuses = new Set<number | string>()
  let isDone = false
  const send = async () => {
    const response = await fetch(url, { method: 'POST', body: 'x', headers: { connection: 'close' } })
    await response.text()
    return response.status
  }
  const keepSending = async () => {
    for (; !isDone; await delay(requestIntervalMs)) statuses.add(await send().catch(String))
  }
  const sending = keepSending()
  try {
    await task()
  } finally {
    isDone = true
    await sending
  }
  return [...statuses]
}
