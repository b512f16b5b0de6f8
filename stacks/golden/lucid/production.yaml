apiVersion: v1
kind: Namespace
metadata:
  name: lucid
  labels:
    app.kubernetes.io/name: namespace
    app.kubernetes.io/instance: lucid
    app.kubernetes.io/component: namespace
    app.kubernetes.io/part-of: lucid
    app.kubernetes.io/managed-by: windlass
    pod-security.kubernetes.io/enforce: restricted
    pod-security.kubernetes.io/audit: restricted
    pod-security.kubernetes.io/warn: restricted
---
apiVersion: v1
kind: ResourceQuota
metadata:
  name: lucid
  namespace: lucid
  labels:
    app.kubernetes.io/name: namespace
    app.kubernetes.io/instance: lucid
    app.kubernetes.io/component: namespace
    app.kubernetes.io/part-of: lucid
    app.kubernetes.io/managed-by: windlass
spec:
  hard:
    requests.cpu: 16450m
    requests.memory: 28000Mi
    limits.cpu: 91625m
    limits.memory: 96000Mi
    pods: "134"
---
apiVersion: v1
kind: LimitRange
metadata:
  name: lucid
  namespace: lucid
  labels:
    app.kubernetes.io/name: namespace
    app.kubernetes.io/instance: lucid
    app.kubernetes.io/component: namespace
    app.kubernetes.io/part-of: lucid
    app.kubernetes.io/managed-by: windlass
spec:
  limits:
  - type: Container
    defaultRequest:
      cpu: 50m
      memory: 64Mi
    default:
      cpu: 500m
      memory: 256Mi
    max:
      cpu: "2"
      memory: 4Gi
---
apiVersion: scheduling.k8s.io/v1
kind: PriorityClass
metadata:
  name: lucid-critical
  labels:
    app.kubernetes.io/name: namespace
    app.kubernetes.io/instance: lucid
    app.kubernetes.io/component: namespace
    app.kubernetes.io/part-of: lucid
    app.kubernetes.io/managed-by: windlass
value: 100000
description: Nodes and data that a stack depends on
---
apiVersion: scheduling.k8s.io/v1
kind: PriorityClass
metadata:
  name: lucid-high
  labels:
    app.kubernetes.io/name: namespace
    app.kubernetes.io/instance: lucid
    app.kubernetes.io/component: namespace
    app.kubernetes.io/part-of: lucid
    app.kubernetes.io/managed-by: windlass
value: 10000
description: Services that users wait for
---
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata:
  name: lucid-default-deny
  namespace: lucid
  labels:
    app.kubernetes.io/name: namespace
    app.kubernetes.io/instance: lucid
    app.kubernetes.io/component: namespace
    app.kubernetes.io/part-of: lucid
    app.kubernetes.io/managed-by: windlass
spec:
  podSelector: {}
  policyTypes:
  - Ingress
  - Egress
---
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata:
  name: lucid-allow-dns
  namespace: lucid
  labels:
    app.kubernetes.io/name: namespace
    app.kubernetes.io/instance: lucid
    app.kubernetes.io/component: namespace
    app.kubernetes.io/part-of: lucid
    app.kubernetes.io/managed-by: windlass
  annotations:
    windlass.dev/addresses: "169.254.20.10/32, 10.0.0.0/8, 100.64.0.0/10, 172.16.0.0/12, 192.168.0.0/16, 34.118.224.0/20 port 53: DNS lookups"
spec:
  podSelector: {}
  policyTypes:
  - Ingress
  - Egress
  egress:
  - to:
    - ipBlock:
        cidr: 10.0.0.0/8
    - ipBlock:
        cidr: 100.64.0.0/10
    - ipBlock:
        cidr: 169.254.20.10/32
    - ipBlock:
        cidr: 172.16.0.0/12
    - ipBlock:
        cidr: 192.168.0.0/16
    - ipBlock:
        cidr: 34.118.224.0/20
    - namespaceSelector:
        matchLabels:
          kubernetes.io/metadata.name: kube-system
    ports:
    - port: 53
      protocol: TCP
    - port: 53
      protocol: UDP
---
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata:
  name: lucid-mongodb
  namespace: lucid
  labels:
    app.kubernetes.io/name: mongodb
    app.kubernetes.io/instance: lucid
    app.kubernetes.io/component: database
    app.kubernetes.io/part-of: lucid
    app.kubernetes.io/managed-by: windlass
