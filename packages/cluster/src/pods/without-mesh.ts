/** The metadata of a temporary pod that must get no proxy of a service mesh: a proxy accepts every connection, and never ends. */
export function withoutMesh(labels: Readonly<Record<string, string>>) {
  return {
    labels: { ...labels, 'sidecar.istio.io/inject': 'false' },
    annotations: { 'linkerd.io/inject': 'disabled' },
  }
}
