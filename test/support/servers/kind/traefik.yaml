# The tests find Traefik by this label, and create their own Gateways.
deployment: { replicas: 2, podLabels: { app: traefik } }
providers: { kubernetesGateway: { enabled: true } }
gateway: { enabled: false }
metrics: { prometheus: { addRoutersLabels: true } }
global: { checkNewVersion: false }