spec:
  podSelector:
    matchLabels:
      app.kubernetes.io/name: mongodb
      app.kubernetes.io/instance: lucid
  policyTypes:
  - Ingress
  - Egress
  ingress:
  - from:
    - podSelector:
        matchLabels:
          app.kubernetes.io/name: auth
          app.kubernetes.io/instance: lucid
    - podSelector:
        matchLabels:
          app.kubernetes.io/name: block-manager
          app.kubernetes.io/instance: lucid
    - podSelector:
        matchLabels:
          app.kubernetes.io/name: blockchain-engine
          app.kubernetes.io/instance: lucid
    - podSelector:
        matchLabels:
          app.kubernetes.io/name: data-chain
          app.kubernetes.io/instance: lucid
    - podSelector:
        matchLabels:
          app.kubernetes.io/name: node-management
          app.kubernetes.io/instance: lucid
    - podSelector:
        matchLabels:
          app.kubernetes.io/name: rdp-server-manager
          app.kubernetes.io/instance: lucid
    - podSelector:
        matchLabels:
          app.kubernetes.io/name: session-anchoring
          app.kubernetes.io/instance: lucid
    - podSelector:
        matchLabels:
          app.kubernetes.io/name: session-api
          app.kubernetes.io/instance: lucid
    - podSelector:
        matchLabels:
          app.kubernetes.io/name: session-storage
          app.kubernetes.io/instance: lucid
    - podSelector:
        matchLabels:
          app.kubernetes.io/name: tron-monitor
          app.kubernetes.io/instance: lucid
    - podSelector:
        matchLabels:
          app.kubernetes.io/name: tron-payout-router
          app.kubernetes.io/instance: lucid
    - podSelector:
        matchLabels:
          app.kubernetes.io/name: tron-wallet-manager
          app.kubernetes.io/instance: lucid
    ports:
    - port: 27017
      protocol: TCP
---
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata:
  name: lucid-mongodb-backup
  namespace: lucid
  labels:
    app.kubernetes.io/name: mongodb
    app.kubernetes.io/instance: lucid
    app.kubernetes.io/component: database
    app.kubernetes.io/part-of: lucid
    app.kubernetes.io/managed-by: windlass
  annotations:
    windlass.dev/addresses: "0.0.0.0/0 port 443, 6443: the Kubernetes API"
spec:
  podSelector:
    matchLabels:
      app.kubernetes.io/name: mongodb-backup
      app.kubernetes.io/instance: lucid
  policyTypes:
  - Ingress
  - Egress
  egress:
  - to:
    - ipBlock:
        cidr: 0.0.0.0/0
        except:
        - 169.254.0.0/16
    ports:
    - port: 443
      protocol: TCP
    - port: 6443
      protocol: TCP
---
apiVersion: v1
kind: ServiceAccount
metadata:
  name: lucid-mongodb
  namespace: lucid
  labels:
    app.kubernetes.io/name: mongodb
    app.kubernetes.io/instance: lucid
    app.kubernetes.io/component: database
    app.kubernetes.io/part-of: lucid
    app.kubernetes.io/managed-by: windlass
automountServiceAccountToken: false
---
apiVersion: external-secrets.io/v1
kind: ExternalSecret
metadata:
  name: lucid-mongodb-external-secrets
  namespace: lucid
  labels:
    app.kubernetes.io/name: mongodb
    app.kubernetes.io/instance: lucid
    app.kubernetes.io/component: database
    app.kubernetes.io/part-of: lucid
    app.kubernetes.io/managed-by: windlass
spec:
  refreshInterval: 1h
  target:
    name: lucid-mongodb-external-secrets
    creationPolicy: Owner
  data:
  - secretKey: database-password
    remoteRef:
      key: lucid/mongodb
      property: password
    sourceRef:
      storeRef:
        name: vault
        kind: ClusterSecretStore
---
apiVersion: v1
kind: Service
metadata:
  name: lucid-mongodb-headless
  namespace: lucid
  labels:
    app.kubernetes.io/name: mongodb
    app.kubernetes.io/instance: lucid
    app.kubernetes.io/component: database
    app.kubernetes.io/part-of: lucid
    app.kubernetes.io/managed-by: windlass
    windlass.dev/component: mongodb
spec:
  type: ClusterIP
  clusterIP: None
  publishNotReadyAddresses: true
  selector:
    app.kubernetes.io/name: mongodb
    app.kubernetes.io/instance: lucid
  ports:
  - name: mongodb
    port: 27017
    targetPort: mongodb
    protocol: TCP
    appProtocol: tcp
