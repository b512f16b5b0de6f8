import { readFileSync } from 'node:fs'
import { describe, expect, test } from 'vitest'
import { parse } from 'yaml'
import { applyPatch, parseSteps } from '../guides/runner/steps.ts'
import { laptopSection } from '../guides/runner/system-guide.ts'
import { merge, Place } from '../support/harness/place.ts'

const read = (path: string) => readFileSync(new URL(`../../${path}`, import.meta.url), 'utf8')

describe.each(['xai', 'anomaly', 'lucid'])('the guide of %s', (name) => {
  const page = read(`docs/systems/${name}.md`)
  const template = read(`stacks/${name}.yaml`)

  test('has a cluster part that starts from the template, and whose edits fit it', () => {
    const steps = parseSteps(page).filter(({ section }) => section !== laptopSection)
    expect(steps[0]).toMatchObject({ line: `windlass init --from ${name}` })
    const edited = steps.reduce((text, step) => (step.kind === 'patch' ? applyPatch(text, step.text) : text), template)
    expect(edited).toContain('YOUR_CONTEXT')
  })

  test('has settings that remove the need for each add-on', async () => {
    await using place = await Place.make()
    const needsWith = async (settings: string): Promise<string[]> => {
      const components = [...settings.matchAll(/`(.+?)`/g)].map(([, text = '']) => parse(text)).reduce(merge, {})
      const stack = merge(parse(template, { merge: true }), { environments: { test: { overrides: { components } } } })
      place.write('windlass.yaml', JSON.stringify(stack))
      const { clusters } = JSON.parse((await place.done(['check', '--env', 'test', '--json'])).stdout)
      return clusters[0].needs.map(({ what }: { what: string }) => what)
    }
    const [steps = ''] = page.split('## If you run the original')
    const rows = [...steps.matchAll(/^\| (.+?) \| (`.+`) \| .+ \|$/gm)]
    const before = (await needsWith('')).join()
    for (const [, addOns = '', settings = ''] of rows) {
      const after = (await needsWith(settings)).join()
      for (const addOn of addOns.split(', ')) {
        expect(before).toContain(addOn)
        expect(after).not.toContain(addOn)
      }
    }
    // The later rows only reduce what the earlier ones switch off.
    const remaining = await needsWith(
      rows
        .map((row) => row[2])
        .toReversed()
        .join(),
    )
    expect(remaining.filter((what) => !/network plugin|default storage class/.test(what))).toEqual([])
  })
})
