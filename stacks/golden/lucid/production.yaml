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
    requests.cpu: 17725m
    requests.memory: 31280Mi
    limits.cpu: 116375m
    limits.memory: 119680Mi
    pods: "149"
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
    windlass.dev/addresses: |-
      0.0.0.0/0 port 443, 6443: the Kubernetes API
      0.0.0.0/0 port 443: copies backups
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
      terminationGracePeriodSeconds: 305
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
        image: registry.example.com/lucid/lucid-mongodb:1.0.0@sha256:d81571cdb5d2cd0f2e5119989f8e11abf0d5aa2b07e95fd0684eefbad45feb35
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
          failureThreshold: 604800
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
  name: lucid-mongodb-backup-config-a3af05b3
  namespace: lucid
  labels:
    app.kubernetes.io/name: mongodb-backup
    app.kubernetes.io/instance: lucid
    app.kubernetes.io/component: backup
    app.kubernetes.io/part-of: lucid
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
          terminationGracePeriodSeconds: 305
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
            image: registry.example.com/lucid/windlass-kubectl:unbuilt
            imagePullPolicy: IfNotPresent
            command:
            - sh
            - /etc/windlass/take-snapshots
            env:
            - name: HOME
              value: /tmp
            - name: BACKUP_REPLICAS
              value: lucid-mongodb-0
            - name: BACKUP_CONTAINER
              value: mongodb
            - name: BACKUP_LIMIT_SECONDS
              value: "43200"
            - name: BACKUP_SELECTOR
              value: app.kubernetes.io/name=mongodb-backup,app.kubernetes.io/instance=lucid
            - name: BACKUP_KEEP_SNAPSHOTS
              value: "28"
            - name: BACKUP_COPY_TEMPLATE
              value: lucid-mongodb-backup-copy
            - name: BACKUP_COPY_JOB
              value: lucid-mongodb-backup-copy-b9ab8f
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
              name: lucid-mongodb-backup-config-a3af05b3
---
apiVersion: external-secrets.io/v1
kind: ExternalSecret
metadata:
  name: lucid-mongodb-backup-external-secrets
  namespace: lucid
  labels:
    app.kubernetes.io/name: mongodb-backup
    app.kubernetes.io/instance: lucid
    app.kubernetes.io/component: backup
    app.kubernetes.io/part-of: lucid
    app.kubernetes.io/managed-by: windlass
spec:
  refreshInterval: 1h
  target:
    name: lucid-mongodb-backup-external-secrets
    creationPolicy: Owner
  data:
  - secretKey: aws-access-key-id
    remoteRef:
      key: lucid/copies
      property: access-key-id
    sourceRef:
      storeRef:
        name: vault
        kind: ClusterSecretStore
  - secretKey: aws-secret-access-key
    remoteRef:
      key: lucid/copies
      property: secret-access-key
    sourceRef:
      storeRef:
        name: vault
        kind: ClusterSecretStore
  - secretKey: password
    remoteRef:
      key: lucid/copies
      property: password
    sourceRef:
      storeRef:
        name: vault
        kind: ClusterSecretStore
---
apiVersion: v1
kind: PodTemplate
metadata:
  name: lucid-mongodb-backup-copy
  namespace: lucid
  labels:
    app.kubernetes.io/name: mongodb-backup
    app.kubernetes.io/instance: lucid
    app.kubernetes.io/component: backup
    app.kubernetes.io/part-of: lucid
    app.kubernetes.io/managed-by: windlass
template:
  metadata:
    labels:
      app.kubernetes.io/name: mongodb-backup
      app.kubernetes.io/instance: lucid
      app.kubernetes.io/component: backup
      app.kubernetes.io/part-of: lucid
      app.kubernetes.io/managed-by: windlass
    annotations:
      kubectl.kubernetes.io/default-container: copies
  spec:
    serviceAccountName: lucid-mongodb-backup
    automountServiceAccountToken: false
    enableServiceLinks: false
    restartPolicy: Never
    terminationGracePeriodSeconds: 305
    securityContext:
      runAsNonRoot: true
      runAsUser: 999
      runAsGroup: 999
      fsGroup: 999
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
        value: s3:https://s3.example.com/lucid-copies/lucid-mongodb-backup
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
            name: lucid-mongodb-backup-external-secrets
            key: aws-access-key-id
      - name: AWS_SECRET_ACCESS_KEY
        valueFrom:
          secretKeyRef:
            name: lucid-mongodb-backup-external-secrets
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
            name: lucid-mongodb-backup-external-secrets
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
                storage: 50Gi
            dataSource:
              apiGroup: snapshot.storage.k8s.io
              kind: VolumeSnapshot
              name: the-snapshot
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
    - podSelector:
        matchLabels:
          app.kubernetes.io/name: watcher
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
        image: registry.example.com/lucid/lucid-auth:1.0.0@sha256:9b29c1e4beaebf75f30ad0785e03da3ab4e8f1506efa46ebce240db8f7932662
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
