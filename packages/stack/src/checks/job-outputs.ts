import type { Component } from '../component.ts'
import { outputNamesOf, usedOutputs } from '../derived/job-outputs.ts'
import { alternatives } from '../finding.ts'
import { eachComponent, type Findings } from './system.ts'

type Job = Extract<Component, { kind: 'job' }>

/** Reports outputs that a job cannot have, and references to outputs that no job writes. */
export const checkOutputs = eachComponent(({ draft, system }) => {
  const references = usedOutputs(draft).map(({ job, name, path }): Findings => {
    const writer = system.drafts.get(job)
    const names = outputNamesOf(writer)
    const isSecret = writer?.kind === 'job' && writer.secretOutputs?.includes(name)
    if (isSecret && path[0] === 'config') return { path, message: `\`${name}\` is secret`, hint: 'Pass it in `env`.' }
    if (names.includes(name)) return []
    if (!system.names.has(job)) {
      const writers = [...system.drafts].flatMap(([other, one]) => (outputNamesOf(one).includes(name) ? other : []))
      const message = `there is no job \`${job}\`, so the text would be passed on as it is`
      if (writers.length === 0) return []
      return { path, severity: 'warning', message, hint: 'Name the job that writes it.', ...alternatives(job, writers) }
    }
    // Unless the component has outputs, the text may be meant for a shell, as `$(deploy.sh)` is.
    const severity = names.length > 0 ? 'error' : 'warning'
    const hint = 'Declare it under `outputs` of a job of this environment.'
    return { path, severity, message: `\`${job}\` has no output \`${name}\``, hint, ...alternatives(name, names) }
  })
  if (draft.kind !== 'job') return references
  if (outputNamesOf(draft).length === 0) return [references, checkRerunOn(draft)]
  const inCluster = {
    path: ['secretOutputs'],
    message: 'would be readable in the status of the pod',
    hint: 'In a cluster, let the job write a Secret, and name that under `secrets` of the others.',
  }
  return [
    references,
    draft.schedule === undefined
      ? []
      : { path: ['schedule'], message: 'a job with outputs cannot have one', hint: 'Remove it.' },
    draft.secretOutputs !== undefined && system.target !== 'local' ? inCluster : [],
  ]
})

/** Reports a `rerunOn` with which a job without outputs would never get new code. */
function checkRerunOn({ rerunOn, schedule }: Pick<Job, 'rerunOn' | 'schedule'>): Findings {
  const path = ['rerunOn']
  if (rerunOn === undefined) return []
  if (schedule !== undefined)
    return { path, message: 'is not for a scheduled job', hint: 'Choose the code of the job with `files`.' }
  const hint = 'List its migrations and the lockfile.'
  return rerunOn.length === 0 ? { path, message: 'is empty, so the job would never get new code', hint } : []
}