---
apiVersion: v1
kind: Service
metadata:
  name: lucid-mongodb
  namespace: lucid
  labels:
    app.kubernetes.io/name: mongodb
    app.kubernetes.io/instance: lucid
    app.kubernetes.io/component: database
    app.kubernetes.io/part-of: lucid
    app.kubernetes.io/managed-by: windlass
    windlass.dev/component: mongodb
spec:
  type: ClusterIP
  selector:
    app.kubernetes.io/name: mongodb
    app.kubernetes.io/instance: lucid
  ports:
  - name: mongodb
    port: 27017
    targetPort: mongodb
    protocol: TCP
    appProtocol: tcp
---
apiVersion: apps/v1
kind: StatefulSet
metadata:
  name: lucid-mongodb
  namespace: lucid
  labels:
    app.kubernetes.io/name: mongodb
    app.kubernetes.io/instance: lucid
    app.kubernetes.io/component: database
    app.kubernetes.io/part-of: lucid
    app.kubernetes.io/managed-by: windlass
spec:
  replicas: 1
  revisionHistoryLimit: 10
  serviceName: lucid-mongodb-headless
  podManagementPolicy: Parallel
  selector:
    matchLabels:
      app.kubernetes.io/name: mongodb
      app.kubernetes.io/instance: lucid
  updateStrategy:
    type: RollingUpdate
    rollingUpdate:
      partition: 0
  template:
    metadata:
      labels:
        app.kubernetes.io/name: mongodb
        app.kubernetes.io/instance: lucid
        app.kubernetes.io/component: database
        app.kubernetes.io/part-of: lucid
        app.kubernetes.io/managed-by: windlass
      annotations:
        kubectl.kubernetes.io/default-container: mongodb
    spec:
      serviceAccountName: lucid-mongodb
      automountServiceAccountToken: false
      enableServiceLinks: false
      priorityClassName: lucid-critical
      affinity:
        podAntiAffinity:
          preferredDuringSchedulingIgnoredDuringExecution:
          - weight: 100
            podAffinityTerm:
              labelSelector:
                matchLabels:
                  app.kubernetes.io/name: mongodb
                  app.kubernetes.io/instance: lucid
              topologyKey: kubernetes.io/hostname
      topologySpreadConstraints:
      - maxSkew: 1
        topologyKey: topology.kubernetes.io/zone
        whenUnsatisfiable: ScheduleAnyway
        labelSelector:
          matchLabels:
            app.kubernetes.io/name: mongodb
            app.kubernetes.io/instance: lucid
      - maxSkew: 1
        topologyKey: kubernetes.io/hostname
        whenUnsatisfiable: ScheduleAnyway
        labelSelector:
          matchLabels:
            app.kubernetes.io/name: mongodb
            app.kubernetes.io/instance: lucid
      terminationGracePeriodSeconds: 35
      securityContext:
        runAsNonRoot: true
        runAsUser: 999
        runAsGroup: 999
        fsGroup: 999
        fsGroupChangePolicy: OnRootMismatch
        seccompProfile:
          type: RuntimeDefault
      containers:
      - name: mongodb
        image: ghcr.io/example/lucid-mongodb:1.0.0@sha256:d81571cdb5d2cd0f2e5119989f8e11abf0d5aa2b07e95fd0684eefbad45feb35
        imagePullPolicy: IfNotPresent
        args:
        - --auth
        - --bind_ip_all
        env:
        - name: WINDLASS_MONGODB_PORT
          value: "27017"
        - name: DATABASE_PASSWORD_FILE
          value: /run/secrets/windlass/database-password
        ports:
        - name: mongodb
          containerPort: 27017
        startupProbe:
          tcpSocket:
            port: mongodb
          periodSeconds: 1
          timeoutSeconds: 3
          failureThreshold: 300
        readinessProbe:
          tcpSocket:
            port: mongodb
          periodSeconds: 2
          failureThreshold: 8
          timeoutSeconds: 3
        livenessProbe:
          tcpSocket:
            port: mongodb
          periodSeconds: 10
          timeoutSeconds: 5
          failureThreshold: 6
        lifecycle:
          preStop:
            sleep:
              seconds: 5
        resources:
          requests:
            cpu: 500m
            memory: 1Gi
            ephemeral-storage: 64Mi
          limits:
            cpu: "2"
            memory: 4Gi
            ephemeral-storage: 1Gi
        securityContext:
          allowPrivilegeEscalation: false
          capabilities:
            drop:
            - ALL
          readOnlyRootFilesystem: true
        volumeMounts:
        - name: data
          mountPath: /data/db
        - name: tmp
          mountPath: /tmp
        - name: secrets
          mountPath: /run/secrets/windlass
          readOnly: true
      volumes:
      - name: tmp
        emptyDir:
          sizeLimit: 256Mi
      - name: secrets
        projected:
          defaultMode: 288
          sources:
          - secret:
              name: lucid-mongodb-external-secrets
              items:
              - key: database-password
                path: database-password
  volumeClaimTemplates:
  - apiVersion: v1
    kind: PersistentVolumeClaim
    metadata:
      name: data
      labels:
        app.kubernetes.io/name: mongodb
        app.kubernetes.io/instance: lucid
    spec:
      accessModes:
      - ReadWriteOnce
      storageClassName: fast
      resources:
        requests:
          storage: 50Gi
  persistentVolumeClaimRetentionPolicy:
    whenDeleted: Retain
    whenScaled: Retain
