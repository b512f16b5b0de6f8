apiVersion: v1
kind: Namespace
metadata:
  name: xai-blockchain
  labels:
    app.kubernetes.io/name: namespace
    app.kubernetes.io/instance: xai-blockchain
    app.kubernetes.io/component: namespace
    app.kubernetes.io/part-of: xai-blockchain
    app.kubernetes.io/managed-by: windlass
    pod-security.kubernetes.io/enforce: restricted
    pod-security.kubernetes.io/audit: restricted
    pod-security.kubernetes.io/warn: restricted
---
apiVersion: v1
kind: ResourceQuota
metadata:
  name: xai-blockchain
  namespace: xai-blockchain
  labels:
    app.kubernetes.io/name: namespace
    app.kubernetes.io/instance: xai-blockchain
    app.kubernetes.io/component: namespace
    app.kubernetes.io/part-of: xai-blockchain
    app.kubernetes.io/managed-by: windlass
spec:
  hard:
    requests.cpu: 14175m
    requests.memory: 29360Mi
    limits.cpu: 36250m
    limits.memory: 64000Mi
    pods: "22"
---
apiVersion: v1
kind: LimitRange
metadata:
  name: xai-blockchain
  namespace: xai-blockchain
  labels:
    app.kubernetes.io/name: namespace
    app.kubernetes.io/instance: xai-blockchain
    app.kubernetes.io/component: namespace
    app.kubernetes.io/part-of: xai-blockchain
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
  name: xai-blockchain-critical
  labels:
    app.kubernetes.io/name: namespace
    app.kubernetes.io/instance: xai-blockchain
    app.kubernetes.io/component: namespace
    app.kubernetes.io/part-of: xai-blockchain
    app.kubernetes.io/managed-by: windlass
value: 100000
description: Nodes and data that a stack depends on
---
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata:
  name: xai-blockchain-default-deny
  namespace: xai-blockchain
  labels:
    app.kubernetes.io/name: namespace
    app.kubernetes.io/instance: xai-blockchain
    app.kubernetes.io/component: namespace
    app.kubernetes.io/part-of: xai-blockchain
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
  name: xai-blockchain-allow-dns
  namespace: xai-blockchain
  labels:
    app.kubernetes.io/name: namespace
    app.kubernetes.io/instance: xai-blockchain
    app.kubernetes.io/component: namespace
    app.kubernetes.io/part-of: xai-blockchain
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
  name: xai-blockchain-node
  namespace: xai-blockchain
  labels:
    app.kubernetes.io/name: node
    app.kubernetes.io/instance: xai-blockchain
    app.kubernetes.io/component: chain
    app.kubernetes.io/part-of: xai-blockchain
    app.kubernetes.io/managed-by: windlass
spec:
  podSelector:
    matchLabels:
      app.kubernetes.io/name: node
      app.kubernetes.io/instance: xai-blockchain
  policyTypes:
  - Ingress
  - Egress
  ingress:
  - ports:
    - port: 8545
      protocol: TCP
  - from:
    - namespaceSelector:
        matchLabels:
          kubernetes.io/metadata.name: monitoring
    ports:
    - port: 9090
      protocol: TCP
  - from:
    - namespaceSelector:
        matchLabels:
          kubernetes.io/metadata.name: traefik
      podSelector:
        matchLabels:
          app.kubernetes.io/name: traefik
    ports:
    - port: 8546
      protocol: TCP
    - port: 8547
      protocol: TCP
  - from:
    - podSelector:
        matchLabels:
          app.kubernetes.io/name: node
          app.kubernetes.io/instance: xai-blockchain
    ports:
    - port: 8545
      protocol: TCP
  - from:
    - podSelector:
        matchLabels:
          app.kubernetes.io/name: watcher
          app.kubernetes.io/instance: xai-blockchain
    ports:
    - port: 8546
      protocol: TCP
    - port: 9090
      protocol: TCP
  egress:
  - to:
    - podSelector:
        matchLabels:
          app.kubernetes.io/name: node
          app.kubernetes.io/instance: xai-blockchain
    ports:
    - port: 8545
      protocol: TCP
---
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata:
  name: xai-blockchain-node-backup
  namespace: xai-blockchain
  labels:
    app.kubernetes.io/name: node
    app.kubernetes.io/instance: xai-blockchain
    app.kubernetes.io/component: chain
    app.kubernetes.io/part-of: xai-blockchain
    app.kubernetes.io/managed-by: windlass
  annotations:
    windlass.dev/addresses: |-
      0.0.0.0/0 port 443, 6443: the Kubernetes API
      0.0.0.0/0 port 443: copies backups
spec:
  podSelector:
    matchLabels:
      app.kubernetes.io/name: node-backup
      app.kubernetes.io/instance: xai-blockchain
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
  name: xai-blockchain-node
  namespace: xai-blockchain
  labels:
    app.kubernetes.io/name: node
    app.kubernetes.io/instance: xai-blockchain
    app.kubernetes.io/component: chain
    app.kubernetes.io/part-of: xai-blockchain
    app.kubernetes.io/managed-by: windlass
automountServiceAccountToken: false
---
apiVersion: v1
kind: ConfigMap
metadata:
  name: xai-blockchain-node-config-bb196dfa
  namespace: xai-blockchain
  labels:
    app.kubernetes.io/name: node
    app.kubernetes.io/instance: xai-blockchain
    app.kubernetes.io/component: chain
    app.kubernetes.io/part-of: xai-blockchain
    app.kubernetes.io/managed-by: windlass
data:
  config.json: |
    {
      "maxPeers": 50,
      "rateLimitPerSecond": 2000,
      "allowedOrigins": [
        "https://wallet.example.com"
      ],
      "consensus": {
        "chainId": 92001,
        "genesisTimestampSeconds": 1760000000,
        "initialDifficultyHexDigits": 4,
        "blockTimeSeconds": 12,
        "minimumDifficultyHexDigits": 2,
        "gasLimit": 30000000,
        "blockRewardWei": "2000000000000000000",
        "alloc": {},
        "developmentAccounts": 0,
        "upgrades": []
      },
      "dataDir": "/data",
      "listenHost": "0.0.0.0",
      "p2pPort": 8545,
      "rpcPort": 8546,
      "wsPort": 8547,
      "metricsPort": 9090,
      "bootstrapPeers": [
        "/dns4/xai-blockchain-node-0.xai-blockchain-headless.xai-blockchain.svc/tcp/8545",
        "/dns4/xai-blockchain-node-1.xai-blockchain-headless.xai-blockchain.svc/tcp/8545",
        "/dns4/xai-blockchain-node-2.xai-blockchain-headless.xai-blockchain.svc/tcp/8545"
      ]
    }
---
apiVersion: external-secrets.io/v1
kind: ExternalSecret
metadata:
  name: xai-blockchain-node-keys-external-secrets
  namespace: xai-blockchain
  labels:
    app.kubernetes.io/name: node
    app.kubernetes.io/instance: xai-blockchain
    app.kubernetes.io/component: chain
    app.kubernetes.io/part-of: xai-blockchain
    app.kubernetes.io/managed-by: windlass
spec:
  refreshInterval: 1h
  target:
    name: xai-blockchain-node-keys-external-secrets
    creationPolicy: Owner
    deletionPolicy: Merge
    template:
      engineVersion: v2
      mergePolicy: Merge
      templateFrom:
      - literal: '{{ range $name, $value := . }}{{ if and (has $name (list "xai-blockchain-node-0" "xai-blockchain-node-1" "xai-blockchain-node-2" "xai-blockchain-node-3" "xai-blockchain-node-4" "xai-blockchain-node-5" "xai-blockchain-node-6" "xai-blockchain-node-7" "xai-blockchain-node-8" "xai-blockchain-node-9")) (not (regexMatch `^[0-9a-fA-F]{64}\s*$` $value)) }}{{ fail (print $name ": expected a node key of 64 hexadecimal digits; set the property of the entry") }}{{ end }}{{ end }}'
  data:
  - secretKey: xai-blockchain-node-0
    remoteRef:
      key: xai-blockchain/node-keys/node-0
      property: key
    sourceRef:
      storeRef:
        name: vault
        kind: ClusterSecretStore
  - secretKey: xai-blockchain-node-1
    remoteRef:
      key: xai-blockchain/node-keys/node-1
      property: key
    sourceRef:
      storeRef:
        name: vault
        kind: ClusterSecretStore
  - secretKey: xai-blockchain-node-2
    remoteRef:
      key: xai-blockchain/node-keys/node-2
      property: key
    sourceRef:
      storeRef:
        name: vault
        kind: ClusterSecretStore
  - secretKey: xai-blockchain-node-3
    remoteRef:
      key: xai-blockchain/node-keys/node-3
      property: key
    sourceRef:
      storeRef:
        name: vault
        kind: ClusterSecretStore
  - secretKey: xai-blockchain-node-4
    remoteRef:
      key: xai-blockchain/node-keys/node-4
      property: key
    sourceRef:
      storeRef:
        name: vault
        kind: ClusterSecretStore
  - secretKey: xai-blockchain-node-5
    remoteRef:
      key: xai-blockchain/node-keys/node-5
      property: key
    sourceRef:
      storeRef:
        name: vault
        kind: ClusterSecretStore
  - secretKey: xai-blockchain-node-6
    remoteRef:
      key: xai-blockchain/node-keys/node-6
      property: key
    sourceRef:
      storeRef:
        name: vault
        kind: ClusterSecretStore
  - secretKey: xai-blockchain-node-7
    remoteRef:
      key: xai-blockchain/node-keys/node-7
      property: key
    sourceRef:
      storeRef:
        name: vault
        kind: ClusterSecretStore
  - secretKey: xai-blockchain-node-8
    remoteRef:
      key: xai-blockchain/node-keys/node-8
      property: key
    sourceRef:
      storeRef:
        name: vault
        kind: ClusterSecretStore
  - secretKey: xai-blockchain-node-9
    remoteRef:
      key: xai-blockchain/node-keys/node-9
      property: key
    sourceRef:
      storeRef:
        name: vault
        kind: ClusterSecretStore
---
apiVersion: v1
kind: Service
metadata:
  name: xai-blockchain-headless
  namespace: xai-blockchain
  labels:
    app.kubernetes.io/name: node
    app.kubernetes.io/instance: xai-blockchain
    app.kubernetes.io/component: chain
    app.kubernetes.io/part-of: xai-blockchain
    app.kubernetes.io/managed-by: windlass
    windlass.dev/component: node
spec:
  type: ClusterIP
  clusterIP: None
  publishNotReadyAddresses: true
  selector:
    app.kubernetes.io/name: node
    app.kubernetes.io/instance: xai-blockchain
  ports:
  - name: p2p
    port: 8545
    targetPort: p2p
    protocol: TCP
    appProtocol: tcp
  - name: rpc
    port: 8546
    targetPort: rpc
    protocol: TCP
    appProtocol: http
  - name: ws
    port: 8547
    targetPort: ws
    protocol: TCP
    appProtocol: http
  - name: metrics
    port: 9090
    targetPort: metrics
    protocol: TCP
    appProtocol: http
---
apiVersion: v1
kind: Service
metadata:
  name: xai-blockchain-p2p
  namespace: xai-blockchain
  labels:
    app.kubernetes.io/name: node
    app.kubernetes.io/instance: xai-blockchain
    app.kubernetes.io/component: chain
    app.kubernetes.io/part-of: xai-blockchain
    app.kubernetes.io/managed-by: windlass
    windlass.dev/component: node
spec:
  type: LoadBalancer
  externalTrafficPolicy: Local
  selector:
    app.kubernetes.io/name: node
    app.kubernetes.io/instance: xai-blockchain
  ports:
  - name: p2p
    port: 30303
    targetPort: p2p
    protocol: TCP
    appProtocol: tcp
  - name: p2p-direct
    port: 8545
    targetPort: p2p
    protocol: TCP
    appProtocol: tcp
---
apiVersion: v1
kind: Service
metadata:
  name: xai-blockchain-rpc
  namespace: xai-blockchain
  labels:
    app.kubernetes.io/name: node
    app.kubernetes.io/instance: xai-blockchain
    app.kubernetes.io/component: chain
    app.kubernetes.io/part-of: xai-blockchain
    app.kubernetes.io/managed-by: windlass
    windlass.dev/component: node
spec:
  type: ClusterIP
  selector:
    app.kubernetes.io/name: node
    app.kubernetes.io/instance: xai-blockchain
  ports:
  - name: rpc
    port: 8546
    targetPort: rpc
    protocol: TCP
    appProtocol: http
