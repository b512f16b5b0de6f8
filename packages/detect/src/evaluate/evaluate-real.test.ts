import { expect, test } from 'vitest'
import { trainedModel } from '../../testing/trained-model.ts'
import { subjectsOf } from '../read/features/feature-subject.ts'
import { BlockFiles } from '../read/sources/block-files.ts'
import { mainnetBlocks } from './evaluate.ts'
import { evaluateReal } from './evaluate-real.ts'

test('real blocks raise hardly any thefts, and hide no exploit that logs show', async () => {
  const { signal } = new AbortController()
  const blocks = await Array.fromAsync(new BlockFiles({ path: mainnetBlocks, name: 'real' }).blocks({ signal }))
  const subjects = blocks.flatMap(({ block }) => subjectsOf(block))
  const model = { id: 'model-000001', ...trainedModel(1) }
  const report = await evaluateReal({ data: 'real', subjects, model, alertsPerDay: 50, seeds: [1, 2, 3], signal })
  expect(report.falseAlerts.map(({ transactions }) => transactions)).toEqual([4_285, 4_285, 4_285])
  expect(report.falseAlerts.filter(({ alerts }) => alerts.high + alerts.critical > 2)).toEqual([])
  expect(report.exploits.filter(({ withBalance }) => withBalance < 3).map(({ exploit }) => exploit)).toEqual([
    'coins taken without a loan (The DAO 2016)',
    'tokens bought earlier, sold at a false price',
  ])
}, 120_000)