---
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata:
  name: lucid-mongodb
  namespace: lucid
  labels:
    app.kubernetes.io/name: mongodb
    app.kubernetes.io/instance: lucid
    app.kubernetes.io/component: database
    app.kubernetes.io/part-of: lucid
    app.kubernetes.io/managed-by: windlass
spec:
  maxUnavailable: 1
  selector:
    matchLabels:
      app.kubernetes.io/name: mongodb
      app.kubernetes.io/instance: lucid
  unhealthyPodEvictionPolicy: AlwaysAllow
---
apiVersion: v1
kind: ServiceAccount
metadata:
  name: lucid-mongodb-backup
  namespace: lucid
  labels:
    app.kubernetes.io/name: mongodb-backup
    app.kubernetes.io/instance: lucid
    app.kubernetes.io/component: backup
    app.kubernetes.io/part-of: lucid
    app.kubernetes.io/managed-by: windlass
automountServiceAccountToken: false
---
apiVersion: rbac.authorization.k8s.io/v1
kind: Role
metadata:
  name: lucid-mongodb-backup
  namespace: lucid
  labels:
    app.kubernetes.io/name: mongodb-backup
    app.kubernetes.io/instance: lucid
    app.kubernetes.io/component: backup
    app.kubernetes.io/part-of: lucid
    app.kubernetes.io/managed-by: windlass
rules:
- apiGroups:
  - snapshot.storage.k8s.io
  resources:
  - volumesnapshots
  verbs:
  - create
  - delete
  - get
  - list
  - watch
---
apiVersion: rbac.authorization.k8s.io/v1
kind: RoleBinding
metadata:
  name: lucid-mongodb-backup
  namespace: lucid
  labels:
    app.kubernetes.io/name: mongodb-backup
    app.kubernetes.io/instance: lucid
    app.kubernetes.io/component: backup
    app.kubernetes.io/part-of: lucid
    app.kubernetes.io/managed-by: windlass
roleRef:
  apiGroup: rbac.authorization.k8s.io
  kind: Role
  name: lucid-mongodb-backup
subjects:
- kind: ServiceAccount
  name: lucid-mongodb-backup
  namespace: lucid
---
apiVersion: v1
kind: ConfigMap
metadata:
  name: lucid-mongodb-backup-config-a3c374b1
  namespace: lucid
  labels:
    app.kubernetes.io/name: mongodb-backup
    app.kubernetes.io/instance: lucid
    app.kubernetes.io/component: backup
    app.kubernetes.io/part-of: lucid
    app.kubernetes.io/managed-by: windlass