---
apiVersion: v1
kind: Service
metadata:
  name: xai-blockchain-ws
  namespace: xai-blockchain
  labels:
    app.kubernetes.io/name: node
    app.kubernetes.io/instance: xai-blockchain
    app.kubernetes.io/component: chain
    app.kubernetes.io/part-of: xai-blockchain
    app.kubernetes.io/managed-by: windlass
    windlass.dev/component: node
spec:
  type: ClusterIP
  selector:
    app.kubernetes.io/name: node
    app.kubernetes.io/instance: xai-blockchain
  ports:
  - name: ws
    port: 8547
    targetPort: ws
    protocol: TCP
    appProtocol: http
---
apiVersion: v1
kind: Service
metadata:
  name: xai-blockchain-metrics
  namespace: xai-blockchain
  labels:
    app.kubernetes.io/name: node
    app.kubernetes.io/instance: xai-blockchain
    app.kubernetes.io/component: chain
    app.kubernetes.io/part-of: xai-blockchain
    app.kubernetes.io/managed-by: windlass
    windlass.dev/component: node
spec:
  type: ClusterIP
  selector:
    app.kubernetes.io/name: node
    app.kubernetes.io/instance: xai-blockchain
  ports:
  - name: metrics
    port: 9090
    targetPort: metrics
    protocol: TCP
    appProtocol: http
---
apiVersion: apps/v1
kind: StatefulSet
metadata:
  name: xai-blockchain-node
  namespace: xai-blockchain
  labels:
    app.kubernetes.io/name: node
    app.kubernetes.io/instance: xai-blockchain
    app.kubernetes.io/component: chain
    app.kubernetes.io/part-of: xai-blockchain
    app.kubernetes.io/managed-by: windlass
  annotations:
    windlass.dev/least-replicas: "3"
spec:
  revisionHistoryLimit: 10
  serviceName: xai-blockchain-headless
  podManagementPolicy: Parallel
  selector:
    matchLabels:
      app.kubernetes.io/name: node
      app.kubernetes.io/instance: xai-blockchain
  updateStrategy:
    type: RollingUpdate
    rollingUpdate:
      partition: 0
  template:
    metadata:
      labels:
        component: node
        app.kubernetes.io/name: node
        app.kubernetes.io/instance: xai-blockchain
        app.kubernetes.io/component: chain
        app.kubernetes.io/part-of: xai-blockchain
        app.kubernetes.io/managed-by: windlass
      annotations:
        kubectl.kubernetes.io/default-container: node
    spec:
      serviceAccountName: xai-blockchain-node
      automountServiceAccountToken: false
      enableServiceLinks: false
      priorityClassName: xai-blockchain-critical
      affinity:
        podAntiAffinity:
          preferredDuringSchedulingIgnoredDuringExecution:
          - weight: 100
            podAffinityTerm:
              labelSelector:
                matchLabels:
                  app.kubernetes.io/name: node
                  app.kubernetes.io/instance: xai-blockchain
              topologyKey: kubernetes.io/hostname
      topologySpreadConstraints:
      - maxSkew: 1
        topologyKey: topology.kubernetes.io/zone
        whenUnsatisfiable: ScheduleAnyway
        labelSelector:
          matchLabels:
            app.kubernetes.io/name: node
            app.kubernetes.io/instance: xai-blockchain
      - maxSkew: 1
        topologyKey: kubernetes.io/hostname
        whenUnsatisfiable: ScheduleAnyway
        labelSelector:
          matchLabels:
            app.kubernetes.io/name: node
            app.kubernetes.io/instance: xai-blockchain
      terminationGracePeriodSeconds: 50
      securityContext:
        runAsNonRoot: true
        runAsUser: 1000
        runAsGroup: 1000
        fsGroup: 1000
        fsGroupChangePolicy: OnRootMismatch
        seccompProfile:
          type: RuntimeDefault
      containers:
      - name: node
        image: registry.example.com/xai/windlass-node:unbuilt
        imagePullPolicy: IfNotPresent
        env:
        - name: WINDLASS_CONFIG_FILE
          value: /etc/windlass/config.json
        - name: WINDLASS_NAME
          valueFrom:
            fieldRef:
              fieldPath: metadata.name
        - name: WINDLASS_DATA_DIR
          value: /data
        - name: WINDLASS_IDENTITY_KEY_FILE
          value: /run/secrets/windlass-keys/identity
        ports:
        - name: p2p
          containerPort: 8545
        - name: rpc
          containerPort: 8546
        - name: ws
          containerPort: 8547
        - name: metrics
          containerPort: 9090
        startupProbe:
          httpGet:
            path: /health/startup
            port: metrics
          periodSeconds: 1
          timeoutSeconds: 3
          failureThreshold: 604800
        readinessProbe:
          httpGet:
            path: /health/ready
            port: metrics
          periodSeconds: 2
          failureThreshold: 8
          timeoutSeconds: 3
        livenessProbe:
          httpGet:
            path: /health/live
            port: metrics
          periodSeconds: 10
          timeoutSeconds: 5
          failureThreshold: 6
        lifecycle:
          preStop:
            sleep:
              seconds: 20
        resources:
          requests:
            cpu: "1"
            memory: 2Gi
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
          mountPath: /data
        - name: tmp
          mountPath: /tmp
        - name: config
          mountPath: /etc/windlass
          readOnly: true
        - name: keys
          mountPath: /run/secrets/windlass-keys/identity
          subPathExpr: $(WINDLASS_NAME)
          readOnly: true
      volumes:
      - name: tmp
        emptyDir:
          sizeLimit: 256Mi
      - name: config
        configMap:
          name: xai-blockchain-node-config-bb196dfa
      - name: keys
        projected:
          defaultMode: 288
          sources:
          - secret:
              name: xai-blockchain-node-keys-external-secrets
              items:
              - key: xai-blockchain-node-0
                path: xai-blockchain-node-0
              - key: xai-blockchain-node-1
                path: xai-blockchain-node-1
              - key: xai-blockchain-node-2
                path: xai-blockchain-node-2
              - key: xai-blockchain-node-3
                path: xai-blockchain-node-3
              - key: xai-blockchain-node-4
                path: xai-blockchain-node-4
              - key: xai-blockchain-node-5
                path: xai-blockchain-node-5
              - key: xai-blockchain-node-6
                path: xai-blockchain-node-6
              - key: xai-blockchain-node-7
                path: xai-blockchain-node-7
              - key: xai-blockchain-node-8
                path: xai-blockchain-node-8
              - key: xai-blockchain-node-9
                path: xai-blockchain-node-9
              optional: true
  volumeClaimTemplates:
  - apiVersion: v1
    kind: PersistentVolumeClaim
    metadata:
      name: data
      labels:
        app.kubernetes.io/name: node
        app.kubernetes.io/instance: xai-blockchain
    spec:
      accessModes:
      - ReadWriteOnce
      storageClassName: fast
      resources:
        requests:
          storage: 100Gi
  persistentVolumeClaimRetentionPolicy:
    whenDeleted: Retain
    whenScaled: Retain
---
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata:
  name: xai-blockchain-node
  namespace: xai-blockchain
  labels:
    app.kubernetes.io/name: node
    app.kubernetes.io/instance: xai-blockchain
    app.kubernetes.io/component: chain
    app.kubernetes.io/part-of: xai-blockchain
    app.kubernetes.io/managed-by: windlass
spec:
  maxUnavailable: 1
  selector:
    matchLabels:
      app.kubernetes.io/name: node
      app.kubernetes.io/instance: xai-blockchain
  unhealthyPodEvictionPolicy: AlwaysAllow
---
apiVersion: v1
kind: ServiceAccount
metadata:
  name: xai-blockchain-node-backup
  namespace: xai-blockchain
  labels:
    app.kubernetes.io/name: node-backup
    app.kubernetes.io/instance: xai-blockchain
    app.kubernetes.io/component: backup
    app.kubernetes.io/part-of: xai-blockchain
    app.kubernetes.io/managed-by: windlass
automountServiceAccountToken: false
---
apiVersion: rbac.authorization.k8s.io/v1
kind: Role
metadata:
  name: xai-blockchain-node-backup
  namespace: xai-blockchain
  labels:
    app.kubernetes.io/name: node-backup
    app.kubernetes.io/instance: xai-blockchain
    app.kubernetes.io/component: backup
    app.kubernetes.io/part-of: xai-blockchain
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
- apiGroups:
  - ""
  resources:
  - podtemplates
  verbs:
  - get
- apiGroups:
  - ""
  resources:
  - persistentvolumeclaims
  verbs:
  - list
- apiGroups:
  - batch
  resources:
  - jobs
  verbs:
  - create
  - delete
  - get
- apiGroups:
  - ""
  resources:
  - pods
  verbs:
  - get
  - list
- apiGroups:
  - ""
  resources:
  - pods/log
  verbs:
  - get
---
apiVersion: rbac.authorization.k8s.io/v1
kind: RoleBinding
metadata:
  name: xai-blockchain-node-backup
  namespace: xai-blockchain
  labels:
    app.kubernetes.io/name: node-backup
    app.kubernetes.io/instance: xai-blockchain
    app.kubernetes.io/component: backup
    app.kubernetes.io/part-of: xai-blockchain
    app.kubernetes.io/managed-by: windlass
roleRef:
  apiGroup: rbac.authorization.k8s.io
  kind: Role
  name: xai-blockchain-node-backup
subjects:
- kind: ServiceAccount
  name: xai-blockchain-node-backup
  namespace: xai-blockchain
---
apiVersion: v1
kind: ConfigMap
metadata:
  name: xai-blockchain-node-backup-config-37da3293
  namespace: xai-blockchain
  labels:
    app.kubernetes.io/name: node-backup
    app.kubernetes.io/instance: xai-blockchain
    app.kubernetes.io/component: backup
    app.kubernetes.io/part-of: xai-blockchain
    app.kubernetes.io/managed-by: windlass
