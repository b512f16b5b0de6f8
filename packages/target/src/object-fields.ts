/* A plan names each changed field by its path. This file says what the paths of Kubernetes objects mean. */

export const objectFields = {
  replicas: 'spec.replicas',
  /** Kubernetes deletes a finished Job after this time. */
  jobLifetime: 'spec.ttlSecondsAfterFinished',
  /** Network policies select the pods of a chart by this label. */
  chartLabel: 'spec.template.metadata.labels.windlass.dev/chart',
} as const

/** Whether a field is a label or an annotation that Windlass puts on an object. */
export function isWindlassMark(path: string): boolean {
  return /^metadata\.(labels|annotations)\.windlass\.dev\//.test(path)
}

/** Whether a field says how an object behaves, apart from the number of its replicas and the way they are updated. */
export function isSettingField(path: string): boolean {
  return /^spec\.(?!updateStrategy|replicas)/.test(path)
}

/** Whether a field says how the pods of a workload or a CronJob run. */
export function isPodField(path: string): boolean {
  return path.includes('template.spec')
}

/** Whether a field holds values of a ConfigMap or Secret. */
export function isValueField(path: string): boolean {
  return /^(data|stringData|binaryData)\b/.test(path)
}

/** Gives an object without labels an empty map of them. Otherwise its first labels would show as one new field. */
export function withLabelMap(body: unknown): object {
  const { metadata, ...rest } = body as { readonly metadata?: object }
  return { ...rest, metadata: { labels: {}, ...metadata } }
}

const programFields = /(^|\.)(image|imageId|program|entrypoint|command|arguments|args)($|[[:])/

/** The start script of a node may choose its program by a variable or a file. */
const nodeFields = /(^|\.)(content|environment|env|envFrom|variables)($|[.[:])/

const otherFields = /(^|\.)(probes|health|\w+Probe|lifecycle|backup)\.|WINDLASS_PEERS/

/** Whether a change of this field may make a replica run another program. This holds on both targets. */
export function choosesProgram(path: string, { countsVariables }: { readonly countsVariables: boolean }): boolean {
  return !otherFields.test(path) && (programFields.test(path) || (countsVariables && nodeFields.test(path)))
}
