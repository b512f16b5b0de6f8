import type { ComponentOf } from '../component.ts'

/** Labels that the Helm chart of a controller sets on its pods. */
const chartLabels = {
  nginx: { 'app.kubernetes.io/name': 'ingress-nginx' },
  traefik: { 'app.kubernetes.io/name': 'traefik' },
}

/** Returns the namespace and the labels that select the pods of an ingress's controller. */
export function controllerPodsOf({ controller: { kind, namespace, labels } }: ComponentOf<'ingress'>): {
  readonly namespace: string
  readonly labels: Readonly<Record<string, string>>
} {
  return { namespace, labels: labels ?? chartLabels[kind] }
}