data:
  take-snapshots: |
    set -eu

    files=$(dirname "$0")
    deadline=$(($(date +%s) + BACKUP_LIMIT_SECONDS))

    fail() {
      printf '%s\n' "$1" | tail -c 2000 | tee "${TERMINATION_LOG:-/dev/termination-log}"
      exit 1
    }

    call() {
      name=$1
      set --
      for file in "$files/$name"-*; do
        [ -e "$file" ] || return 0
        word=$(cat "$file" && echo .)
        set -- "$@" "${word%.}"
      done
      result=0
      for pod in $BACKUP_REPLICAS; do
        kubectl exec "$pod" -c "$BACKUP_CONTAINER" -- "$@" && continue
        echo "The command '$name' has failed in $pod." >&2
        result=1
      done
      return "$result"
    }

    release() {
      trap - EXIT
      call after
    }

    until_snapshots() {
      errors=0
      until reason=$(kubectl wait --for=jsonpath="$1" --timeout=15s $taken 2>&1); do
        error=$(kubectl get $taken -o jsonpath='{..error.message}') || error=$reason
        if [ -n "$error" ]; then errors=$((errors + 1)); else errors=0; fi
        case $error in *'snapshot class'* | *SnapshotClass*) errors=60 ;; esac
        if [ "$errors" -ge 60 ] || [ "$(date +%s)" -ge "$deadline" ]; then
          kubectl delete --wait=false $taken || true
          fail "The snapshots are not usable: ${error:-$reason}"
        fi
        echo "Waiting for the storage to complete the snapshots. $error"
        sleep 1
      done
    }

    copy_pods() { kubectl get pods -l "job-name=$BACKUP_COPY_JOB" -o "$1"; }

    start_copy() {
      job=$(cat)
      while :; do
        owner=$(kubectl get job "$BACKUP_COPY_JOB" --ignore-not-found -o jsonpath='{.metadata.ownerReferences[0].name}')
        pods=$(copy_pods name)
        if [ -n "$owner" ]; then
          phase=$(kubectl get pod "$owner" --ignore-not-found -o jsonpath='{.status.phase}')
          [ "$phase" = Running ] && [ "$owner" != "$POD_NAME" ] || kubectl delete job "$BACKUP_COPY_JOB" --ignore-not-found --wait=false
          echo "Waiting for the copy that $owner has started."
        elif [ -n "$pods" ]; then
          echo "Waiting for the end of $pods."
        elif refusal=$(printf '%s\n' "$job" | kubectl create --validate=false -f - 2>&1); then
          return
        else
          kubectl get job "$BACKUP_COPY_JOB" >/dev/null 2>&1 || fail "$refusal"
        fi
        [ "$(date +%s)" -lt "$deadline" ] || fail 'An earlier copy has not ended.'
        sleep 2
      done
    }

    restic_time() { echo "${1%Z}" | tr T ' '; }

    copy() {
      template=$(kubectl get podtemplate "$BACKUP_COPY_TEMPLATE" -o jsonpath='{.template}')
      claimed=$(kubectl get persistentvolumeclaims --field-selector "metadata.name=$1" -o jsonpath='{.items[*].metadata.creationTimestamp}') ||
        echo "The age of $1 is unknown, so the last copy before a restore or a loss of data is kept like any other."
      owner=$(printf '{"apiVersion":"v1","kind":"Pod","name":"%s","uid":"%s"}' "$POD_NAME" "$POD_UID")
      patch=$(printf '{"spec":{"template":{"spec":{"hostname":"%s","containers":[{"name":"copies","args":["backup","%s","%s","%s"]}],%s}}}}' \
        "$BACKUP_COPY_JOB" "$1" "$2" "$(restic_time "$claimed")" "$3")
      job=$(printf '{"apiVersion":"batch/v1","kind":"Job","metadata":{"name":"%s","ownerReferences":[%s]},"spec":{"backoffLimit":0,"activeDeadlineSeconds":%s,"template":%s}}' \
        "$BACKUP_COPY_JOB" "$owner" "$BACKUP_LIMIT_SECONDS" "$template" | kubectl patch --local -f - -p "$patch" -o json)
      printf '%s\n' "$job" | start_copy
      state=
      rounds=0
      until echo "$state" | grep -qwE 'Complete|Failed'; do
        sleep 2
        state=$(kubectl get job "$BACKUP_COPY_JOB" -o jsonpath='{.status.conditions[?(@.status=="True")].type}')
        rounds=$((rounds + 1))
        [ $((rounds % 5)) != 0 ] || echo "Copying $1: $(copy_progress)"
      done
      output=$(kubectl logs -l "job-name=$BACKUP_COPY_JOB" --tail=50 2>/dev/null) || true
      ending=$(copy_pods 'jsonpath={range .items[*].status.containerStatuses[*].state.terminated}{.reason}, exit code {.exitCode}{end}')
      kubectl delete job "$BACKUP_COPY_JOB" --wait=false >/dev/null
      case $state in *Complete*) printf '%s\n' "$output" ;; *) fail "$output
    The pod that copies $1 has failed: ${ending:-it was deleted, or did not start in time}." ;; esac
    }

    copy_progress() {
      kubectl logs -l "job-name=$BACKUP_COPY_JOB" --tail=1 2>/dev/null | grep . ||
        copy_pods 'jsonpath={..phase} {..conditions[?(@.type=="PodScheduled")].message}{..waiting.message}'
    }

    copy_snapshot() {
      facts=$(kubectl get "$1" -o jsonpath='{.spec.source.persistentVolumeClaimName} {.metadata.name} {.status.creationTime} {.status.restoreSize}')
      set -- $facts
      size=
      [ "${4:-0}" = 0 ] || size=$(printf ',"resources":{"requests":{"storage":"%s"}}' "$4")
      copy "$1" "$(restic_time "$3")" \
        "$(printf '"volumes":[{"name":"data","ephemeral":{"volumeClaimTemplate":{"spec":{"dataSource":{"name":"%s"}%s}}}}]' "$2" "$size")"
    }

    copy_volume() {
      beside=$(printf '{"labelSelector":{"matchLabels":{"statefulset.kubernetes.io/pod-name":"%s"}},"topologyKey":"kubernetes.io/hostname"}' "$1")
      claim=${BACKUP_VOLUME:-data}-$1
      copy "$claim" "$(date -u '+%F %T')" \
        "$(printf '"volumes":[{"name":"data","persistentVolumeClaim":{"claimName":"%s"}}],"affinity":{"podAffinity":{"requiredDuringSchedulingIgnoredDuringExecution":[%s]}}' "$claim" "$beside")"
    }

    claim_times() {
      for replica in $BACKUP_REPLICAS; do
        kubectl get persistentvolumeclaims --field-selector "metadata.name=${BACKUP_VOLUME:-data}-$replica" \
          -o jsonpath='{range .items[*]}{.metadata.name}={.metadata.creationTimestamp} {end}'
      done
    }

    take_snapshots() {
      claims=$(claim_times)
      kubectl annotate --local -f "$files/snapshots.json" "windlass.dev/claims=$claims" -o json |
        kubectl create --validate=false -f - -o name
    }

    last_before_breaks() {
      oldest=$(date -u -d "@$(($(date +%s) - 366 * 86400))" +%FT%TZ)
      for created in $(echo "$1" | cut -d ' ' -f 5- | tr ' ' '\n' | sort -u); do
        echo "$1" | while read -r name time claim state _; do
          if [ "$claim $state" = "${created%=*} ready=true" ] && [ "$time" \> "$oldest" ] && [ "$time" \< "${created#*=}" ]; then
            echo "$name"
          fi
        done | tail -n 1
      done
    }

    delete_old_snapshots() {
      row='{.metadata.name} {.metadata.creationTimestamp} {.spec.source.persistentVolumeClaimName} ready={.status.readyToUse}'
      table=$(kubectl get volumesnapshots -l "$BACKUP_SELECTOR" --sort-by=.metadata.creationTimestamp \
        -o jsonpath="{range .items[*]}$row {.metadata.annotations.windlass\.dev/claims}{\"\\n\"}{end}")
      spared=$(last_before_breaks "$table")
      echo "$table" | head -n "-$BACKUP_KEEP_SNAPSHOTS" | cut -d ' ' -f 1 | grep -vxF "${spared:-/}" | xargs -r kubectl delete volumesnapshots
    }

    trap release EXIT
    trap 'exit 143' TERM
    call before
    if [ ! -e "$files/snapshots.json" ]; then
      for replica in $BACKUP_REPLICAS; do copy_volume "$replica"; done
      release
      exit
    fi
    taken=$(take_snapshots)
    [ ! -e "$files/after-000" ] || until_snapshots '{.status.creationTime}'
    release
    until_snapshots '{.status.readyToUse}=true'
    if [ -n "${BACKUP_COPY_JOB-}" ] && [ "$*" != quick ]; then
      for snapshot in $taken; do copy_snapshot "$snapshot"; done
    fi
    delete_old_snapshots
  snapshots.json: |
    {
      "apiVersion": "v1",
      "kind": "List",
      "items": [
        {
          "apiVersion": "snapshot.storage.k8s.io/v1",
          "kind": "VolumeSnapshot",
          "metadata": {
            "generateName": "data-xai-blockchain-node-0-",
            "namespace": "xai-blockchain",
            "labels": {
              "app.kubernetes.io/name": "node-backup",
              "app.kubernetes.io/instance": "xai-blockchain",
              "app.kubernetes.io/component": "backup",
              "app.kubernetes.io/part-of": "xai-blockchain",
              "app.kubernetes.io/managed-by": "windlass"
            }
          },
          "spec": {
            "source": {
              "persistentVolumeClaimName": "data-xai-blockchain-node-0"
            }
          }
        },
        {
          "apiVersion": "snapshot.storage.k8s.io/v1",
          "kind": "VolumeSnapshot",
          "metadata": {
            "generateName": "data-xai-blockchain-node-1-",
            "namespace": "xai-blockchain",
            "labels": {
              "app.kubernetes.io/name": "node-backup",
              "app.kubernetes.io/instance": "xai-blockchain",
              "app.kubernetes.io/component": "backup",
              "app.kubernetes.io/part-of": "xai-blockchain",
              "app.kubernetes.io/managed-by": "windlass"
            }
          },
          "spec": {
            "source": {
              "persistentVolumeClaimName": "data-xai-blockchain-node-1"
            }
          }
        },
        {
          "apiVersion": "snapshot.storage.k8s.io/v1",
          "kind": "VolumeSnapshot",
          "metadata": {
            "generateName": "data-xai-blockchain-node-2-",
            "namespace": "xai-blockchain",
            "labels": {
              "app.kubernetes.io/name": "node-backup",
              "app.kubernetes.io/instance": "xai-blockchain",
              "app.kubernetes.io/component": "backup",
              "app.kubernetes.io/part-of": "xai-blockchain",
              "app.kubernetes.io/managed-by": "windlass"
            }
          },
          "spec": {
            "source": {
              "persistentVolumeClaimName": "data-xai-blockchain-node-2"
            }
          }
        }
      ]
    }
---
apiVersion: batch/v1
kind: CronJob
metadata:
  name: xai-blockchain-node-backup
  namespace: xai-blockchain
  labels:
    app.kubernetes.io/name: node-backup
    app.kubernetes.io/instance: xai-blockchain
    app.kubernetes.io/component: backup
    app.kubernetes.io/part-of: xai-blockchain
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
            component: node
            app.kubernetes.io/name: node-backup
            app.kubernetes.io/instance: xai-blockchain
            app.kubernetes.io/component: backup
            app.kubernetes.io/part-of: xai-blockchain
            app.kubernetes.io/managed-by: windlass
          annotations:
            kubectl.kubernetes.io/default-container: backup
        spec:
          serviceAccountName: xai-blockchain-node-backup
          automountServiceAccountToken: true
          enableServiceLinks: false
          restartPolicy: Never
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
          - name: backup
            image: registry.example.com/xai/windlass-kubectl:unbuilt
            imagePullPolicy: IfNotPresent
            command:
            - sh
            - /etc/windlass/take-snapshots
            env:
            - name: HOME
              value: /tmp
            - name: BACKUP_REPLICAS
              value: xai-blockchain-node-0 xai-blockchain-node-1 xai-blockchain-node-2
            - name: BACKUP_CONTAINER
              value: node
            - name: BACKUP_LIMIT_SECONDS
              value: "43200"
            - name: BACKUP_SELECTOR
              value: app.kubernetes.io/name=node-backup,app.kubernetes.io/instance=xai-blockchain
            - name: BACKUP_KEEP_SNAPSHOTS
              value: "84"
            - name: BACKUP_COPY_TEMPLATE
              value: xai-blockchain-node-backup-copy
            - name: BACKUP_COPY_JOB
              value: xai-blockchain-node-backup-copy-59da53
            - name: POD_NAME
              valueFrom:
                fieldRef:
                  fieldPath: metadata.name
            - name: POD_UID
              valueFrom:
                fieldRef:
                  fieldPath: metadata.uid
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
              name: xai-blockchain-node-backup-config-37da3293
---
apiVersion: external-secrets.io/v1
kind: ExternalSecret
metadata:
  name: xai-blockchain-node-backup-external-secrets
  namespace: xai-blockchain
  labels:
    app.kubernetes.io/name: node-backup
    app.kubernetes.io/instance: xai-blockchain
    app.kubernetes.io/component: backup
    app.kubernetes.io/part-of: xai-blockchain
    app.kubernetes.io/managed-by: windlass
spec:
  refreshInterval: 1h
  target:
    name: xai-blockchain-node-backup-external-secrets
    creationPolicy: Owner
  data:
  - secretKey: aws-access-key-id
    remoteRef:
      key: xai-blockchain/copies
      property: access-key-id
    sourceRef:
      storeRef:
        name: vault
        kind: ClusterSecretStore
  - secretKey: aws-secret-access-key
    remoteRef:
      key: xai-blockchain/copies
      property: secret-access-key
    sourceRef:
      storeRef:
        name: vault
        kind: ClusterSecretStore
  - secretKey: password
    remoteRef:
      key: xai-blockchain/copies
      property: password
    sourceRef:
      storeRef:
        name: vault
        kind: ClusterSecretStore
---
apiVersion: v1
kind: PodTemplate
metadata:
  name: xai-blockchain-node-backup-copy
  namespace: xai-blockchain
  labels:
    app.kubernetes.io/name: node-backup
    app.kubernetes.io/instance: xai-blockchain
    app.kubernetes.io/component: backup
    app.kubernetes.io/part-of: xai-blockchain
    app.kubernetes.io/managed-by: windlass
