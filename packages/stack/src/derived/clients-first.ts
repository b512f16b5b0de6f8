import type { Stack } from '../stack.ts'

/** Orders components so that each comes before those that it calls. Of two that call each other, `needs` decides. */
export function clientsFirst<C extends { readonly component: string }>(stack: Stack, all: readonly C[]): readonly C[] {
  const calls = ({ component }: C, withTalks: boolean) => {
    const caller = stack.components[component]
    return [...(caller?.needs ?? []), ...(withTalks && caller && 'talksTo' in caller ? caller.talksTo : [])]
  }
  const uncalled = (withTalks: boolean) =>
    all.find(({ component }) => all.every((other) => !calls(other, withTalks).includes(component)))
  const first = uncalled(true) ?? uncalled(false)
  return first ? [first, ...clientsFirst(stack, all.toSpliced(all.indexOf(first), 1))] : all
}