data:
  snapshots.json: |
    {
      "apiVersion": "v1",
      "kind": "List",
      "items": [
        {
          "apiVersion": "snapshot.storage.k8s.io/v1",
          "kind": "VolumeSnapshot",
          "metadata": {
            "generateName": "data-lucid-mongodb-0-",
            "namespace": "lucid",
            "labels": {
              "app.kubernetes.io/name": "mongodb-backup",
              "app.kubernetes.io/instance": "lucid",
              "app.kubernetes.io/component": "backup",
              "app.kubernetes.io/part-of": "lucid",
              "app.kubernetes.io/managed-by": "windlass"
            }
          },
          "spec": {
            "source": {
              "persistentVolumeClaimName": "data-lucid-mongodb-0"
            }
          }
        }
      ]
    }
  take-snapshots: |
    set -eu
    until_snapshots() {
      for _ in $(seq 60); do
        reason=$(kubectl wait --for=jsonpath="$1" --timeout=15s $taken 2>&1) && return
        error=$(kubectl get $taken -o jsonpath='{..error.message}' || true)
        # Other errors may pass. Snapshots without a class hold nothing, and would count among those that are kept.
        case $error in *"snapshot class"* | *SnapshotClass*) kubectl delete --wait=false $taken; break ;; esac
      done
      echo "The snapshots are not usable: ${error:-$reason}" | tee /dev/termination-log
      return 1
    }
    taken=$(kubectl create --validate=false -f /etc/windlass/snapshots.json -o name)
    # A snapshot that does not become usable is a backup that failed.
    until_snapshots '{.status.readyToUse}=true'
    kubectl get volumesnapshots -l app.kubernetes.io/name=mongodb-backup,app.kubernetes.io/instance=lucid --sort-by=.metadata.creationTimestamp -o name |
      head -n -28 | xargs -r kubectl delete
---
apiVersion: batch/v1
kind: CronJob
metadata:
  name: lucid-mongodb-backup
  namespace: lucid
  labels:
    app.kubernetes.io/name: mongodb-backup
    app.kubernetes.io/instance: lucid
    app.kubernetes.io/component: backup
    app.kubernetes.io/part-of: lucid
    app.kubernetes.io/managed-by: windlass
spec:
  schedule: 0 */6 * * *
  timeZone: Etc/UTC
  concurrencyPolicy: Forbid
  startingDeadlineSeconds: 600
  successfulJobsHistoryLimit: 3
  failedJobsHistoryLimit: 3
  jobTemplate:
    spec:
      backoffLimit: 3
      template:
        metadata:
          labels:
            app.kubernetes.io/name: mongodb-backup
            app.kubernetes.io/instance: lucid
            app.kubernetes.io/component: backup
            app.kubernetes.io/part-of: lucid
            app.kubernetes.io/managed-by: windlass
          annotations:
            kubectl.kubernetes.io/default-container: backup
        spec:
          serviceAccountName: lucid-mongodb-backup
          automountServiceAccountToken: true
          enableServiceLinks: false
          restartPolicy: Never
          terminationGracePeriodSeconds: 35
          securityContext:
            runAsNonRoot: true
            runAsUser: 999
            runAsGroup: 999
            fsGroup: 999
            fsGroupChangePolicy: OnRootMismatch
            seccompProfile:
              type: RuntimeDefault
          containers:
          - name: backup
            image: alpine/k8s:1.34.2@sha256:c6d28d01bc53656341d6e9a3bf7f55ccc2ff699d4a6064e3fc1f300e1e6b6e80
            imagePullPolicy: IfNotPresent
            command:
            - sh
            - /etc/windlass/take-snapshots
            env:
            - name: HOME
              value: /tmp
            resources:
              requests:
                cpu: 50m
                memory: 64Mi
                ephemeral-storage: 64Mi
              limits:
                cpu: "1"
                memory: 512Mi
                ephemeral-storage: 1Gi
            securityContext:
              allowPrivilegeEscalation: false
              capabilities:
                drop:
                - ALL
              readOnlyRootFilesystem: true
            volumeMounts:
            - name: tmp
              mountPath: /tmp
            - name: config
              mountPath: /etc/windlass
              readOnly: true
          volumes:
          - name: tmp
            emptyDir:
              sizeLimit: 256Mi
          - name: config
            configMap:
              name: lucid-mongodb-backup-config-a3c374b1
---
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata:
  name: lucid-auth
  namespace: lucid
  labels:
    app.kubernetes.io/name: auth
    app.kubernetes.io/instance: lucid
    app.kubernetes.io/component: service
    app.kubernetes.io/part-of: lucid
    app.kubernetes.io/managed-by: windlass