template:
  metadata:
    labels:
      component: node
      app.kubernetes.io/name: node-backup
      app.kubernetes.io/instance: xai-blockchain
      app.kubernetes.io/component: backup
      app.kubernetes.io/part-of: xai-blockchain
      app.kubernetes.io/managed-by: windlass
    annotations:
      kubectl.kubernetes.io/default-container: copies
  spec:
    serviceAccountName: xai-blockchain-node-backup
    automountServiceAccountToken: false
    enableServiceLinks: false
    restartPolicy: Never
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
    - name: copies
      image: restic/restic:0.18.1@sha256:5b2c0e7a91d34f68a0c7e1b9d24f8a63c5e09b7d1f4a28c6e3b5d7091a2c4e6f
      imagePullPolicy: IfNotPresent
      command:
      - sh
      - -c
      - |
        set -eu

        data=${COPIES_DATA:-/data}
        empty_mark=.windlass-empty-volume
        mark_host=active-in-$COPIES_ENVIRONMENT
        own_tags=environment=$COPIES_ENVIRONMENT${COPIES_CLUSTER:+,cluster=$COPIES_CLUSTER}
        no_repository=10
        locked=11
        wrong_password=12

        exec 3>&2

        option=
        if [ -n "${COPIES_SSH_HOST-}" ]; then
          printf '* %s\n' "${COPIES_HOST_KEY-}" >"$HOME/known_hosts"
          (umask 077 && { cat "$COPIES_SSH_KEY_FILE" && echo; } >"$HOME/ssh-key")
          cat >"$HOME/sftp" <<'SFTP'
        ssh -i "$HOME/ssh-key" -o UserKnownHostsFile="$HOME/known_hosts" -o BatchMode=yes \
          -p "$COPIES_SSH_PORT" -l "$COPIES_SSH_USER" -s -- "$COPIES_SSH_HOST" sftp || true
        SFTP
          option="--option=sftp.command=sh $HOME/sftp"
        fi

        restic() { command restic --no-cache ${option:+"$option"} "$@"; }

        restic_briefly() { timeout "${COPIES_ANSWER_SECONDS:-60}" restic --no-cache ${option:+"$option"} "$@"; }

        open_repository() {
          opened=0
          restic_briefly --no-lock cat config >/dev/null || opened=$?
          case $opened in
          0 | "$no_repository") ;;
          "$wrong_password") echo 'The password does not open the copies: wrong password.' >&2 ;;
          *)
            case $(restic version) in 'restic 0.1'[0-6].*) restic_briefly init >&2 && return ;; esac
            echo 'The copies cannot be reached: check the destination and its credentials.' >&2
            ;;
          esac
          return "$opened"
        }

        snapshots() {
          status=0
          open_repository 2>&3 || status=$?
          case $status in
          0) restic --no-lock snapshots --json "$@" ;;
          "$no_repository") echo '[]' ;;
          *) return "$status" ;;
          esac
        }

        active_cluster() {
          status=0
          found=$(snapshots --host "$mark_host" --latest 1 2>"$HOME/warnings") || status=$?
          cat "$HOME/warnings" >&2
          [ "$status" = 0 ] || return "$status"
          ! grep -q '^Ignoring' "$HOME/warnings" || return 1
          case $found in '[]' | null) return 0 ;; esac
          printf '%s\n' "$found" | sed -n 's/.*"tags":\["\([^"]*\)".*/\1/p' | grep .
        }

        unlock() {
          { restic_briefly unlock "$@" && restic_briefly unlock "$@"; } 2>/dev/null ||
            echo 'Old locks cannot be removed. Let the destination delete below locks/, or they pile up.'
        }

        backup() {
          status=0
          open_repository || status=$?
          [ "$status" != "$wrong_password" ] || exit "$status"
          [ "$status" = 0 ] || restic_briefly init >/dev/null
          unlock
          cd "$data"
          excluded=$(find "$PWD" -mindepth 1 -maxdepth 1 -name lost+found ! -user "$(id -u)")
          if [ -z "$(find "$PWD" -mindepth 1 -maxdepth 1 ! -path "$excluded")" ]; then
            cd "$(mktemp -d)"
            touch "$empty_mark"
          fi
          for _ in $(seq 100); do
            status=0
            restic backup --host "$1" --time "$2" --tag "windlass,format=1,$own_tags" ${excluded:+"--exclude=$excluded"} . \
              >"$HOME/output" || status=$?
            [ "$status" = "$locked" ] || break
            echo "Waiting for a lock on the copies, which another machine holds. If it is gone, run \`restic unlock --remove-all\`."
            sleep 20
            unlock
          done
          if [ "$status" != 0 ]; then
            discard_incomplete
            exit 1
          fi
          cat "$HOME/output"
          [ -z "${COPIES_KEEP_DAYS-}" ] || delete_old "$1" "$3"
        }

        discard_incomplete() {
          partial=$(sed -n 's/^snapshot \(.*\) saved$/\1/p' "$HOME/output")
          [ -n "$partial" ] || return 0
          echo incomplete | restic backup --stdin --tag "windlass,incomplete=$partial" >/dev/null || true
          [ -z "${COPIES_KEEP_DAYS-}" ] || restic forget "$partial" >/dev/null || true
        }

        copies_between() {
          table=$(restic --no-lock snapshots --compact --host "$1" --tag "$2,$own_tags") || return
          printf '%s\n' "$table" | awk -v from="$3" -v until="$4" '{ time = $2 " " $3 } time ~ /^[0-9]+-/ && time >= from && time < until { print $1 }'
        }

        spare_before_break() {
          days=$(printf '%s\n' "$COPIES_KEEP_DAYS" $((COPIES_KEEP_WEEKS * 7)) $((COPIES_KEEP_MONTHS * 31)) | sort -n | tail -n 1)
          oldest=$(date -u -d "@$(($(date +%s) - days * 86400))" '+%F %T') || return
          expired=$(copies_between "$1" before-break '' "$oldest") || return
          [ -z "$expired" ] || restic tag --quiet --remove before-break $expired || return
          earlier=$(copies_between "$1" windlass "$oldest" "$2") || return
          [ -n "$earlier" ] || return 0
          entries=$(restic --no-lock snapshots --json) || return
          last=
          for id in $earlier; do
            case $entries in *"incomplete=$id"*) ;; *) last=$id ;; esac
          done
          [ -z "$last" ] || restic tag --quiet --add before-break "$last"
        }

        delete_old() {
          status=0
          spare_before_break "$1" "$2" &&
            restic forget --host "$1" --tag "windlass,$own_tags" --group-by host,tags --keep-within 2d --keep-daily "$COPIES_KEEP_DAYS" \
              --keep-weekly "$COPIES_KEEP_WEEKS" --keep-monthly "$COPIES_KEEP_MONTHS" --keep-tag held --keep-tag before-break --prune || status=$?
          [ "$status" = "$locked" ] || return "$status"
          echo 'The copy is complete. Old copies are deleted next time, because another machine holds a lock.'
        }

        guard() {
          [ "$NAMESPACE" = "$2" ] || return 0
          until cluster=$(active_cluster); do
            [ $? != "$wrong_password" ] || exit "$wrong_password"
            echo 'Waiting until the copies say which cluster is active.'
            sleep 5
          done
          [ "${cluster:-$1}" = "$1" ] || { echo "$cluster has taken over; this data is outdated" && exit 1; }
        }

        case $1 in
        backup) backup "$2" "$3" "${4-}" ;;
        list) snapshots --tag windlass ;;
        tag) [ -z "${COPIES_KEEP_DAYS-}" ] || restic "$@" ;;
        restore)
          open_repository
          sparse=
          case $(restic restore --help) in *--sparse*) sparse=--sparse ;; esac
          restic --no-lock restore "$2" ${sparse:+"$sparse"} --exclude "/$empty_mark" --target "$data"
          ;;
        mark)
          open_repository
          unlock --remove-all
          echo "$2" | restic backup --stdin --host "$mark_host" --tag "$2"
          ;;
        active)
          active_cluster 2>"$HOME/errors" 3>&2 || { cat "$HOME/errors" >&2 && exit 1; }
          ;;
        guard) guard "$2" "$3" ;;
        *) echo "Unknown command $1." >&2 && exit 64 ;;
        esac
      - copies
      args:
      - backup
      - the-claim
      - the-time
      env:
      - name: HOME
        value: /tmp
      - name: COPIES_ENVIRONMENT
        value: production
      - name: RESTIC_REPOSITORY
        value: s3:https://s3.example.com/xai-copies/xai-blockchain-node-backup
      - name: RESTIC_PASSWORD_FILE
        value: /run/secrets/windlass/password
      - name: COPIES_KEEP_DAYS
        value: "14"
      - name: COPIES_KEEP_WEEKS
        value: "8"
      - name: COPIES_KEEP_MONTHS
        value: "12"
      - name: AWS_ACCESS_KEY_ID
        valueFrom:
          secretKeyRef:
            name: xai-blockchain-node-backup-external-secrets
            key: aws-access-key-id
      - name: AWS_SECRET_ACCESS_KEY
        valueFrom:
          secretKeyRef:
            name: xai-blockchain-node-backup-external-secrets
            key: aws-secret-access-key
      resources:
        requests:
          cpu: 100m
          memory: 256Mi
          ephemeral-storage: 64Mi
        limits:
          cpu: "2"
          memory: 2Gi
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
      - name: data
        mountPath: /data
    volumes:
    - name: tmp
      emptyDir:
        sizeLimit: 256Mi
    - name: secrets
      projected:
        defaultMode: 288
        sources:
        - secret:
            name: xai-blockchain-node-backup-external-secrets
            items:
            - key: aws-access-key-id
              path: aws-access-key-id
            - key: aws-secret-access-key
              path: aws-secret-access-key
            - key: password
              path: password
    - name: data
      ephemeral:
        volumeClaimTemplate:
          spec:
            accessModes:
            - ReadWriteOnce
            storageClassName: fast-temporary
            resources:
              requests:
                storage: 100Gi
            dataSource:
              apiGroup: snapshot.storage.k8s.io
              kind: VolumeSnapshot
              name: the-snapshot
---
apiVersion: autoscaling/v2
kind: HorizontalPodAutoscaler
metadata:
  name: xai-blockchain-node
  namespace: xai-blockchain
  labels:
    app.kubernetes.io/name: node
    app.kubernetes.io/instance: xai-blockchain
    app.kubernetes.io/component: chain
    app.kubernetes.io/part-of: xai-blockchain
    app.kubernetes.io/managed-by: windlass
spec:
  scaleTargetRef:
    apiVersion: apps/v1
    kind: StatefulSet
    name: xai-blockchain-node
  minReplicas: 3
  maxReplicas: 10
  metrics:
  - type: Resource
    resource:
      name: cpu
      target:
        type: Utilization
        averageUtilization: 70
  - type: Resource
    resource:
      name: memory
      target:
        type: Utilization
        averageUtilization: 75
  - type: Pods
    pods:
      metric:
        name: blockchain_peer_pressure
      target:
        type: AverageValue
        averageValue: "1"
  - type: Pods
    pods:
      metric:
        name: blockchain_synced_lag_blocks
      target:
        type: AverageValue
        averageValue: "10"
  - type: Pods
    pods:
      metric:
        name: blockchain_tx_pool_size
      target:
        type: AverageValue
        averageValue: "500"
  behavior:
    scaleUp:
      stabilizationWindowSeconds: 0
      selectPolicy: Max
      policies:
      - type: Percent
        value: 50
        periodSeconds: 60
      - type: Pods
        value: 2
        periodSeconds: 60
    scaleDown:
      stabilizationWindowSeconds: 300
      selectPolicy: Min
      policies:
      - type: Percent
        value: 50
        periodSeconds: 120
      - type: Pods
        value: 1
        periodSeconds: 120
---
apiVersion: monitoring.coreos.com/v1
kind: ServiceMonitor
metadata:
  name: xai-blockchain-node
  namespace: xai-blockchain
  labels:
    app.kubernetes.io/name: monitoring
    app.kubernetes.io/instance: xai-blockchain
    app.kubernetes.io/component: monitoring
    app.kubernetes.io/part-of: xai-blockchain
    app.kubernetes.io/managed-by: windlass
    release: prometheus
spec:
  selector:
    matchLabels:
      windlass.dev/component: node
  namespaceSelector:
    matchNames:
    - xai-blockchain
  endpoints:
  - port: metrics
    path: /metrics
    interval: 15s
    relabelings:
    - action: keep
      sourceLabels:
      - __meta_kubernetes_service_name
      regex: xai-blockchain-metrics
---
apiVersion: monitoring.coreos.com/v1
kind: PrometheusRule
metadata:
  name: xai-blockchain-monitoring
  namespace: xai-blockchain
  labels:
    app.kubernetes.io/name: monitoring
    app.kubernetes.io/instance: xai-blockchain
    app.kubernetes.io/component: monitoring
    app.kubernetes.io/part-of: xai-blockchain
    app.kubernetes.io/managed-by: windlass
    release: prometheus
