import type { Target } from '@windlass/target/target'
import { expect, test } from 'vitest'
import { z } from 'zod'
import { type AskDetector, callDetector } from '../../operate/call-detector.ts'
import { changingLabels } from './change-labels.ts'

function addLabel(call: Target['call']) {
  const place = { target: { call } as Target, component: 'detector', signal: new AbortController().signal }
  const ask: AskDetector = async ({ method, path, answer, callMs }) =>
    answer.parse(await callDetector({ ...place, request: { method, path }, callMs }))
  return changingLabels(ask)({ method: 'POST', path: '/api/v1/labels', answer: z.object({}) })
}

test('a change of labels without a reply has an unknown outcome, and may be repeated', async () => {
  await expect(addLabel(() => Promise.reject(new Error('socket hang up')))).rejects.toMatchObject({
    message: 'detector does not answer: socket hang up. It is unknown whether the labels were changed.',
    hint: expect.stringContaining('Repeating the command is safe'),
  })
})

test('a change of labels that the detector refuses is not in doubt', async () => {
  const refuse = async () => ({ status: 502, headers: {}, body: '' })
  await expect(addLabel(refuse)).rejects.toThrow(/^detector answered with status 502$/)
})
