import {
  type ModelsBody,
  modelSchema,
  modelsSchema,
  removedModelSchema,
  trainingSchema,
} from '@windlass/detect/model-schemas'
import { CodedError } from '@windlass/errors/coded-error'
import { systemClock } from '@windlass/facts/clock'
import { type CommandContext, type CommandResult, done, type Execute } from '../../command.ts'
import { type AskDetector, type DetectorFlags, withDetector } from '../../operate/call-detector.ts'
import { tableLines } from '../../reporters/text-layout.ts'

const path = '/api/v1/models'
const modelPath = (id: string) => `${path}/${encodeURIComponent(id)}`
const lookEveryMs = 1_000

type ModelKind = 'isolation-forest' | 'boosted-trees'

interface ModelFlags extends DetectorFlags {
  /** The ID of the model. */
  readonly model: string
}

interface TrainFlags extends DetectorFlags {
  readonly kind: ModelKind
  /** The time limit in seconds. */
  readonly timeout: number
}

/** A command that asks the running detector. */
function asking<Flags extends DetectorFlags>(
  task: (ask: AskDetector, flags: Flags, context: CommandContext) => Promise<CommandResult>,
): Execute<Flags> {
  return (flags, context) => withDetector(flags, context, (ask) => task(ask, flags, context))
}

/** Lists the models of the running detector. */
export const listModels = asking(async (ask) => {
  const listed = await readModels(ask)
  return done(listed, modelLines(listed))
})

/** Asks for a new model and waits until it is trained. */
export const trainModel = asking<TrainFlags>(async (ask, { kind, timeout }, context) => {
  const { requestedAtMs } = await ask({ method: 'POST', path, body: { kind }, answer: trainingSchema })
  const deadline = performance.now() + timeout * 1_000
  let missing = ''
  while (performance.now() < deadline) {
    const { models, training } = await readModels(ask)
    if (training?.problem !== undefined)
      throw new CodedError('WINDLASS_NOT_TRAINED', training.problem, {
        hint: 'Try again once the detector has seen more transactions or labels.',
      })
    const trained = models.find((model) => 'trainedAtMs' in model && model.trainedAtMs >= requestedAtMs)
    if (trained !== undefined && training === undefined) return done(trained, [trainedLine(trained)])
    missing = training?.waitsFor === undefined ? '' : `. The detector waits for ${training.waitsFor}`
    await systemClock.sleep({ ms: lookEveryMs, signal: context.interruption.drain })
  }
  throw new CodedError('WINDLASS_NOT_TRAINED', `No model was trained within ${timeout} s${missing}.`, {
    hint: 'The detector trains it as soon as it reads transactions; `windlass models list` shows it then.',
  })
})

/** Lets a model score from now on. */
export const activateModel = asking<ModelFlags>((ask, { model }) => switchModel(ask, `${modelPath(model)}/activate`))

/** Lets the model before the present one score again. */
export const rollBackModel = asking<DetectorFlags & { readonly kind: ModelKind }>((ask, { kind }) =>
  switchModel(ask, `${path}/rollback?kind=${kind}`),
)

export const deleteModel = asking<ModelFlags>(async (ask, { model }) => {
  const removed = await ask({ method: 'DELETE', path: modelPath(model), answer: removedModelSchema })
  return done(removed, [`${model} is deleted`])
})

function readModels(ask: AskDetector): Promise<ModelsBody> {
  return ask({ method: 'GET', path, answer: modelsSchema })
}

async function switchModel(ask: AskDetector, route: string): Promise<CommandResult> {
  const model = await ask({ method: 'POST', path: route, answer: modelSchema })
  return done(model, [`${model.id} scores from now on`])
}

function trainedLine(model: ModelsBody['models'][number]): string {
  if ('unreadable' in model) return `${model.id} cannot be read: ${model.unreadable}`
  const { id, active, comparison } = model
  if (active) return `${id} was trained and scores from now on`
  if (comparison === undefined)
    return `${id} was trained; it is compared with the active model after 1,000 more transactions`
  return `${id} was trained and stays inactive: ${comparisonText(comparison)}`
}

function modelLines({ models, training }: ModelsBody): readonly string[] {
  const rows = models.map((model) => {
    if ('unreadable' in model) return [model.id, 'unreadable', '-', '-', model.unreadable]
    const { id, active, kind, trainedAtMs, transactions, comparison } = model
    const state = active ? `${kind}, active` : kind
    const compared = comparison === undefined ? 'not compared' : comparisonText(comparison)
    return [id, state, new Date(trainedAtMs).toISOString(), `${transactions}`, compared]
  })
  const waiting = training && `a new model was asked for at ${new Date(training.requestedAtMs).toISOString()}`
  const reason = training?.problem ?? (training?.waitsFor && `it waits for ${training.waitsFor}`)
  return [
    ...tableLines([['MODEL', 'KIND', 'TRAINED', 'TRANSACTIONS', 'ON LATER DATA'], ...rows]),
    ...(waiting === undefined ? [] : ['', reason === undefined ? waiting : `${waiting}: ${reason}`]),
  ]
}

type Comparison = NonNullable<Extract<ModelsBody['models'][number], { active: boolean }>['comparison']>

function comparisonText({ rocAuc, active, against, heldBack }: Comparison): string {
  const measure = against === 'labelled attacks' ? against : 'shuffled columns, not frauds'
  const figures = `ROC-AUC ${rocAuc.toFixed(3)}, ${active.id} ${active.rocAuc.toFixed(3)}, on ${measure}`
  return heldBack === undefined ? figures : `${figures}; ${heldBack}`
}