spec:
  groups:
  - name: xai-blockchain-recorded
    interval: 15s
    rules:
    - record: container:cpu_usage_of_limit:ratio
      expr: sum by (namespace, pod, container) (rate(container_cpu_usage_seconds_total{namespace="xai-blockchain",pod=~"xai-blockchain-.+",container!=""}[5m])) / max by (namespace, pod, container) (kube_pod_container_resource_limits{namespace="xai-blockchain",pod=~"xai-blockchain-.+",resource="cpu"})
    - record: container:memory_working_set_of_limit:ratio
      expr: sum by (namespace, pod, container) (container_memory_working_set_bytes{namespace="xai-blockchain",pod=~"xai-blockchain-.+",container!=""}) / max by (namespace, pod, container) (kube_pod_container_resource_limits{namespace="xai-blockchain",pod=~"xai-blockchain-.+",resource="memory"})
    - record: claim:volume_used:ratio
      expr: max by (namespace, persistentvolumeclaim) (kubelet_volume_stats_used_bytes{namespace="xai-blockchain",persistentvolumeclaim=~"(.+-)?xai-blockchain-.+"}) / max by (namespace, persistentvolumeclaim) (kubelet_volume_stats_capacity_bytes{namespace="xai-blockchain",persistentvolumeclaim=~"(.+-)?xai-blockchain-.+"})
    - record: claim:volume_used_bytes:deriv6h
      expr: max by (namespace, persistentvolumeclaim) (deriv(kubelet_volume_stats_used_bytes{namespace="xai-blockchain",persistentvolumeclaim=~"(.+-)?xai-blockchain-.+"}[6h]))
    - record: claim:volume_until_full:days
      expr: max by (namespace, persistentvolumeclaim) (kubelet_volume_stats_available_bytes{namespace="xai-blockchain",persistentvolumeclaim=~"(.+-)?xai-blockchain-.+"}) / (max by (namespace, persistentvolumeclaim) (deriv(kubelet_volume_stats_used_bytes{namespace="xai-blockchain",persistentvolumeclaim=~"(.+-)?xai-blockchain-.+"}[6h])) > 0) / 86400
    - record: pod:blockchain_peer_pressure:ratio
      expr: clamp_max(45 / max by (namespace, pod) (blockchain_connected_peers{namespace="xai-blockchain",pod=~"xai-blockchain-node-([0-9]+|[a-z0-9]+-[a-z0-9]{5})"}), 2) and (max by (namespace, pod) (blockchain_connected_peers{namespace="xai-blockchain",pod=~"xai-blockchain-node-([0-9]+|[a-z0-9]+-[a-z0-9]{5})"}) < 45 and max by (namespace, pod) (blockchain_known_peers{namespace="xai-blockchain",pod=~"xai-blockchain-node-([0-9]+|[a-z0-9]+-[a-z0-9]{5})"}) >= 45) or max by (namespace, pod) (blockchain_known_peers{namespace="xai-blockchain",pod=~"xai-blockchain-node-([0-9]+|[a-z0-9]+-[a-z0-9]{5})"}) * 0
    - record: pod:blockchain_synced_lag:blocks
      expr: max by (namespace, pod) (blockchain_block_sync_lag{namespace="xai-blockchain",pod=~"xai-blockchain-node-([0-9]+|[a-z0-9]+-[a-z0-9]{5})"}) and max by (namespace, pod) (blockchain_synced{namespace="xai-blockchain",pod=~"xai-blockchain-node-([0-9]+|[a-z0-9]+-[a-z0-9]{5})"}) == 1
  - name: xai-blockchain-workloads
    rules:
    - alert: ComponentUnavailable
      expr: max by (namespace, deployment) (kube_deployment_status_replicas_available{namespace="xai-blockchain",deployment=~"xai-blockchain-.+"}) == 0 and max by (namespace, deployment) (kube_deployment_spec_replicas{namespace="xai-blockchain",deployment=~"xai-blockchain-.+"}) > 0 or max by (namespace, statefulset) (kube_statefulset_status_replicas_ready{namespace="xai-blockchain",statefulset=~"xai-blockchain-.+"}) == 0 and max by (namespace, statefulset) (kube_statefulset_replicas{namespace="xai-blockchain",statefulset=~"xai-blockchain-.+"}) > 0
      for: 2m
      labels:
        severity: critical
        stack: xai-blockchain
        namespace: xai-blockchain
      annotations:
        summary: No replica of {{ $labels.deployment }}{{ $labels.statefulset }} is ready
        description: The component is completely unavailable.
        runbook_url: "{{ $externalURL }}/alerts?search=ComponentUnavailable"
        runbook: docs/runbooks/component-unavailable.md
    - alert: PodNotReady
      expr: max by (namespace, pod) (kube_pod_status_ready{namespace="xai-blockchain",pod=~"xai-blockchain-.+",condition="true"} == 0) unless on (namespace, pod) max by (namespace, pod) (kube_pod_status_phase{namespace="xai-blockchain",pod=~"xai-blockchain-.+",phase=~"Succeeded|Failed"} == 1)
      for: 15m
      labels:
        severity: warning
        stack: xai-blockchain
        namespace: xai-blockchain
      annotations:
        summary: Pod {{ $labels.pod }} has not been ready for 15 minutes
        description: It does not start or is not ready, so one replica is missing.
        runbook_url: "{{ $externalURL }}/alerts?search=PodNotReady"
        runbook: docs/runbooks/pod-not-ready.md
    - alert: PodMissing
      expr: max by (namespace, deployment) (kube_deployment_status_replicas{namespace="xai-blockchain",deployment=~"xai-blockchain-.+"}) < max by (namespace, deployment) (kube_deployment_spec_replicas{namespace="xai-blockchain",deployment=~"xai-blockchain-.+"}) or max by (namespace, statefulset) (kube_statefulset_status_replicas{namespace="xai-blockchain",statefulset=~"xai-blockchain-.+"}) < max by (namespace, statefulset) (kube_statefulset_replicas{namespace="xai-blockchain",statefulset=~"xai-blockchain-.+"})
      for: 5m
      labels:
        severity: warning
        stack: xai-blockchain
        namespace: xai-blockchain
      annotations:
        summary: "{{ $labels.deployment }}{{ $labels.statefulset }} has only {{ $value }} of its pods"
        description: "Kubernetes cannot create a pod: a quota, an admission policy or a missing service account prevents it."
        runbook_url: "{{ $externalURL }}/alerts?search=PodMissing"
        runbook: docs/runbooks/pod-missing.md
    - alert: ContainerRestarting
      expr: sum by (namespace, pod, container) (increase(kube_pod_container_status_restarts_total{namespace="xai-blockchain",pod=~"xai-blockchain-.+"}[1h])) >= 3
      for: 1m
      labels:
        severity: warning
        stack: xai-blockchain
        namespace: xai-blockchain
      annotations:
        summary: Container {{ $labels.container }} of {{ $labels.pod }} restarted {{ $value | humanize }} times in an hour
        description: It crashes, exceeds its memory limit, or fails its live probe.
        runbook_url: "{{ $externalURL }}/alerts?search=ContainerRestarting"
        runbook: docs/runbooks/container-restarting.md
    - alert: ContainerCpuHigh
      expr: container:cpu_usage_of_limit:ratio{namespace="xai-blockchain",pod=~"xai-blockchain-.+"} > 0.9
      for: 5m
      labels:
        severity: warning
        stack: xai-blockchain
        namespace: xai-blockchain
      annotations:
        summary: Container {{ $labels.container }} of {{ $labels.pod }} uses {{ $value | humanizePercentage }} of its CPU
        description: At its limit it is throttled, and everything it does takes longer.
        runbook_url: "{{ $externalURL }}/alerts?search=ContainerCpuHigh"
        runbook: docs/runbooks/container-cpu-high.md
    - alert: ContainerMemoryHigh
      expr: container:memory_working_set_of_limit:ratio{namespace="xai-blockchain",pod=~"xai-blockchain-.+"} > 0.9
      for: 5m
      labels:
        severity: warning
        stack: xai-blockchain
        namespace: xai-blockchain
      annotations:
        summary: Container {{ $labels.container }} of {{ $labels.pod }} uses {{ $value | humanizePercentage }} of its memory
        description: At its limit it is killed.
        runbook_url: "{{ $externalURL }}/alerts?search=ContainerMemoryHigh"
        runbook: docs/runbooks/container-memory-high.md
    - alert: VolumeFillingUp
      expr: claim:volume_used:ratio{namespace="xai-blockchain",persistentvolumeclaim=~"(.+-)?xai-blockchain-.+"} > 0.85
      for: 5m
      labels:
        severity: warning
        stack: xai-blockchain
        namespace: xai-blockchain
      annotations:
        summary: Volume {{ $labels.persistentvolumeclaim }} is {{ $value | humanizePercentage }} full
        description: Enlarge the volume before it is full.
        runbook_url: "{{ $externalURL }}/alerts?search=VolumeFillingUp"
        runbook: docs/runbooks/volume-filling-up.md
    - alert: VolumeAlmostFull
      expr: claim:volume_used:ratio{namespace="xai-blockchain",persistentvolumeclaim=~"(.+-)?xai-blockchain-.+"} > 0.95
      for: 1m
      labels:
        severity: critical
        stack: xai-blockchain
        namespace: xai-blockchain
      annotations:
        summary: Volume {{ $labels.persistentvolumeclaim }} is {{ $value | humanizePercentage }} full
        description: When it is full, every program that writes to it stops working.
        runbook_url: "{{ $externalURL }}/alerts?search=VolumeAlmostFull"
        runbook: docs/runbooks/volume-almost-full.md
    - alert: VolumeFullSoon
      expr: min by (namespace, persistentvolumeclaim) (predict_linear(kubelet_volume_stats_available_bytes{namespace="xai-blockchain",persistentvolumeclaim=~"(.+-)?xai-blockchain-.+"}[6h], 345600)) < 0 and on (namespace, persistentvolumeclaim) claim:volume_used:ratio{namespace="xai-blockchain",persistentvolumeclaim=~"(.+-)?xai-blockchain-.+"} > 0.5
      for: 60m
      labels:
        severity: warning
        stack: xai-blockchain
        namespace: xai-blockchain
      annotations:
        summary: Volume {{ $labels.persistentvolumeclaim }} will be full within 4 days
        description: At the growth rate of the last 6 hours.
        runbook_url: "{{ $externalURL }}/alerts?search=VolumeFullSoon"
        runbook: docs/runbooks/volume-full-soon.md
    - alert: AutoscalerAtMaximum
      expr: max by (namespace, horizontalpodautoscaler) (kube_horizontalpodautoscaler_status_desired_replicas{namespace="xai-blockchain",horizontalpodautoscaler=~"xai-blockchain-.+"}) >= max by (namespace, horizontalpodautoscaler) (kube_horizontalpodautoscaler_spec_max_replicas{namespace="xai-blockchain",horizontalpodautoscaler=~"xai-blockchain-.+"}) unless max by (namespace, horizontalpodautoscaler) (kube_horizontalpodautoscaler_spec_min_replicas{namespace="xai-blockchain",horizontalpodautoscaler=~"xai-blockchain-.+"}) == max by (namespace, horizontalpodautoscaler) (kube_horizontalpodautoscaler_spec_max_replicas{namespace="xai-blockchain",horizontalpodautoscaler=~"xai-blockchain-.+"})
      for: 30m
      labels:
        severity: warning
        stack: xai-blockchain
        namespace: xai-blockchain
      annotations:
        summary: "{{ $labels.horizontalpodautoscaler }} has been at its maximum of {{ $value }} replicas for 30 minutes"
        description: Additional load gets no additional replicas.
        runbook_url: "{{ $externalURL }}/alerts?search=AutoscalerAtMaximum"
        runbook: docs/runbooks/autoscaler-at-maximum.md
  - name: xai-blockchain-node
    rules:
    - alert: ChainNodeDown
      expr: max by (namespace, pod) (up{namespace="xai-blockchain",pod=~"xai-blockchain-node-([0-9]+|[a-z0-9]+-[a-z0-9]{5})"} == 0) or max by (namespace, pod) (kube_pod_status_phase{namespace="xai-blockchain",pod=~"xai-blockchain-node-([0-9]+|[a-z0-9]+-[a-z0-9]{5})",phase=~"Pending|Failed|Unknown"} == 1)
      for: 2m
      labels:
        severity: critical
        stack: xai-blockchain
        component: node
        namespace: xai-blockchain
      annotations:
        summary: Node {{ $labels.pod }} does not answer
        description: Its metrics have been unavailable for 2 minutes, or its pod is not running. Losing another node may lose the quorum.
        runbook_url: "{{ $externalURL }}/alerts?search=ChainNodeDown"
        runbook: docs/runbooks/chain-node-down.md
    - alert: ChainPartitioned
      expr: sum by (namespace) (max by (namespace, pod) (up{namespace="xai-blockchain",pod=~"xai-blockchain-node-([0-9]+|[a-z0-9]+-[a-z0-9]{5})"})) < 2 or absent(up{namespace="xai-blockchain",pod=~"xai-blockchain-node-([0-9]+|[a-z0-9]+-[a-z0-9]{5})"})
      for: 5m
      labels:
        severity: critical
        stack: xai-blockchain
        component: node
        namespace: xai-blockchain
      annotations:
        summary: Fewer than 2 nodes of the chain are up
        description: "The remaining node has no peers: its blocks may be discarded when the others return."
        runbook_url: "{{ $externalURL }}/alerts?search=ChainPartitioned"
        runbook: docs/runbooks/chain-partitioned.md
    - alert: ChainPeersLow
      expr: max by (namespace, pod) (blockchain_connected_peers{namespace="xai-blockchain",pod=~"xai-blockchain-node-([0-9]+|[a-z0-9]+-[a-z0-9]{5})"}) < 2
      for: 5m
      labels:
        severity: warning
        stack: xai-blockchain
        component: node
        namespace: xai-blockchain
      annotations:
        summary: Node {{ $labels.pod }} has {{ $value }} peers
        description: With fewer than 2 peers, losing one connection isolates the node.
        runbook_url: "{{ $externalURL }}/alerts?search=ChainPeersLow"
        runbook: docs/runbooks/chain-peers-low.md
    - alert: ChainStalled
      expr: time() - max by (namespace) (blockchain_head_timestamp_seconds{namespace="xai-blockchain",pod=~"xai-blockchain-node-([0-9]+|[a-z0-9]+-[a-z0-9]{5})"}) > 600
      for: 1m
      labels:
        severity: critical
        stack: xai-blockchain
        component: node
        namespace: xai-blockchain
      annotations:
        summary: No block for {{ humanizeDuration $value }}
        description: No node has a newer block, so no transactions are confirmed.
        runbook_url: "{{ $externalURL }}/alerts?search=ChainStalled"
        runbook: docs/runbooks/chain-stalled.md
    - alert: ChainForked
      expr: count by (namespace) (max by (namespace, height) (blockchain_checkpoint_hash{namespace="xai-blockchain",pod=~"xai-blockchain-node-([0-9]+|[a-z0-9]+-[a-z0-9]{5})"}) != min by (namespace, height) (blockchain_checkpoint_hash{namespace="xai-blockchain",pod=~"xai-blockchain-node-([0-9]+|[a-z0-9]+-[a-z0-9]{5})"}))
      for: 2m
      labels:
        severity: critical
        stack: xai-blockchain
        component: node
        namespace: xai-blockchain
      annotations:
        summary: Nodes have different blocks at {{ $value }} of the compared heights
        description: "The chain has forked: a transaction confirmed on one branch may be missing on the other."
        runbook_url: "{{ $externalURL }}/alerts?search=ChainForked"
        runbook: docs/runbooks/chain-forked.md
    - alert: ChainNodeBehind
      expr: max by (namespace, pod) (pod:blockchain_synced_lag:blocks{namespace="xai-blockchain",pod=~"xai-blockchain-node-([0-9]+|[a-z0-9]+-[a-z0-9]{5})"}) > 10
      for: 10m
      labels:
        severity: warning
        stack: xai-blockchain
        component: node
        namespace: xai-blockchain
      annotations:
        summary: Node {{ $labels.pod }} is {{ $value }} blocks behind
        description: The node was synced and has fallen behind, so its answers are out of date.
        runbook_url: "{{ $externalURL }}/alerts?search=ChainNodeBehind"
        runbook: docs/runbooks/chain-node-behind.md
    - alert: ChainPoolStuck
      expr: max by (namespace) (min_over_time(blockchain_tx_pool_size{namespace="xai-blockchain",pod=~"xai-blockchain-node-([0-9]+|[a-z0-9]+-[a-z0-9]{5})"}[10m])) >= 20 and on (namespace) sum by (namespace) (increase(blockchain_tx_processed_total{namespace="xai-blockchain",pod=~"xai-blockchain-node-([0-9]+|[a-z0-9]+-[a-z0-9]{5})"}[10m])) == 0
      for: 5m
      labels:
        severity: warning
        stack: xai-blockchain
        component: node
        namespace: xai-blockchain
      annotations:
        summary: "{{ $value }} transactions are pending, and none was executed for 10 minutes"
        description: No block includes the pending transactions.
        runbook_url: "{{ $externalURL }}/alerts?search=ChainPoolStuck"
        runbook: docs/runbooks/chain-pool-stuck.md
    - alert: ChainValidationErrors
      expr: sum by (namespace, pod) (rate(blockchain_validation_errors_total{namespace="xai-blockchain",pod=~"xai-blockchain-node-([0-9]+|[a-z0-9]+-[a-z0-9]{5})"}[5m])) * 60 > 10
      for: 10m
      labels:
        severity: warning
        stack: xai-blockchain
        component: node
        namespace: xai-blockchain
      annotations:
        summary: Node {{ $labels.pod }} rejects {{ $value | humanize }} blocks and transactions per minute
        description: A peer or client sends invalid data, or this node has different rules than the others.
        runbook_url: "{{ $externalURL }}/alerts?search=ChainValidationErrors"
        runbook: docs/runbooks/chain-validation-errors.md
    - alert: ChainConsensusFailures
      expr: sum by (namespace, pod) (increase(blockchain_consensus_failures_total{namespace="xai-blockchain",pod=~"xai-blockchain-node-([0-9]+|[a-z0-9]+-[a-z0-9]{5})"}[10m])) > 0
      for: 1m
      labels:
        severity: critical
        stack: xai-blockchain
        component: node
        namespace: xai-blockchain
      annotations:
        summary: Node {{ $labels.pod }} rejected blocks because of their proof of work or difficulty
        description: "A peer mines with different consensus rules, by mistake or as an attack: the chain may fork."
        runbook_url: "{{ $externalURL }}/alerts?search=ChainConsensusFailures"
        runbook: docs/runbooks/chain-consensus-failures.md
    - alert: ComponentMissing
      expr: absent(kube_deployment_spec_replicas{namespace="xai-blockchain",deployment="xai-blockchain-node"} > 0 or kube_statefulset_replicas{namespace="xai-blockchain",statefulset="xai-blockchain-node"} > 0) and on () count(kube_pod_status_phase)
      for: 10m
      labels:
        severity: critical
        stack: xai-blockchain
        component: node
        namespace: xai-blockchain
      annotations:
        summary: xai-blockchain-node was deleted or scaled to zero
        description: The component is completely unavailable, and nothing starts it again.
        runbook_url: "{{ $externalURL }}/alerts?search=ComponentMissing"
        runbook: docs/runbooks/component-missing.md
    - alert: CronJobMissing
      expr: absent(kube_cronjob_created{namespace="xai-blockchain",cronjob="xai-blockchain-node-backup"}) and on () count(kube_pod_status_phase)
      for: 10m
      labels:
        severity: warning
        stack: xai-blockchain
        component: node
        namespace: xai-blockchain
      annotations:
        summary: The CronJob xai-blockchain-node-backup was deleted
        description: It no longer runs, and no other alert reports that.
        runbook_url: "{{ $externalURL }}/alerts?search=CronJobMissing"
        runbook: docs/runbooks/cron-job-missing.md
    - alert: BackupTooOld
      expr: time() - (max by (namespace, cronjob) (kube_cronjob_status_last_successful_time{namespace="xai-blockchain",cronjob="xai-blockchain-node-backup"}) or max by (namespace, cronjob) (kube_cronjob_created{namespace="xai-blockchain",cronjob="xai-blockchain-node-backup"})) > 43200
      for: 10m
      labels:
        severity: critical
        stack: xai-blockchain
        component: node
        namespace: xai-blockchain
      annotations:
        summary: The last backup of {{ $labels.cronjob }} is {{ $value | humanizeDuration }} old
        description: The recovery point objective is 12 hours.
        runbook_url: "{{ $externalURL }}/alerts?search=BackupTooOld"
        runbook: docs/runbooks/backup-too-old.md
    - alert: BackupFailed
      expr: (max by (namespace, cronjob) (kube_cronjob_status_last_successful_time{namespace="xai-blockchain",cronjob="xai-blockchain-node-backup"}) or max by (namespace, cronjob) (kube_cronjob_created{namespace="xai-blockchain",cronjob="xai-blockchain-node-backup"})) < on (namespace) group_left () max by (namespace) (kube_job_status_start_time{namespace="xai-blockchain",job_name=~"xai-blockchain-node-backup-[0-9]+"} and on (job_name) kube_job_status_failed{namespace="xai-blockchain",job_name=~"xai-blockchain-node-backup-[0-9]+"} > 0)
      for: 10m
      labels:
        severity: warning
        stack: xai-blockchain
        component: node
        namespace: xai-blockchain
      annotations:
        summary: The last run of {{ $labels.cronjob }} failed
        description: The destination may be full, a password wrong, or the snapshot class missing.
        runbook_url: "{{ $externalURL }}/alerts?search=BackupFailed"
        runbook: docs/runbooks/backup-failed.md
    - alert: BackupNotProven
      expr: time() - (max by (namespace) (kube_lease_renew_time{namespace="xai-blockchain",lease="xai-blockchain-node-backup-drill"}) or on (namespace) max by (namespace, cronjob) (kube_cronjob_created{namespace="xai-blockchain",cronjob="xai-blockchain-node-backup"})) > 3024000
      for: 10m
      labels:
        severity: warning
        stack: xai-blockchain
        component: node
        namespace: xai-blockchain
      annotations:
        summary: The last drill of xai-blockchain-node-backup failed, or there was none for 35 days
        description: It is not known whether the backups can be restored within their objectives.
        runbook_url: "{{ $externalURL }}/alerts?search=BackupNotProven"
        runbook: docs/runbooks/backup-not-proven.md
  - name: xai-blockchain-watcher
    rules:
    - alert: ComponentMissing
      expr: absent(kube_deployment_spec_replicas{namespace="xai-blockchain",deployment="xai-blockchain-watcher"} > 0 or kube_statefulset_replicas{namespace="xai-blockchain",statefulset="xai-blockchain-watcher"} > 0) and on () count(kube_pod_status_phase)
      for: 10m
      labels:
        severity: critical
        stack: xai-blockchain
        component: watcher
        namespace: xai-blockchain
      annotations:
        summary: xai-blockchain-watcher was deleted or scaled to zero
        description: The component is completely unavailable, and nothing starts it again.
        runbook_url: "{{ $externalURL }}/alerts?search=ComponentMissing"
        runbook: docs/runbooks/component-missing.md
