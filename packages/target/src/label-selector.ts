/** A condition on one value, as in label selectors and quota scopes. */
interface Requirement {
  readonly operator: string
  readonly values?: readonly string[]
}

export interface LabelSelector {
  readonly matchLabels?: Readonly<Record<string, string>>
  readonly matchExpressions?: readonly (Requirement & { readonly key: string })[]
}

/** Whether a selector matches these labels; an empty selector matches everything. */
export function selects(
  { matchLabels = {}, matchExpressions = [] }: LabelSelector,
  labels: Readonly<Record<string, string>>,
): boolean {
  return (
    Object.entries(matchLabels).every(([key, value]) => labels[key] === value) &&
    matchExpressions.every(({ key, ...requirement }) => meets(labels[key], requirement))
  )
}

export function meets(value: string | undefined, { operator, values = [] }: Requirement): boolean {
  switch (operator) {
    case 'In':
      return value !== undefined && values.includes(value)
    case 'NotIn':
      return value === undefined || !values.includes(value)
    case 'DoesNotExist':
      return value === undefined
    default:
      return value !== undefined
  }
}

/** `name=node,instance=xai` */
export function selectorText(labels: Readonly<Record<string, string>> = {}): string {
  return Object.entries(labels)
    .map((pair) => pair.join('='))
    .join()
}