spec:
  podSelector:
    matchLabels:
      app.kubernetes.io/name: auth
      app.kubernetes.io/instance: lucid
  policyTypes:
  - Ingress
  - Egress
  ingress:
  - from:
    - podSelector:
        matchLabels:
          app.kubernetes.io/name: admin-interface
          app.kubernetes.io/instance: lucid
    - podSelector:
        matchLabels:
          app.kubernetes.io/name: api-gateway
          app.kubernetes.io/instance: lucid
    - podSelector:
        matchLabels:
          app.kubernetes.io/name: node-management
          app.kubernetes.io/instance: lucid
    - podSelector:
        matchLabels:
          app.kubernetes.io/name: rdp-server-manager
          app.kubernetes.io/instance: lucid
    - podSelector:
        matchLabels:
          app.kubernetes.io/name: session-api
          app.kubernetes.io/instance: lucid
    ports:
    - port: 8089
      protocol: TCP
  egress:
  - to:
    - podSelector:
        matchLabels:
          app.kubernetes.io/name: mongodb
          app.kubernetes.io/instance: lucid
    ports:
    - port: 27017
      protocol: TCP
  - to:
    - podSelector:
        matchLabels:
          app.kubernetes.io/name: redis
          app.kubernetes.io/instance: lucid
    ports:
    - port: 6379
      protocol: TCP
    - port: 6390
      protocol: TCP
    - port: 26379
      protocol: TCP
---
apiVersion: v1
kind: ServiceAccount
metadata:
  name: lucid-auth
  namespace: lucid
  labels:
    app.kubernetes.io/name: auth
    app.kubernetes.io/instance: lucid
    app.kubernetes.io/component: service
    app.kubernetes.io/part-of: lucid
    app.kubernetes.io/managed-by: windlass
automountServiceAccountToken: false
---
apiVersion: external-secrets.io/v1
kind: ExternalSecret
metadata:
  name: lucid-auth-external-secrets
  namespace: lucid
  labels:
    app.kubernetes.io/name: auth
    app.kubernetes.io/instance: lucid
    app.kubernetes.io/component: service
    app.kubernetes.io/part-of: lucid
    app.kubernetes.io/managed-by: windlass
spec:
  refreshInterval: 1h
  target:
    name: lucid-auth-external-secrets
    creationPolicy: Owner
  data:
  - secretKey: database-password
    remoteRef:
      key: lucid/mongodb
      property: password
    sourceRef:
      storeRef:
        name: vault
        kind: ClusterSecretStore
  - secretKey: redis-password
    remoteRef:
      key: lucid/redis
      property: password
    sourceRef:
      storeRef:
        name: vault
        kind: ClusterSecretStore
  - secretKey: jwt-key
    remoteRef:
      key: lucid/jwt
      property: key
    sourceRef:
      storeRef:
        name: vault
        kind: ClusterSecretStore
---
apiVersion: v1
kind: Service
metadata:
  name: lucid-auth
  namespace: lucid
  labels:
    app.kubernetes.io/name: auth
    app.kubernetes.io/instance: lucid
    app.kubernetes.io/component: service
    app.kubernetes.io/part-of: lucid
    app.kubernetes.io/managed-by: windlass
    windlass.dev/component: auth
spec:
  type: ClusterIP
  selector:
    app.kubernetes.io/name: auth
    app.kubernetes.io/instance: lucid
  ports:
  - name: http
    port: 8089
    targetPort: http
    protocol: TCP
    appProtocol: http
---
apiVersion: apps/v1
kind: Deployment
metadata:
  name: lucid-auth
  namespace: lucid
  labels:
    app.kubernetes.io/name: auth
    app.kubernetes.io/instance: lucid
    app.kubernetes.io/component: service
    app.kubernetes.io/part-of: lucid
    app.kubernetes.io/managed-by: windlass