---
apiVersion: monitoring.coreos.com/v1alpha1
kind: AlertmanagerConfig
metadata:
  name: xai-blockchain-monitoring
  namespace: xai-blockchain
  labels:
    app.kubernetes.io/name: monitoring
    app.kubernetes.io/instance: xai-blockchain
    app.kubernetes.io/component: monitoring
    app.kubernetes.io/part-of: xai-blockchain
    app.kubernetes.io/managed-by: windlass
    release: prometheus
spec:
  route:
    receiver: slack
    groupBy:
    - alertname
    - stack
    - component
    groupWait: 30s
    groupInterval: 5m
    repeatInterval: 4h
  receivers:
  - name: slack
    slackConfigs:
    - apiURL:
        name: alerting
        key: slack-webhook
      channel: "#xai-alerts"
      sendResolved: true
      title: "{{ .Status | toUpper }} {{ .CommonLabels.alertname }} ({{ .CommonLabels.stack }})"
      text: |-
        {{ range .Alerts }}{{ .Annotations.summary }}: {{ .Annotations.runbook_url }}
        {{ end }}
  inhibitRules:
  - sourceMatch:
    - name: alertname
      value: ChainPartitioned
      matchType: "="
    targetMatch:
    - name: alertname
      value: ChainNodeDown|ChainPeersLow|ChainStalled|ChainPoolStuck
      matchType: =~
    equal:
    - namespace
    - stack
  - sourceMatch:
    - name: alertname
      value: ChainStalled
      matchType: "="
    targetMatch:
    - name: alertname
      value: ChainPoolStuck
      matchType: =~
    equal:
    - namespace
    - stack
  - sourceMatch:
    - name: alertname
      value: ChainNodeDown
      matchType: "="
    targetMatch:
    - name: alertname
      value: PodNotReady
      matchType: =~
    equal:
    - namespace
    - stack
    - pod
  - sourceMatch:
    - name: alertname
      value: CacheDown
      matchType: "="
    targetMatch:
    - name: alertname
      value: DetectorCacheHitRateLow
      matchType: =~
    equal:
    - namespace
    - stack
  - sourceMatch:
    - name: alertname
      value: VolumeAlmostFull
      matchType: "="
    targetMatch:
    - name: alertname
      value: VolumeFillingUp|VolumeFullSoon
      matchType: =~
    equal:
    - namespace
    - stack
    - persistentvolumeclaim
---
apiVersion: monitoring.coreos.com/v1alpha1
kind: AlertmanagerConfig
metadata:
  name: xai-blockchain-monitoring-pagerduty
  namespace: xai-blockchain
  labels:
    app.kubernetes.io/name: monitoring
    app.kubernetes.io/instance: xai-blockchain
    app.kubernetes.io/component: monitoring
    app.kubernetes.io/part-of: xai-blockchain
    app.kubernetes.io/managed-by: windlass
    release: prometheus
