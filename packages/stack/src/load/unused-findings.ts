import { firstListed } from '@windlass/interfaces/wording'
import type { StackTarget } from '../environment.ts'
import type { StackFinding } from '../finding.ts'
import { formatPath, type Path, valueAt } from '../path.ts'
import type { Stack } from '../stack.ts'
import { environmentComponents } from './environment-components.ts'
import { parsePlace, placeOf } from './place.ts'
import { unusedEnvironmentSettings, unusedSettings } from './unused-settings.ts'

/** The settings of a description that have no effect in one of its environments. */
export interface UnusedFindings {
  /** The warnings about settings that no environment of the file uses. */
  readonly warnings: readonly StackFinding[]
  /** One sentence about the others, if there are any. */
  readonly notes: readonly string[]
}

const shownSettings = 4

/** Finds the settings without effect in the place `placeName` of a raw description, which has the places `placeNames`. */
export function unusedFindings(options: {
  readonly description: unknown
  readonly stack: Stack
  readonly placeName: string
  readonly placeNames: readonly string[]
}): UnusedFindings {
  const { description, stack, placeName, placeNames } = options
  const { target, environment } = stack
  const here = environmentComponents(description, placeOf(placeName))
  const isWatched = Object.values(stack.components).some(({ kind }) => kind === 'watcher')
  const unused = Object.entries(stack.components).flatMap(([name, component]) =>
    unusedSettings(component, here.components[name], target, isWatched).map((path) => ({ name, component, path })),
  )
  const others = (unused.length === 0 ? [] : placeNames).flatMap((name) => {
    const place = placeOf(name)
    const other = parsePlace(valueAt(description, ['environments', place.environment]), place).target
    return other === undefined || name === placeName
      ? []
      : [{ target: other, ...environmentComponents(description, place) }]
  })
  const isUsedElsewhere = ({ name, component, path }: (typeof unused)[number]) =>
    others.some((other) => {
      const written = other.components[name]
      if (valueAt(written, ['enabled']) === false || valueAt(written, path) === undefined) return false
      // What it runs there decides which settings it has.
      const form = { run: valueAt(written, ['run']), build: valueAt(written, ['build']) }
      const ofBroker = component.kind === 'broker' ? { form: valueAt(written, ['form']) } : {}
      const there = Object.assign({}, component, other.target === target ? {} : form, ofBroker)
      return !unusedSettings(there, written, other.target).some((one) => formatPath(one) === formatPath(path))
    })
  const noted = unused.filter(isUsedElsewhere)
  const ofEnvironment = ['environments', environment]
  return {
    warnings: [
      ...unused
        .filter((one) => !noted.includes(one))
        .map((one) => warningAt(here.placeOf(['components', one.name, ...one.path]), target)),
      ...unusedEnvironmentSettings(valueAt(description, ofEnvironment), target).map((path) =>
        warningAt([...ofEnvironment, ...path], target),
      ),
    ],
    notes:
      noted.length === 0
        ? []
        : [
            noteOn(
              noted.map(({ path }) => formatPath(path)),
              placeName,
            ),
          ],
  }
}

function warningAt(path: Path, target: StackTarget): StackFinding {
  const message = `has no effect on ${target === 'local' ? 'this component on one machine' : 'Kubernetes'}`
  const hints: Readonly<Record<string, string>> = {
    rerunOn:
      'Every change to the job or its image runs it again. A deploy with --keep-outputs spares a job with outputs.',
    schedule: 'The job runs once for each change. Add a component of kind watcher, and it follows its schedule.',
  }
  return { path, at: 'key', severity: 'warning', message, hint: hints[String(path.at(-1))] ?? 'Remove it.' }
}

function noteOn(settings: readonly string[], placeName: string): string {
  const names = [...new Set(settings)]
  // What protects data comes first.
  const rank = (name: string) => Number(name === 'rerunOn')
  const ranked = names.toSorted((a, b) => rank(b) - rank(a))
  return `No effect in ${placeName}, only in other environments: ${firstListed(ranked, shownSettings)}.`
}
