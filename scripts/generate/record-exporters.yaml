# What scripts/generate/record-exporters.ts records: one workload of each form, whose metrics the catalogues name.
apiVersion: v1
kind: Namespace
metadata: { name: recorded }
---
apiVersion: apps/v1
kind: StatefulSet
metadata: { name: chain, namespace: recorded }
spec:
  serviceName: chain
  replicas: 1
  selector: { matchLabels: { app: chain } }
  template:
    metadata: { labels: { app: chain } }
    spec:
      terminationGracePeriodSeconds: 0
      containers:
        - name: node
          image: debian:bookworm-slim
          command: [sleep, infinity]
          resources:
            requests: { cpu: 10m, memory: 16Mi }
            limits: { cpu: 100m, memory: 32Mi }
          volumeMounts: [{ name: data, mountPath: /data }]
  volumeClaimTemplates:
    - metadata: { name: data }
      spec: { accessModes: [ReadWriteOnce], resources: { requests: { storage: 16Mi } } }
  persistentVolumeClaimRetentionPolicy: { whenDeleted: Delete }
---
apiVersion: apps/v1
kind: Deployment
metadata: { name: api, namespace: recorded }
spec:
  selector: { matchLabels: { app: api } }
  template:
    metadata: { labels: { app: api } }
    spec:
      terminationGracePeriodSeconds: 0
      containers:
        - name: api
          image: debian:bookworm-slim
          command: [sleep, infinity]
          resources: { requests: { cpu: 10m, memory: 16Mi } }
---
apiVersion: autoscaling/v2
kind: HorizontalPodAutoscaler
metadata: { name: api, namespace: recorded }
spec:
  scaleTargetRef: { apiVersion: apps/v1, kind: Deployment, name: api }
  minReplicas: 1
  maxReplicas: 2
  metrics:
    - { type: Resource, resource: { name: cpu, target: { type: Utilization, averageUtilization: 90 } } }
    - { type: Resource, resource: { name: memory, target: { type: AverageValue, averageValue: 64Mi } } }
    - { type: Pods, pods: { metric: { name: lag }, target: { type: AverageValue, averageValue: "10" } } }
---
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata: { name: api, namespace: recorded }
spec: { maxUnavailable: 1, selector: { matchLabels: { app: api } } }
---
apiVersion: v1
kind: ResourceQuota
metadata: { name: all, namespace: recorded }
spec: { hard: { pods: "10" } }
---
apiVersion: batch/v1
kind: CronJob
metadata: { name: backup, namespace: recorded }
spec:
  schedule: 0 0 1 1 *
  jobTemplate:
    spec:
      template:
        spec:
          restartPolicy: Never
          containers: [{ name: backup, image: "debian:bookworm-slim", command: ["true"] }]
---
apiVersion: v1
kind: Pod
metadata: { name: broken, namespace: recorded }
spec:
  containers: [{ name: broken, image: "debian:bookworm-slim", command: ["false"] }]
---
apiVersion: coordination.k8s.io/v1
kind: Lease
metadata: { name: drill, namespace: recorded }
spec: { renewTime: "2026-01-01T00:00:00.000000Z" }