spec:
  replicas: 2
  revisionHistoryLimit: 10
  selector:
    matchLabels:
      app.kubernetes.io/name: auth
      app.kubernetes.io/instance: lucid
  minReadySeconds: 5
  strategy:
    type: RollingUpdate
    rollingUpdate:
      maxSurge: 1
      maxUnavailable: 0
  template:
    metadata:
      labels:
        app.kubernetes.io/name: auth
        app.kubernetes.io/instance: lucid
        app.kubernetes.io/component: service
        app.kubernetes.io/part-of: lucid
        app.kubernetes.io/managed-by: windlass
      annotations:
        kubectl.kubernetes.io/default-container: auth
    spec:
      serviceAccountName: lucid-auth
      automountServiceAccountToken: false
      enableServiceLinks: false
      affinity:
        podAntiAffinity:
          preferredDuringSchedulingIgnoredDuringExecution:
          - weight: 100
            podAffinityTerm:
              labelSelector:
                matchLabels:
                  app.kubernetes.io/name: auth
                  app.kubernetes.io/instance: lucid
              topologyKey: kubernetes.io/hostname
      topologySpreadConstraints:
      - maxSkew: 1
        topologyKey: topology.kubernetes.io/zone
        whenUnsatisfiable: ScheduleAnyway
        labelSelector:
          matchLabels:
            app.kubernetes.io/name: auth
            app.kubernetes.io/instance: lucid
      - maxSkew: 1
        topologyKey: kubernetes.io/hostname
        whenUnsatisfiable: ScheduleAnyway
        labelSelector:
          matchLabels:
            app.kubernetes.io/name: auth
            app.kubernetes.io/instance: lucid
      terminationGracePeriodSeconds: 35
      securityContext:
        runAsNonRoot: true
        runAsUser: 1000
        runAsGroup: 1000
        fsGroup: 1000
        fsGroupChangePolicy: OnRootMismatch
        seccompProfile:
          type: RuntimeDefault
      containers:
      - name: auth
        image: ghcr.io/example/lucid-auth:1.0.0@sha256:9b29c1e4beaebf75f30ad0785e03da3ab4e8f1506efa46ebce240db8f7932662
        imagePullPolicy: IfNotPresent
        env:
        - name: MONGODB_HOST
          value: lucid-mongodb
        - name: MONGODB_PORT
          value: "27017"
        - name: REDIS_HOST
          value: lucid-redis
        - name: REDIS_PORT
          value: "6379"
        - name: WINDLASS_HTTP_PORT
          value: "8089"
        - name: DATABASE_PASSWORD_FILE
          value: /run/secrets/windlass/database-password
        - name: REDIS_PASSWORD_FILE
          value: /run/secrets/windlass/redis-password
        - name: JWT_KEY_FILE
          value: /run/secrets/windlass/jwt-key
        ports:
        - name: http
          containerPort: 8089
        startupProbe:
          httpGet:
            path: /health
            port: http
          periodSeconds: 1
          timeoutSeconds: 3
          failureThreshold: 300
        readinessProbe:
          httpGet:
            path: /health
            port: http
          periodSeconds: 2
          failureThreshold: 8
          timeoutSeconds: 3
        livenessProbe:
          tcpSocket:
            port: http
          periodSeconds: 10
          timeoutSeconds: 5
          failureThreshold: 6
        lifecycle:
          preStop:
            sleep:
              seconds: 5
        resources:
          requests:
            cpu: 100m
            memory: 128Mi
            ephemeral-storage: 64Mi
          limits:
            cpu: 500m
            memory: 512Mi
            ephemeral-storage: 1Gi
        securityContext:
          allowPrivilegeEscalation: false
          capabilities:
            drop:
            - ALL
          readOnlyRootFilesystem: true
        volumeMounts:
        - name: tmp
          mountPath: /tmp
        - name: secrets
          mountPath: /run/secrets/windlass
          readOnly: true
      volumes:
      - name: tmp
        emptyDir:
          sizeLimit: 256Mi
      - name: secrets
        projected:
          defaultMode: 288
          sources:
          - secret:
              name: lucid-auth-external-secrets
              items:
              - key: database-password
                path: database-password
              - key: redis-password
                path: redis-password
              - key: jwt-key
                path: jwt-key
---
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata:
  name: lucid-auth
  namespace: lucid
  labels:
    app.kubernetes.io/name: auth
    app.kubernetes.io/instance: lucid
    app.kubernetes.io/component: service
    app.kubernetes.io/part-of: lucid
    app.kubernetes.io/managed-by: windlass
spec:
  minAvailable: 1
  selector:
    matchLabels:
      app.kubernetes.io/name: auth
      app.kubernetes.io/instance: lucid
  unhealthyPodEvictionPolicy: AlwaysAllow
---
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata:
  name: lucid-entry-acme
  namespace: lucid
  labels:
    app.kubernetes.io/name: entry
    app.kubernetes.io/instance: lucid
    app.kubernetes.io/component: ingress
    app.kubernetes.io/part-of: lucid
    app.kubernetes.io/managed-by: windlass
spec:
  podSelector:
    matchLabels:
      acme.cert-manager.io/http01-solver: "true"
  policyTypes:
  - Ingress
  - Egress
  ingress:
  - from:
    - namespaceSelector:
        matchLabels:
          kubernetes.io/metadata.name: traefik
      podSelector:
        matchLabels:
          app.kubernetes.io/name: traefik
    ports:
    - port: 8089
      protocol: TCP
