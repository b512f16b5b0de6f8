import { mkdirSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { onTestFinished } from 'vitest'
import { CommandPlace } from '../command-place.ts'

const defaults = { version: 'v1', replicas: 1, env: {}, settings: {}, notes: {}, secrets: {} }

/** Every optional field of these objects follows from one value. */
const template = `apiVersion: apps/v1
kind: {{ .Values.kind | default "Deployment" }}
metadata: { name: api }
spec:
  replicas: {{ .Values.replicas }}
  {{- with .Values.policy }}
  podManagementPolicy: {{ . }}
  {{- end }}
  selector: { matchLabels: { app: api } }
  template:
    metadata: { labels: { app: api } }
    spec:
      terminationGracePeriodSeconds: 1
      containers:
        - name: api
          image: debian:bookworm-slim
          command: {{ if .Values.crashes }}["false"]{{ else }}[sleep, infinity]{{ end }}
          {{- if .Values.crashes }}
          readinessProbe: { tcpSocket: { port: 80 } }
          {{- end }}
          env:
            - { name: VERSION, value: {{ quote .Values.version }} }
            {{- range $name, $value := .Values.env }}
            - { name: {{ $name }}, {{ if kindIs "map" $value }}valueFrom: {{ toJson $value }}{{ else }}value: {{ quote $value }}{{ end }} }
            {{- end }}
          {{- with .Values.memory }}
          resources: { limits: { memory: {{ . }}Mi } }
          {{- end }}
          {{- with .Values.probeSeconds }}
          livenessProbe: { exec: { command: ["true"] }, initialDelaySeconds: {{ . }} }
          {{- end }}
---
apiVersion: v1
kind: ConfigMap
metadata: { name: api }
data: {{ merge (dict "network" "mainnet") .Values.settings | toJson }}
---
apiVersion: v1
kind: Service
metadata: { name: api, annotations: {{ merge (dict "team" "shop") .Values.notes | toJson }} }
spec: { clusterIP: None, selector: { app: other } }
---
apiVersion: v1
kind: Secret
metadata: { name: api }
data:
  user: {{ b64enc "shop" }}
  {{- range $key, $value := .Values.secrets }}
  {{ $key }}: {{ b64enc $value }}
  {{- end }}
{{- with .Values.autoscaled }}
---
apiVersion: autoscaling/v2
kind: HorizontalPodAutoscaler
metadata: { name: api }
spec:
  scaleTargetRef: { apiVersion: apps/v1, kind: {{ $.Values.kind | default "Deployment" }}, name: api }
  minReplicas: {{ . }}
  maxReplicas: {{ . }}
{{- end }}
{{- with .Values.migrationSeconds }}
---
apiVersion: batch/v1
kind: Job
metadata: { name: migrate, annotations: { helm.sh/hook: pre-upgrade } }
spec:
  template:
    spec:
      restartPolicy: Never
      containers:
        - { name: migrate, image: "debian:bookworm-slim", command: [sleep, "{{ . }}"], env: [{ name: VERSION, value: {{ quote $.Values.version }} }] }
{{- end }}
`

/** Returns a place with the chart in `chart`, and its values file `values.json`. It ends with the test. */
export async function valuesChartPlace() {
  const shop = { kind: 'chart', chart: './chart', releaseName: 'shop', valuesFiles: ['values.json'] }
  const rules = { podSecurity: 'unchanged', defaultDeny: false, quota: false, limits: false }
  const settings = { rules, timeouts: { observeSeconds: 1 } }
  const place = await CommandPlace.make({ stack: { components: { shop } }, settings })
  onTestFinished(() => place[Symbol.asyncDispose]())
  const write = (path: string, text: string) => writeFileSync(join(place.directory, path), text)
  const writeValues = (values: object) => write('values.json', JSON.stringify(values))
  mkdirSync(join(place.directory, 'chart/templates'), { recursive: true })
  write('chart/Chart.yaml', 'apiVersion: v2\nname: shop\nversion: 1.0.0\n')
  write('chart/values.yaml', JSON.stringify(defaults))
  write('chart/templates/all.yaml', template)
  writeValues({})
  return { place, writeValues }
}
