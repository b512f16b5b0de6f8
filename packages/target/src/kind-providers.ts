const providers: Readonly<Record<string, string>> = {
  'cert-manager.io': 'cert-manager',
  'external-secrets.io': 'the External Secrets Operator',
  'gateway.networking.k8s.io': 'the Gateway API',
  'kafka.strimzi.io': 'Strimzi',
  'monitoring.coreos.com': 'the Prometheus operator',
  'networking.istio.io': 'Istio',
  'policy.linkerd.io': 'Linkerd',
  'security.istio.io': 'Istio',
  'snapshot.storage.k8s.io': 'the CSI snapshot controller',
  'traefik.io': 'Traefik',
}

/** The software that defines the kinds of an API group, given by its name or by an `apiVersion`; undefined if unknown. */
export function providerOf(apiVersion: string): string | undefined {
  return providers[apiVersion.split('/', 1)[0] ?? '']
}