spec:
  route:
    receiver: pagerduty
    groupBy:
    - alertname
    - stack
    - component
    groupWait: 30s
    groupInterval: 5m
    repeatInterval: 4h
    matchers:
    - name: severity
      value: critical
      matchType: "="
  receivers:
  - name: pagerduty
    pagerdutyConfigs:
    - routingKey:
        name: alerting
        key: pagerduty-key
      sendResolved: true
      severity: "{{ .CommonLabels.severity }}"
      description: "{{ .CommonLabels.alertname }} ({{ .CommonLabels.stack }}): {{ .CommonAnnotations.summary }}"
      details:
      - key: runbook
        value: "{{ .CommonAnnotations.runbook_url }}"
  inhibitRules:
  - sourceMatch:
    - name: alertname
      value: ChainPartitioned
      matchType: "="
    targetMatch:
    - name: alertname
      value: ChainNodeDown|ChainPeersLow|ChainStalled|ChainPoolStuck
      matchType: =~
    equal:
    - namespace
    - stack
  - sourceMatch:
    - name: alertname
      value: ChainStalled
      matchType: "="
    targetMatch:
    - name: alertname
      value: ChainPoolStuck
      matchType: =~
    equal:
    - namespace
    - stack
  - sourceMatch:
    - name: alertname
      value: ChainNodeDown
      matchType: "="
    targetMatch:
    - name: alertname
      value: PodNotReady
      matchType: =~
    equal:
    - namespace
    - stack
    - pod
  - sourceMatch:
    - name: alertname
      value: CacheDown
      matchType: "="
    targetMatch:
    - name: alertname
      value: DetectorCacheHitRateLow
      matchType: =~
    equal:
    - namespace
    - stack
  - sourceMatch:
    - name: alertname
      value: VolumeAlmostFull
      matchType: "="
    targetMatch:
    - name: alertname
      value: VolumeFillingUp|VolumeFullSoon
      matchType: =~
    equal:
    - namespace
    - stack
    - persistentvolumeclaim
---
apiVersion: v1
kind: ConfigMap
metadata:
  name: xai-blockchain-monitoring-adapter
  namespace: xai-blockchain
  labels:
    app.kubernetes.io/name: monitoring
    app.kubernetes.io/instance: xai-blockchain
    app.kubernetes.io/component: monitoring
    app.kubernetes.io/part-of: xai-blockchain
    app.kubernetes.io/managed-by: windlass
data:
  config.yaml: |
    rules:
    - seriesQuery: pod:blockchain_peer_pressure:ratio{namespace!="",pod!=""}
      resources:
        overrides:
          namespace:
            resource: namespace
          pod:
            resource: pod
      name:
        as: blockchain_peer_pressure
      metricsQuery: max(<<.Series>>{<<.LabelMatchers>>}) by (<<.GroupBy>>)
    - seriesQuery: pod:blockchain_synced_lag:blocks{namespace!="",pod!=""}
      resources:
        overrides:
          namespace:
            resource: namespace
          pod:
            resource: pod
      name:
        as: blockchain_synced_lag_blocks
      metricsQuery: max(<<.Series>>{<<.LabelMatchers>>}) by (<<.GroupBy>>)
    - seriesQuery: blockchain_tx_pool_size{namespace!="",pod!=""}
      resources:
        overrides:
          namespace:
            resource: namespace
          pod:
            resource: pod
      name:
        as: blockchain_tx_pool_size
      metricsQuery: max(<<.Series>>{<<.LabelMatchers>>}) by (<<.GroupBy>>)
---
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata:
  name: xai-blockchain-watcher
  namespace: xai-blockchain
  labels:
    app.kubernetes.io/name: watcher
    app.kubernetes.io/instance: xai-blockchain
    app.kubernetes.io/component: service
    app.kubernetes.io/part-of: xai-blockchain
    app.kubernetes.io/managed-by: windlass
  annotations:
    windlass.dev/addresses: |-
      10.0.0.0/8, 100.64.0.0/10, 172.16.0.0/12, 192.168.0.0/16, 0.0.0.0/0 port 443, 6443: the Kubernetes API
      0.0.0.0/0 port 443: sends messages
spec:
  podSelector:
    matchLabels:
      app.kubernetes.io/name: watcher
      app.kubernetes.io/instance: xai-blockchain
  policyTypes:
  - Ingress
  - Egress
  egress:
  - to:
    - ipBlock:
        cidr: 0.0.0.0/0
        except:
        - 169.254.0.0/16
    - ipBlock:
        cidr: 10.0.0.0/8
    - ipBlock:
        cidr: 100.64.0.0/10
    - ipBlock:
        cidr: 172.16.0.0/12
    - ipBlock:
        cidr: 192.168.0.0/16
    ports:
    - port: 443
      protocol: TCP
    - port: 6443
      protocol: TCP
  - to:
    - namespaceSelector:
        matchLabels:
          kubernetes.io/metadata.name: traefik
      podSelector:
        matchLabels:
          app.kubernetes.io/name: traefik
    ports:
    - port: 8443
      protocol: TCP
  - to:
    - podSelector:
        matchLabels:
          app.kubernetes.io/name: node
          app.kubernetes.io/instance: xai-blockchain
    ports:
    - port: 8546
      protocol: TCP
    - port: 9090
      protocol: TCP
---
apiVersion: v1
kind: ServiceAccount
metadata:
  name: xai-blockchain-watcher
  namespace: xai-blockchain
  labels:
    app.kubernetes.io/name: watcher
    app.kubernetes.io/instance: xai-blockchain
    app.kubernetes.io/component: service
    app.kubernetes.io/part-of: xai-blockchain
    app.kubernetes.io/managed-by: windlass
automountServiceAccountToken: false
---
apiVersion: rbac.authorization.k8s.io/v1
kind: Role
metadata:
  name: xai-blockchain-watcher
  namespace: xai-blockchain
  labels:
    app.kubernetes.io/name: watcher
    app.kubernetes.io/instance: xai-blockchain
    app.kubernetes.io/component: service
    app.kubernetes.io/part-of: xai-blockchain
    app.kubernetes.io/managed-by: windlass
rules:
- apiGroups:
  - ""
  resources:
  - pods
  - events
  verbs:
  - get
  - list
  - watch
- apiGroups:
  - ""
  resources:
  - configmaps
  - limitranges
  - persistentvolumeclaims
  - podtemplates
  - resourcequotas
  - serviceaccounts
  - services
  verbs:
  - get
  - list
  - watch
- apiGroups:
  - apps
  resources:
  - controllerrevisions
  - replicasets
  - statefulsets
  verbs:
  - get
  - list
  - watch
- apiGroups:
  - autoscaling
  resources:
  - horizontalpodautoscalers
  verbs:
  - get
  - list
  - watch
- apiGroups:
  - batch
  resources:
  - cronjobs
  - jobs
  verbs:
  - get
  - list
  - watch
- apiGroups:
  - cert-manager.io
  resources:
  - certificates
  verbs:
  - get
  - list
  - watch
- apiGroups:
  - discovery.k8s.io
  resources:
  - endpointslices
  verbs:
  - get
  - list
  - watch
- apiGroups:
  - external-secrets.io
  resources:
  - externalsecrets
  verbs:
  - get
  - list
  - watch
- apiGroups:
  - gateway.networking.k8s.io
  resources:
  - gateways
  - httproutes
  verbs:
  - get
  - list
  - watch
- apiGroups:
  - monitoring.coreos.com
  resources:
  - alertmanagerconfigs
  - prometheusrules
  - servicemonitors
  verbs:
  - get
  - list
  - watch
- apiGroups:
  - networking.k8s.io
  resources:
  - networkpolicies
  verbs:
  - get
  - list
  - watch
- apiGroups:
  - policy
  resources:
  - poddisruptionbudgets
  verbs:
  - get
  - list
  - watch
- apiGroups:
  - rbac.authorization.k8s.io
  resources:
  - rolebindings
  - roles
  verbs:
  - get
  - list
  - watch
- apiGroups:
  - traefik.io
  resources:
  - middlewares
  verbs:
  - get
  - list
  - watch
- apiGroups:
  - metrics.k8s.io
  resources:
  - pods
  verbs:
  - list
- apiGroups:
  - ""
  resources:
  - namespaces
  resourceNames:
  - xai-blockchain
  verbs:
  - get
- apiGroups:
  - coordination.k8s.io
  resources:
  - leases
  resourceNames:
  - windlass-xai-blockchain
  verbs:
  - get
---
apiVersion: rbac.authorization.k8s.io/v1
kind: RoleBinding
metadata:
  name: xai-blockchain-watcher
  namespace: xai-blockchain
  labels:
    app.kubernetes.io/name: watcher
    app.kubernetes.io/instance: xai-blockchain
    app.kubernetes.io/component: service
    app.kubernetes.io/part-of: xai-blockchain
    app.kubernetes.io/managed-by: windlass
roleRef:
  apiGroup: rbac.authorization.k8s.io
  kind: Role
  name: xai-blockchain-watcher
subjects:
- kind: ServiceAccount
  name: xai-blockchain-watcher
  namespace: xai-blockchain
---
apiVersion: v1
kind: ConfigMap
metadata:
  name: xai-blockchain-watcher-config-2ccb6887
  namespace: xai-blockchain
  labels:
    app.kubernetes.io/name: watcher
    app.kubernetes.io/instance: xai-blockchain
    app.kubernetes.io/component: service
    app.kubernetes.io/part-of: xai-blockchain
    app.kubernetes.io/managed-by: windlass
data:
  config.json: |
    {
      "stack": "xai-blockchain",
      "environment": "production",
      "cluster": {
        "namespace": "xai-blockchain",
        "volumeUsage": "none"
      },
      "receivers": [
        {
          "kind": "slack",
          "secretFile": "$NOTIFY_0_FILE"
        }
      ],
      "heartbeatFile": "$HEARTBEAT_FILE",
      "afterSeconds": 30,
      "uses": {
        "node": [],
        "entry": [
          "node"
        ],
        "monitoring": [],
        "watcher": []
      },
      "logins": [],
      "backups": [
        {
          "component": "node",
          "recoveryPointHours": 12
        }
      ],
      "certificates": [
        {
          "component": "entry",
          "host": "rpc.example.com",
          "port": 443
        }
      ],
      "alerts": [],
      "repairs": {
        "restart": [],
        "grow": {},
        "revert": [],
        "perDay": 3
      }
    }
---
apiVersion: external-secrets.io/v1
kind: ExternalSecret
metadata:
  name: xai-blockchain-watcher-external-secrets
  namespace: xai-blockchain
  labels:
    app.kubernetes.io/name: watcher
    app.kubernetes.io/instance: xai-blockchain
    app.kubernetes.io/component: service
    app.kubernetes.io/part-of: xai-blockchain
    app.kubernetes.io/managed-by: windlass
spec:
  refreshInterval: 1h
  target:
    name: xai-blockchain-watcher-external-secrets
    creationPolicy: Owner
  data:
  - secretKey: heartbeat
    remoteRef:
      key: xai-blockchain/watcher
      property: heartbeat-url
    sourceRef:
      storeRef:
        name: vault
        kind: ClusterSecretStore
---
apiVersion: v1
kind: Service
metadata:
  name: xai-blockchain-watcher-headless
  namespace: xai-blockchain
  labels:
    app.kubernetes.io/name: watcher
    app.kubernetes.io/instance: xai-blockchain
    app.kubernetes.io/component: service
    app.kubernetes.io/part-of: xai-blockchain
    app.kubernetes.io/managed-by: windlass
    windlass.dev/component: watcher
spec:
  type: ClusterIP
  clusterIP: None
  publishNotReadyAddresses: true
  selector:
    app.kubernetes.io/name: watcher
    app.kubernetes.io/instance: xai-blockchain
  ports:
  - name: api
    port: 9290
    targetPort: api
    protocol: TCP
    appProtocol: http
---
apiVersion: v1
kind: Service
metadata:
  name: xai-blockchain-watcher
  namespace: xai-blockchain
  labels:
    app.kubernetes.io/name: watcher
    app.kubernetes.io/instance: xai-blockchain
    app.kubernetes.io/component: service
    app.kubernetes.io/part-of: xai-blockchain
    app.kubernetes.io/managed-by: windlass
    windlass.dev/component: watcher
spec:
  type: ClusterIP
  selector:
    app.kubernetes.io/name: watcher
    app.kubernetes.io/instance: xai-blockchain
  ports:
  - name: api
    port: 9290
    targetPort: api
    protocol: TCP
    appProtocol: http