---
apiVersion: cert-manager.io/v1
kind: Certificate
metadata:
  name: lucid-entry-tls
  namespace: lucid
  labels:
    app.kubernetes.io/name: entry
    app.kubernetes.io/instance: lucid
    app.kubernetes.io/component: ingress
    app.kubernetes.io/part-of: lucid
    app.kubernetes.io/managed-by: windlass
spec:
  secretName: lucid-entry-tls
  dnsNames:
  - lucid.example.com
  issuerRef:
    group: cert-manager.io
    kind: ClusterIssuer
    name: letsencrypt
---
apiVersion: gateway.networking.k8s.io/v1
kind: Gateway
metadata:
  name: lucid-entry
  namespace: lucid
  labels:
    app.kubernetes.io/name: entry
    app.kubernetes.io/instance: lucid
    app.kubernetes.io/component: ingress
    app.kubernetes.io/part-of: lucid
    app.kubernetes.io/managed-by: windlass
spec:
  gatewayClassName: traefik
  listeners:
  - name: http
    protocol: HTTP
    port: 8000
    hostname: lucid.example.com
    allowedRoutes:
      namespaces:
        from: Same
  - name: https
    protocol: HTTPS
    port: 8443
    hostname: lucid.example.com
    allowedRoutes:
      namespaces:
        from: Same
    tls:
      mode: Terminate
      certificateRefs:
      - kind: Secret
        name: lucid-entry-tls
---
apiVersion: traefik.io/v1alpha1
kind: Middleware
metadata:
  name: lucid-entry-rate-limit
  namespace: lucid
  labels:
    app.kubernetes.io/name: entry
    app.kubernetes.io/instance: lucid
    app.kubernetes.io/component: ingress
    app.kubernetes.io/part-of: lucid
    app.kubernetes.io/managed-by: windlass
spec:
  rateLimit:
    average: 100
    period: 1s
    burst: 500
---
apiVersion: traefik.io/v1alpha1
kind: Middleware
metadata:
  name: lucid-entry-connections
  namespace: lucid
  labels:
    app.kubernetes.io/name: entry
    app.kubernetes.io/instance: lucid
    app.kubernetes.io/component: ingress
    app.kubernetes.io/part-of: lucid
    app.kubernetes.io/managed-by: windlass
spec:
  inFlightReq:
    amount: 50
    sourceCriterion:
      ipStrategy:
        depth: 0
---
apiVersion: gateway.networking.k8s.io/v1
kind: HTTPRoute
metadata:
  name: lucid-entry
  namespace: lucid
  labels:
    app.kubernetes.io/name: entry
    app.kubernetes.io/instance: lucid
    app.kubernetes.io/component: ingress
    app.kubernetes.io/part-of: lucid
    app.kubernetes.io/managed-by: windlass
spec:
  parentRefs:
  - name: lucid-entry
    sectionName: https
  hostnames:
  - lucid.example.com
  rules:
  - matches:
    - path:
        type: PathPrefix
        value: /
    filters:
    - type: ExtensionRef
      extensionRef:
        group: traefik.io
        kind: Middleware
        name: lucid-entry-rate-limit
    - type: ExtensionRef
      extensionRef:
        group: traefik.io
        kind: Middleware
        name: lucid-entry-connections
    backendRefs:
    - name: lucid-api-gateway
      port: 8080
  - matches:
    - path:
        type: PathPrefix
        value: /admin
    filters:
    - type: ExtensionRef
      extensionRef:
        group: traefik.io
        kind: Middleware
        name: lucid-entry-rate-limit
    - type: ExtensionRef
      extensionRef:
        group: traefik.io
        kind: Middleware
        name: lucid-entry-connections
    backendRefs:
    - name: lucid-admin-interface
      port: 8083
---
apiVersion: gateway.networking.k8s.io/v1
kind: HTTPRoute
metadata:
  name: lucid-entry-redirect
  namespace: lucid
  labels:
    app.kubernetes.io/name: entry
    app.kubernetes.io/instance: lucid
    app.kubernetes.io/component: ingress
    app.kubernetes.io/part-of: lucid
    app.kubernetes.io/managed-by: windlass
spec:
  parentRefs:
  - name: lucid-entry
    sectionName: http
  hostnames:
  - lucid.example.com
  rules:
  - filters:
    - type: RequestRedirect
      requestRedirect:
        scheme: https
        statusCode: 301