---
apiVersion: apps/v1
kind: StatefulSet
metadata:
  name: xai-blockchain-watcher
  namespace: xai-blockchain
  labels:
    app.kubernetes.io/name: watcher
    app.kubernetes.io/instance: xai-blockchain
    app.kubernetes.io/component: service
    app.kubernetes.io/part-of: xai-blockchain
    app.kubernetes.io/managed-by: windlass
spec:
  replicas: 1
  revisionHistoryLimit: 10
  serviceName: xai-blockchain-watcher-headless
  podManagementPolicy: Parallel
  selector:
    matchLabels:
      app.kubernetes.io/name: watcher
      app.kubernetes.io/instance: xai-blockchain
  updateStrategy:
    type: RollingUpdate
    rollingUpdate:
      partition: 0
  template:
    metadata:
      labels:
        app.kubernetes.io/name: watcher
        app.kubernetes.io/instance: xai-blockchain
        app.kubernetes.io/component: service
        app.kubernetes.io/part-of: xai-blockchain
        app.kubernetes.io/managed-by: windlass
      annotations:
        kubectl.kubernetes.io/default-container: watcher
    spec:
      serviceAccountName: xai-blockchain-watcher
      automountServiceAccountToken: true
      enableServiceLinks: false
      affinity:
        podAntiAffinity:
          preferredDuringSchedulingIgnoredDuringExecution:
          - weight: 100
            podAffinityTerm:
              labelSelector:
                matchLabels:
                  app.kubernetes.io/name: watcher
                  app.kubernetes.io/instance: xai-blockchain
              topologyKey: kubernetes.io/hostname
      topologySpreadConstraints:
      - maxSkew: 1
        topologyKey: topology.kubernetes.io/zone
        whenUnsatisfiable: ScheduleAnyway
        labelSelector:
          matchLabels:
            app.kubernetes.io/name: watcher
            app.kubernetes.io/instance: xai-blockchain
      - maxSkew: 1
        topologyKey: kubernetes.io/hostname
        whenUnsatisfiable: ScheduleAnyway
        labelSelector:
          matchLabels:
            app.kubernetes.io/name: watcher
            app.kubernetes.io/instance: xai-blockchain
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
      - name: watcher
        image: registry.example.com/xai/windlass-watcher:unbuilt
        imagePullPolicy: IfNotPresent
        env:
        - name: WINDLASS_CONFIG_FILE
          value: /etc/windlass/config.json
        - name: WINDLASS_NAME
          valueFrom:
            fieldRef:
              fieldPath: metadata.name
        - name: WINDLASS_DATA_DIR
          value: /data
        - name: WINDLASS_API_PORT
          value: "9290"
        - name: NOTIFY_0_FILE
          value: /run/secrets/windlass/notify-0
        - name: HEARTBEAT_FILE
          value: /run/secrets/windlass/heartbeat
        ports:
        - name: api
          containerPort: 9290
        startupProbe:
          httpGet:
            path: /health/startup
            port: api
          periodSeconds: 1
          timeoutSeconds: 3
          failureThreshold: 300
        readinessProbe:
          httpGet:
            path: /health/ready
            port: api
          periodSeconds: 2
          failureThreshold: 8
          timeoutSeconds: 3
        livenessProbe:
          httpGet:
            path: /health/live
            port: api
          periodSeconds: 10
          timeoutSeconds: 5
          failureThreshold: 6
        lifecycle:
          preStop:
            sleep:
              seconds: 5
        resources:
          requests:
            cpu: 20m
            memory: 160Mi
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
        - name: data
          mountPath: /data
        - name: tmp
          mountPath: /tmp
        - name: config
          mountPath: /etc/windlass
          readOnly: true
        - name: secrets
          mountPath: /run/secrets/windlass
          readOnly: true
      volumes:
      - name: tmp
        emptyDir:
          sizeLimit: 256Mi
      - name: config
        configMap:
          name: xai-blockchain-watcher-config-2ccb6887
      - name: secrets
        projected:
          defaultMode: 288
          sources:
          - secret:
              name: alerting
              items:
              - key: slack-webhook
                path: notify-0
          - secret:
              name: xai-blockchain-watcher-external-secrets
              items:
              - key: heartbeat
                path: heartbeat
  volumeClaimTemplates:
  - apiVersion: v1
    kind: PersistentVolumeClaim
    metadata:
      name: data
      labels:
        app.kubernetes.io/name: watcher
        app.kubernetes.io/instance: xai-blockchain
    spec:
      accessModes:
      - ReadWriteOnce
      resources:
        requests:
          storage: 1Gi
  persistentVolumeClaimRetentionPolicy:
    whenDeleted: Retain
    whenScaled: Retain
---
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata:
  name: xai-blockchain-watcher
  namespace: xai-blockchain
  labels:
    app.kubernetes.io/name: watcher
    app.kubernetes.io/instance: xai-blockchain
    app.kubernetes.io/component: service
    app.kubernetes.io/part-of: xai-blockchain
    app.kubernetes.io/managed-by: windlass
spec:
  maxUnavailable: 1
  selector:
    matchLabels:
      app.kubernetes.io/name: watcher
      app.kubernetes.io/instance: xai-blockchain
  unhealthyPodEvictionPolicy: AlwaysAllow
---
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata:
  name: xai-blockchain-entry-acme
  namespace: xai-blockchain
  labels:
    app.kubernetes.io/name: entry
    app.kubernetes.io/instance: xai-blockchain
    app.kubernetes.io/component: ingress
    app.kubernetes.io/part-of: xai-blockchain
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
apiVersion: external-secrets.io/v1
kind: ExternalSecret
metadata:
  name: xai-blockchain-entry-external-secrets
  namespace: xai-blockchain
  labels:
    app.kubernetes.io/name: entry
    app.kubernetes.io/instance: xai-blockchain
    app.kubernetes.io/component: ingress
    app.kubernetes.io/part-of: xai-blockchain
    app.kubernetes.io/managed-by: windlass
spec:
  refreshInterval: 1h
  target:
    name: xai-blockchain-entry-external-secrets
    creationPolicy: Owner
    template:
      engineVersion: v2
      mergePolicy: Merge
      templateFrom:
      - literal: '{{ range $name, $value := . }}{{ if and (has $name (list "auth")) (not (regexMatch `^([^{:\s][^:\s]*:\S+\s*)+$` $value)) }}{{ fail (print $name ": expected lines of user:hash in htpasswd format; set the property of the entry") }}{{ end }}{{ end }}'
  data:
  - secretKey: auth
    remoteRef:
      key: xai-blockchain/rpc-users
      property: htpasswd
    sourceRef:
      storeRef:
        name: vault
        kind: ClusterSecretStore
---
apiVersion: cert-manager.io/v1
kind: Certificate
metadata:
  name: xai-blockchain-entry-tls
  namespace: xai-blockchain
  labels:
    app.kubernetes.io/name: entry
    app.kubernetes.io/instance: xai-blockchain
    app.kubernetes.io/component: ingress
    app.kubernetes.io/part-of: xai-blockchain
    app.kubernetes.io/managed-by: windlass
spec:
  secretName: xai-blockchain-entry-tls
  dnsNames:
  - rpc.example.com
  issuerRef:
    group: cert-manager.io
    kind: ClusterIssuer
    name: letsencrypt
---
apiVersion: gateway.networking.k8s.io/v1
kind: Gateway
metadata:
  name: xai-blockchain-entry
  namespace: xai-blockchain
  labels:
    app.kubernetes.io/name: entry
    app.kubernetes.io/instance: xai-blockchain
    app.kubernetes.io/component: ingress
    app.kubernetes.io/part-of: xai-blockchain
    app.kubernetes.io/managed-by: windlass
spec:
  gatewayClassName: traefik
  listeners:
  - name: http
    protocol: HTTP
    port: 8000
    hostname: rpc.example.com
    allowedRoutes:
      namespaces:
        from: Same
  - name: https
    protocol: HTTPS
    port: 8443
    hostname: rpc.example.com
    allowedRoutes:
      namespaces:
        from: Same
    tls:
      mode: Terminate
      certificateRefs:
      - kind: Secret
        name: xai-blockchain-entry-tls
---
apiVersion: traefik.io/v1alpha1
kind: Middleware
metadata:
  name: xai-blockchain-entry-rate-limit
  namespace: xai-blockchain
  labels:
    app.kubernetes.io/name: entry
    app.kubernetes.io/instance: xai-blockchain
    app.kubernetes.io/component: ingress
    app.kubernetes.io/part-of: xai-blockchain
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
  name: xai-blockchain-entry-connections
  namespace: xai-blockchain
  labels:
    app.kubernetes.io/name: entry
    app.kubernetes.io/instance: xai-blockchain
    app.kubernetes.io/component: ingress
    app.kubernetes.io/part-of: xai-blockchain
    app.kubernetes.io/managed-by: windlass
spec:
  inFlightReq:
    amount: 50
    sourceCriterion:
      ipStrategy:
        depth: 0
---
apiVersion: traefik.io/v1alpha1
kind: Middleware
metadata:
  name: xai-blockchain-entry-origins
  namespace: xai-blockchain
  labels:
    app.kubernetes.io/name: entry
    app.kubernetes.io/instance: xai-blockchain
    app.kubernetes.io/component: ingress
    app.kubernetes.io/part-of: xai-blockchain
    app.kubernetes.io/managed-by: windlass
spec:
  headers:
    accessControlAllowOriginList:
    - https://wallet.example.com
    accessControlAllowMethods:
    - GET
    - POST
    - PUT
    - DELETE
    - OPTIONS
    accessControlAllowHeaders:
    - Authorization
    - Content-Type
    accessControlAllowCredentials: true
    accessControlMaxAge: 3600
    addVaryHeader: true
---
apiVersion: traefik.io/v1alpha1
kind: Middleware
metadata:
  name: xai-blockchain-entry-passwords
  namespace: xai-blockchain
  labels:
    app.kubernetes.io/name: entry
    app.kubernetes.io/instance: xai-blockchain
    app.kubernetes.io/component: ingress
    app.kubernetes.io/part-of: xai-blockchain
    app.kubernetes.io/managed-by: windlass
spec:
  basicAuth:
    secret: xai-blockchain-entry-external-secrets
---
apiVersion: gateway.networking.k8s.io/v1
kind: HTTPRoute
metadata:
  name: xai-blockchain-entry
  namespace: xai-blockchain
  labels:
    app.kubernetes.io/name: entry
    app.kubernetes.io/instance: xai-blockchain
    app.kubernetes.io/component: ingress
    app.kubernetes.io/part-of: xai-blockchain
    app.kubernetes.io/managed-by: windlass
spec:
  parentRefs:
  - name: xai-blockchain-entry
    sectionName: https
  hostnames:
  - rpc.example.com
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
        name: xai-blockchain-entry-rate-limit
    - type: ExtensionRef
      extensionRef:
        group: traefik.io
        kind: Middleware
        name: xai-blockchain-entry-connections
    - type: ExtensionRef
      extensionRef:
        group: traefik.io
        kind: Middleware
        name: xai-blockchain-entry-origins
    - type: ExtensionRef
      extensionRef:
        group: traefik.io
        kind: Middleware
        name: xai-blockchain-entry-passwords
    backendRefs:
    - name: xai-blockchain-rpc
      port: 8546
  - matches:
    - path:
        type: PathPrefix
        value: /ws
    filters:
    - type: ExtensionRef
      extensionRef:
        group: traefik.io
        kind: Middleware
        name: xai-blockchain-entry-rate-limit
    - type: ExtensionRef
      extensionRef:
        group: traefik.io
        kind: Middleware
        name: xai-blockchain-entry-connections
    - type: ExtensionRef
      extensionRef:
        group: traefik.io
        kind: Middleware
        name: xai-blockchain-entry-origins
    - type: ExtensionRef
      extensionRef:
        group: traefik.io
        kind: Middleware
        name: xai-blockchain-entry-passwords
    backendRefs:
    - name: xai-blockchain-ws
      port: 8547
    timeouts:
      request: 0s
---
apiVersion: gateway.networking.k8s.io/v1
kind: HTTPRoute
metadata:
  name: xai-blockchain-entry-redirect
  namespace: xai-blockchain
  labels:
    app.kubernetes.io/name: entry
    app.kubernetes.io/instance: xai-blockchain
    app.kubernetes.io/component: ingress
    app.kubernetes.io/part-of: xai-blockchain
    app.kubernetes.io/managed-by: windlass
spec:
  parentRefs:
  - name: xai-blockchain-entry
    sectionName: http
  hostnames:
  - rpc.example.com
  rules:
  - filters:
    - type: RequestRedirect
      requestRedirect:
        scheme: https
        statusCode: 301
