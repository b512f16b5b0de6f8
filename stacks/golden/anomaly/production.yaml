apiVersion: v1
kind: Namespace
metadata:
  name: blockchain-anomaly-detection
  labels:
    app.kubernetes.io/name: namespace
    app.kubernetes.io/instance: anomaly-detection
    app.kubernetes.io/component: namespace
    app.kubernetes.io/part-of: anomaly-detection
    app.kubernetes.io/managed-by: windlass
    pod-security.kubernetes.io/enforce: restricted
    pod-security.kubernetes.io/audit: restricted
    pod-security.kubernetes.io/warn: restricted
---
apiVersion: v1
kind: ResourceQuota
metadata:
  name: anomaly-detection
  namespace: blockchain-anomaly-detection
  labels:
    app.kubernetes.io/name: namespace
    app.kubernetes.io/instance: anomaly-detection
    app.kubernetes.io/component: namespace
    app.kubernetes.io/part-of: anomaly-detection
    app.kubernetes.io/managed-by: windlass
spec:
  hard:
    requests.cpu: 12075m
    requests.memory: 35120Mi
    limits.cpu: 61750m
    limits.memory: 105Gi
    pods: "40"
---
apiVersion: v1
kind: LimitRange
metadata:
  name: anomaly-detection
  namespace: blockchain-anomaly-detection
  labels:
    app.kubernetes.io/name: namespace
    app.kubernetes.io/instance: anomaly-detection
    app.kubernetes.io/component: namespace
    app.kubernetes.io/part-of: anomaly-detection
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
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata:
  name: anomaly-detection-default-deny
  namespace: blockchain-anomaly-detection
  labels:
    app.kubernetes.io/name: namespace
    app.kubernetes.io/instance: anomaly-detection
    app.kubernetes.io/component: namespace
    app.kubernetes.io/part-of: anomaly-detection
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
  name: anomaly-detection-allow-dns
  namespace: blockchain-anomaly-detection
  labels:
    app.kubernetes.io/name: namespace
    app.kubernetes.io/instance: anomaly-detection
    app.kubernetes.io/component: namespace
    app.kubernetes.io/part-of: anomaly-detection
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
  name: anomaly-detection-redis
  namespace: blockchain-anomaly-detection
  labels:
    app.kubernetes.io/name: redis
    app.kubernetes.io/instance: anomaly-detection
    app.kubernetes.io/component: cache
    app.kubernetes.io/part-of: anomaly-detection
    app.kubernetes.io/managed-by: windlass
spec:
  podSelector:
    matchLabels:
      app.kubernetes.io/name: redis
      app.kubernetes.io/instance: anomaly-detection
  policyTypes:
  - Ingress
  - Egress
  ingress:
  - from:
    - namespaceSelector:
        matchLabels:
          kubernetes.io/metadata.name: monitoring
    ports:
    - port: 9121
      protocol: TCP
  - from:
    - podSelector:
        matchLabels:
          app.kubernetes.io/name: api
          app.kubernetes.io/instance: anomaly-detection
    - podSelector:
        matchLabels:
          app.kubernetes.io/name: consumer
          app.kubernetes.io/instance: anomaly-detection
    ports:
    - port: 6379
      protocol: TCP
    - port: 6390
      protocol: TCP
    - port: 26379
      protocol: TCP
  - from:
    - podSelector:
        matchLabels:
          app.kubernetes.io/name: redis
          app.kubernetes.io/instance: anomaly-detection
    ports:
    - port: 6379
      protocol: TCP
    - port: 26379
      protocol: TCP
  egress:
  - to:
    - podSelector:
        matchLabels:
          app.kubernetes.io/name: redis
          app.kubernetes.io/instance: anomaly-detection
    ports:
    - port: 6379
      protocol: TCP
    - port: 26379
      protocol: TCP
---
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata:
  name: anomaly-detection-redis-backup
  namespace: blockchain-anomaly-detection
  labels:
    app.kubernetes.io/name: redis
    app.kubernetes.io/instance: anomaly-detection
    app.kubernetes.io/component: cache
    app.kubernetes.io/part-of: anomaly-detection
    app.kubernetes.io/managed-by: windlass
  annotations:
    windlass.dev/addresses: |-
      0.0.0.0/0 port 443, 6443: the Kubernetes API
      0.0.0.0/0 port 443: copies backups
spec:
  podSelector:
    matchLabels:
      app.kubernetes.io/name: redis-backup
      app.kubernetes.io/instance: anomaly-detection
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
  name: anomaly-detection-redis
  namespace: blockchain-anomaly-detection
  labels:
    app.kubernetes.io/name: redis
    app.kubernetes.io/instance: anomaly-detection
    app.kubernetes.io/component: cache
    app.kubernetes.io/part-of: anomaly-detection
    app.kubernetes.io/managed-by: windlass
automountServiceAccountToken: false
---
apiVersion: v1
kind: ConfigMap
metadata:
  name: anomaly-detection-redis-config-63922c7b
  namespace: blockchain-anomaly-detection
  labels:
    app.kubernetes.io/name: redis
    app.kubernetes.io/instance: anomaly-detection
    app.kubernetes.io/component: cache
    app.kubernetes.io/part-of: anomaly-detection
    app.kubernetes.io/managed-by: windlass
data:
  redis.conf: |
    port 6379
    bind * -::*
    protected-mode no
    dir /data
    maxmemory 2048mb
    maxmemory-policy volatile-lru
    appendonly yes
    appendfsync everysec
    save 900 1 300 10 60 10000
  ping: |
    set -eu
    for file in /run/secrets/windlass/password /run/redis/first-password; do
      [ ! -f "$file" ] || REDISCLI_AUTH=$(cat "$file")
    done
    export REDISCLI_AUTH
    query() { timeout 3 redis-cli -h 127.0.0.1 -p "$@"; }
    fail() {
      echo "$1"
      exit 1
    }
    reply=$(query "$1" ping) || fail "port $1 does not answer PING within 3 s"
    case $reply in 'ERR unknown command'*) fail 'the election of a master has not ended; the log says what it waits for' ;; esac
    [ "$reply" = PONG ] || fail "port $1 answers PING with: $reply"
    [ $# -gt 1 ] || exit 0
    query "$2" ping | grep -qE '^(PONG|NOAUTH)' || fail 'the proxy reaches no master'
    query "$WINDLASS_REDIS_PORT" role | grep -qxE 'master|connected' || fail 'this replica is not in sync with the master'
  start-redis: |
    set -eu
    umask 077
    password_file=/run/secrets/windlass/password
    first_password_file=/run/redis/first-password

    quoted() {
      sed 's/["\\]/\\&/g' "$1"
    }

    find_master() {
      self=$POD_NAME.$WINDLASS_POD_DOMAIN
      trap 'exit 143' TERM
      sh /etc/redis/elect-master "$1" >"/run/redis/master-for-$1" &
      wait $!
      master=$(cat "/run/redis/master-for-$1")
    }

    start_redis() {
      conf=/run/redis/redis.conf
      cp /etc/redis/redis.conf "$conf"
      if [ -f "$password_file" ]; then
        [ -f "$first_password_file" ] || cat "$password_file" >"$first_password_file"
        printf 'requirepass "%s"\nmasterauth "%s"\n' "$(quoted "$first_password_file")" "$(quoted "$password_file")" >>"$conf"
        sh /etc/redis/follow-password &
      fi
      if [ -n "${WINDLASS_MASTER_NAME:-}" ]; then
        rm -f /run/redis/may-stop /run/redis/stopping
        find_master redis
        printf 'replica-announce-ip %s\n' "$self" >>"$conf"
        if [ "$master" != "$self" ]; then
          printf 'replicaof %s %s\nreplica-priority 0\n' "$master" "$WINDLASS_REDIS_PORT" >>"$conf"
          sh /etc/redis/elect-master replica &
        fi
      fi
      exec redis-server "$conf"
    }

    start_sentinel() {
      conf=/run/redis/sentinel.conf
      sh /etc/redis/follow-hosts &
      find_master sentinel
      cat >"$conf" <<CONF
    port $WINDLASS_SENTINEL_PORT
    dir /run/redis
    protected-mode no
    sentinel myid $(printf %s "$self" | sha1sum | cut -c 1-40)
    sentinel resolve-hostnames yes
    sentinel announce-hostnames yes
    sentinel announce-ip $self
    sentinel monitor $WINDLASS_MASTER_NAME $master $WINDLASS_REDIS_PORT $WINDLASS_QUORUM
    sentinel down-after-milliseconds $WINDLASS_MASTER_NAME 5000
    sentinel failover-timeout $WINDLASS_MASTER_NAME 5000
    sentinel parallel-syncs $WINDLASS_MASTER_NAME 1
    CONF
      [ ! -f "$password_file" ] || printf 'sentinel auth-pass %s "%s"\n' "$WINDLASS_MASTER_NAME" "$(quoted "$password_file")" >>"$conf"
      exec redis-server "$conf" --sentinel
    }

    if [ "${1:-}" = sentinel ]; then start_sentinel; else start_redis; fi
  follow-password: |
    set -u
    known=$(cat /run/redis/first-password)

    send() {
      host=$1 port=$2 value=$3
      shift 3
      [ "$(printf %s "$value" | REDISCLI_AUTH=$known timeout 3 redis-cli -h "$host" -p "$port" -x "$@" 2>/dev/null)" = OK ]
    }

    while sleep 2; do
      password=$(cat /run/secrets/windlass/password)
      if [ -z "$password" ] || [ "$password" = "$known" ]; then continue; fi
      send 127.0.0.1 "$WINDLASS_REDIS_PORT" ">$password" acl setuser default || continue
      for peer in ${WINDLASS_POD_HOSTS:-}; do send "$peer" "$WINDLASS_REDIS_PORT" ">$password" acl setuser default; done
      known=$password
      for peer in ${WINDLASS_POD_HOSTS:-}; do
        send "$peer" "$WINDLASS_REDIS_PORT" "$password" config set masterauth
        send "$peer" "$WINDLASS_SENTINEL_PORT" "$password" sentinel set "$WINDLASS_MASTER_NAME" auth-pass
      done
      echo 'The password has changed. Redis also accepts the old one until this pod is replaced.'
    done
  elect-master: |
    set -u
    export LC_ALL=C
    self=$POD_NAME.$WINDLASS_POD_DOMAIN
    password_file=/run/secrets/windlass/password
    ballot_pid=
    last_message=

    log() {
      [ "$1" = "$last_message" ] || echo "$1" >&2
      last_message=$1
    }

    redis_at() (
      [ ! -f "$password_file" ] || REDISCLI_AUTH=$(cat "$password_file")
      export REDISCLI_AUTH
      timeout 3 redis-cli -p "$WINDLASS_REDIS_PORT" -h "$@" 2>/dev/null
    )

    sentinel_at() { timeout 3 redis-cli -p "$WINDLASS_SENTINEL_PORT" -h "$@" 2>/dev/null; }
    is_master() { [ "$(redis_at "$1" role | head -n 1)" = master ]; }
    has_waited_since() { [ $(($(date +%s) - $1)) -ge "$WINDLASS_ELECTION_SECONDS" ]; }

    reported_master() {
      for host in "$WINDLASS_SENTINEL_HOST" $WINDLASS_POD_HOSTS; do
        [ "$host" != "$self" ] || continue
        sentinel_at "$host" sentinel get-master-addr-by-name "$WINDLASS_MASTER_NAME" | head -n 1 | grep . && return
      done
      return 1
    }

    running_master() {
      for host in $WINDLASS_POD_HOSTS; do
        is_master "$host" && echo "$host" && return
      done
      return 1
    }

    has_keys() {
      [ -s "$1" ] || return 1
      [ "$(stat -c %s "$1")" -gt 1024 ] || ! redis-check-rdb "$1" 2>/dev/null | grep -A 9 'RDB looks OK' | grep -q ' 0 keys read'
    }

    volume_rank() {
      grep -qx 'appendonly yes' /etc/redis/redis.conf || { echo 1 && return; }
      for file in /data/appendonly.aof /data/appendonlydir/appendonly.aof.[0-9]*; do
        if has_keys "$file"; then
          echo "2-$(TZ=UTC0 stat -c %y "$file" | tr -cd 0-9)"
        elif [ -f "$file" ]; then
          echo 1
        else
          echo 0
        fi
      done | sort | tail -n 1
    }

    rank_at() {
      reply=$(redis_at "$1" info replication) || return
      case $reply in
        NOPERM*) redis_at "$1" get "election:$1" | grep '^[0-2]' ;;
        *master_link_status:up*) echo 4 ;;
        *slave_priority:[1-9]*) printf '3-%020d\n' "$(echo "$reply" | sed -n 's/^slave_repl_offset:\([0-9]*\).*/\1/p')" ;;
        *) return 1 ;;
      esac
    }

    list_candidates() {
      for host in $WINDLASS_POD_HOSTS; do
        rank=$(rank_at "$host") && echo "$rank $host"
      done | sort -k 1,1r -k 2,2
    }

    open_ballot() {
      if [ -z "$ballot_pid" ]; then
        login=nopass
        [ ! -f "$password_file" ] || login="#$(printf %s "$(cat "$password_file")" | sha256sum | cut -c 1-64)"
        cat >/run/redis/ballot.conf <<CONF
    port $WINDLASS_REDIS_PORT
    protected-mode no
    dir /run/redis
    save ""
    rename-command ping ""
    user default on $login ~election:* -@all +get +set
    CONF
        redis-server /run/redis/ballot.conf >/dev/null &
        ballot_pid=$!
        trap 'kill "$ballot_pid"; wait "$ballot_pid"' EXIT
      fi
      redis_at 127.0.0.1 set "election:$self" "$own_rank" >/dev/null
    }

    wins_majority() {
      votes=0
      for host in $voters; do
        redis_at "$host" set election:vote "$self" nx ex 30 >/dev/null
        [ "$(redis_at "$host" get election:vote)" != "$self" ] || votes=$((votes + 1))
      done
      [ "$votes" -ge "$WINDLASS_QUORUM" ]
    }

    announce() {
      epoch=$(date +%s)
      for host in $WINDLASS_POD_HOSTS; do
        sender=$(echo "$voters" | grep -vxF "$host" | head -n 1)
        hello=$sender,$WINDLASS_SENTINEL_PORT,$(printf %s "$sender" | sha1sum | cut -c 1-40),$epoch
        hello=$hello,$WINDLASS_MASTER_NAME,$1,$WINDLASS_REDIS_PORT,$epoch
        until sentinel_at "$host" publish __sentinel__:hello "$hello" || has_waited_since "$epoch"; do sleep 1; done >/dev/null &
      done
    }

    wins_election() {
      candidates=$(list_candidates)
      voters=$(echo "$candidates" | cut -d ' ' -f 2)
      best_rank=${candidates%% *}
      best=$(echo "$voters" | head -n 1)
      missing=$(echo "$WINDLASS_POD_HOSTS" | tr ' ' '\n' | grep -vxF "$voters" | cut -d . -f 1 | xargs)
      case $best_rank in
        3-* | 4)
          log 'No master answers with the password of this pod. Waiting for the Sentinels to promote a running replica.'
          [ "$best_rank" != 4 ] || started_at=$(date +%s)
          has_waited_since "$started_at" || return 1
          ;;
      esac
      open_ballot
      if [ "$(echo "$voters" | wc -w)" -lt "$WINDLASS_QUORUM" ]; then
        log "An election needs $WINDLASS_QUORUM pods. Waiting for $missing."
        majority_at=
        return 1
      fi
      majority_at=${majority_at:-$(date +%s)}
      if [ -n "$missing" ] && [ "$best_rank" = 0 ]; then
        log "All reachable pods have new volumes. Waiting for $missing, which may have data."
        return 1
      fi
      if [ -n "$missing" ] && ! has_waited_since "$majority_at"; then
        log "Waiting up to $WINDLASS_ELECTION_SECONDS s for $missing, which may have newer data."
        return 1
      fi
      case $best_rank in
        3-*)
          log "The Sentinels have promoted no replica. Promoting $best."
          [ "$(redis_at "$best" replicaof no one)" != OK ] || announce "$best"
          started_at=$(date +%s)
          return 1
          ;;
      esac
      [ "$best" = "$self" ] && wins_majority
    }

    master_for_redis() {
      own_rank=$(volume_rank)
      started_at=$(date +%s)
      while :; do
        if master=$(reported_master || running_master); then
          if [ "$master" = "$self" ] && [ "${own_rank%-*}" = 2 ]; then break; fi
          if is_master "$master"; then break; fi
        fi
        if wins_election; then
          log 'This pod becomes the master: no reachable pod has newer data.'
          master=$self
          announce "$master"
          break
        fi
        sleep 1
      done
      echo "$master"
    }

    master_for_sentinel() {
      until master=$(reported_master || printenv WINDLASS_FIRST_MASTER || running_master) && getent hosts "$master" >/dev/null; do
        log 'Waiting for a master. The log of Redis shows the election.'
        sleep 1
      done
      echo "$master"
    }

    await_first_sync() {
      failures=0
      until role=$(redis_at 127.0.0.1 role) && echo "$role" | grep -qxE 'connected|master'; do
        master=$(echo "$role" | sed -n 2p)
        if [ -z "$master" ] || is_master "$master"; then failures=0; else failures=$((failures + 1)); fi
        if [ "$failures" -ge 30 ]; then
          log 'The master was lost before this replica had its data. Restarting to find another.'
          redis_at 127.0.0.1 shutdown nosave
        fi
        sleep 0.5
      done
      until [ -f /run/redis/stopping ] || [ "$(redis_at 127.0.0.1 config set replica-priority 100)" = OK ]; do sleep 1; done
    }

    case $1 in
      redis) master_for_redis ;;
      sentinel) master_for_sentinel ;;
      replica) await_first_sync ;;
    esac
  follow-hosts: |
    set -u
    cd /run/redis || exit
    domain=$(sed -n 's/^search.* svc\.\([^ ]*\).*/\1/p' /etc/resolv.conf)
    export RES_OPTIONS='timeout:1 attempts:1'
    while :; do
      for host in $WINDLASS_POD_HOSTS; do
        found=$(getent hosts "$host.$domain.") && printf '%-45s %s\n' "${found%% *}" "$host" >"hosts.of-$host"
      done
      entries=$(cat hosts.*)
      printf '%s\n' "$entries" 1<>hosts
      sleep 2
    done
  stop-redis: |
    set -u
    self=$POD_NAME.$WINDLASS_POD_DOMAIN
    deadline=$(($(date +%s) + $2 + 20))

    [ ! -f /run/secrets/windlass/password ] || REDISCLI_AUTH=$(cat /run/secrets/windlass/password)
    export REDISCLI_AUTH

    redis_at() { timeout 3 redis-cli -p "$WINDLASS_REDIS_PORT" -h "$@"; }
    redis() { redis_at 127.0.0.1 "$@"; }
    sentinel() { timeout 3 redis-cli -h 127.0.0.1 -p "$WINDLASS_SENTINEL_PORT" sentinel "$1" "$WINDLASS_MASTER_NAME" 2>/dev/null; }

    await() {
      until "$@"; do
        [ "$(date +%s)" -lt "$deadline" ] || exit 1
        sleep 0.1
      done
    }

    list_candidates() {
      for host in $(redis info replication | sed -n 's/^slave[0-9]*:ip=\([^,]*\),.*state=online.*/\1/p'); do
        if redis_at "$host" info replication | grep -q '^slave_priority:[1-9]'; then echo "$host"; fi
      done
    }

    knows_candidate() {
      sentinel replicas | awk '
        key == "flags" { flags = $0 }
        key == "master-link-status" { link = $0 }
        key == "slave-priority" && $0 > 0 && link == "ok" && flags == "slave" { found = 1 }
        { key = $0 }
        END { exit !found }'
    }

    has_all_writes() { [ "$(redis_at "$1" role | sed -n 5p)" -ge "$offset" ]; }
    starts_failover() { sentinel failover | grep -qE '^(OK|INPROG)'; }
    has_ended_failover() { ! sentinel master | grep -q failover_in_progress; }

    has_new_master() {
      master=$(sentinel get-master-addr-by-name | head -n 1)
      [ -n "$master" ] && [ "$master" != "$self" ]
    }

    hand_over() {
      [ -n "$(list_candidates)" ] || return 0
      await knows_candidate
      candidates=$(list_candidates)
      offset=$(printf '%s\n' 'client pause 30000 write' role | redis | sed -n 3p)
      for host in $candidates; do await has_all_writes "$host"; done
      await starts_failover
      await has_new_master
      printf '%s\n' "replicaof $master $WINDLASS_REDIS_PORT" 'client kill type normal' 'client unpause' | redis
      await has_ended_failover
    }

    if [ "$1" = sentinel ]; then
      sleep "$2"
      await test -f /run/redis/may-stop
    else
      trap 'touch /run/redis/may-stop' EXIT
      touch /run/redis/stopping
      redis config set replica-priority 0
      sleep "$2"
      if [ "$(redis role | head -n 1)" = master ]; then hand_over; fi
    fi
  start-proxy: |
    set -eu
    CLUSTER_DOMAIN=$(sed -n 's/^search.* svc\.\([^ ]*\).*/\1/p' /etc/resolv.conf)
    export CLUSTER_DOMAIN
    exec haproxy -W -db -f /etc/redis/haproxy.cfg
  haproxy.cfg: |
    global
      maxconn 2000
    defaults
      mode tcp
      timeout connect 2s
      # A Sentinel that is slow says nothing new: its last answer counts.
      timeout check 10s
      # Clients keep idle connections, and wait for messages for as long as it takes.
      timeout client 24h
      timeout server 24h
      option clitcpka
      option srvtcpka
    resolvers cluster
      parse-resolv-conf
      hold valid 1s
    frontend master
      bind :6390
      use_backend anomaly-detection-redis-0 if { nbsrv(anomaly-detection-redis-0-named) gt 0 }
      use_backend anomaly-detection-redis-1 if { nbsrv(anomaly-detection-redis-1-named) gt 0 }
      use_backend anomaly-detection-redis-2 if { nbsrv(anomaly-detection-redis-2-named) gt 0 }
    # Up while the Sentinel of this pod names it as the master.
    backend anomaly-detection-redis-0-named
      option tcp-check
      tcp-check send "sentinel get-master-addr-by-name windlass\r\n"
      tcp-check expect min-recv 35 string anomaly-detection-redis-0.
      server sentinel 127.0.0.1:26379 check inter 250ms fall 1 rise 1
    backend anomaly-detection-redis-0
      server redis "anomaly-detection-redis-0.redis-service-headless.blockchain-anomaly-detection.svc.${CLUSTER_DOMAIN}:6379" track anomaly-detection-redis-0-named/sentinel on-marked-down shutdown-sessions resolvers cluster init-addr none
    # Up while the Sentinel of this pod names it as the master.
    backend anomaly-detection-redis-1-named
      option tcp-check
      tcp-check send "sentinel get-master-addr-by-name windlass\r\n"
      tcp-check expect min-recv 35 string anomaly-detection-redis-1.
      server sentinel 127.0.0.1:26379 check inter 250ms fall 1 rise 1
    backend anomaly-detection-redis-1
      server redis "anomaly-detection-redis-1.redis-service-headless.blockchain-anomaly-detection.svc.${CLUSTER_DOMAIN}:6379" track anomaly-detection-redis-1-named/sentinel on-marked-down shutdown-sessions resolvers cluster init-addr none
    # Up while the Sentinel of this pod names it as the master.
    backend anomaly-detection-redis-2-named
      option tcp-check
      tcp-check send "sentinel get-master-addr-by-name windlass\r\n"
      tcp-check expect min-recv 35 string anomaly-detection-redis-2.
      server sentinel 127.0.0.1:26379 check inter 250ms fall 1 rise 1
    backend anomaly-detection-redis-2
      server redis "anomaly-detection-redis-2.redis-service-headless.blockchain-anomaly-detection.svc.${CLUSTER_DOMAIN}:6379" track anomaly-detection-redis-2-named/sentinel on-marked-down shutdown-sessions resolvers cluster init-addr none
---
apiVersion: external-secrets.io/v1
kind: ExternalSecret
metadata:
  name: anomaly-detection-redis-external-secrets
  namespace: blockchain-anomaly-detection
  labels:
    app.kubernetes.io/name: redis
    app.kubernetes.io/instance: anomaly-detection
    app.kubernetes.io/component: cache
    app.kubernetes.io/part-of: anomaly-detection
    app.kubernetes.io/managed-by: windlass
spec:
  refreshInterval: 1h
  target:
    name: anomaly-detection-redis-external-secrets
    creationPolicy: Owner
    template:
      engineVersion: v2
      mergePolicy: Merge
      templateFrom:
      - literal: '{{ range $name, $value := . }}{{ if and (has $name (list "password")) (not (regexMatch `^([^{\s]|\{[^"])[^\r\n]*\s*$` $value)) }}{{ fail (print $name ": expected a password on one line; set the property of the entry") }}{{ end }}{{ end }}'
  data:
  - secretKey: password
    remoteRef:
      key: anomaly-detection/redis
      property: password
    sourceRef:
      storeRef:
        name: vault
        kind: ClusterSecretStore
---
apiVersion: v1
kind: Service
metadata:
  name: redis-service-headless
  namespace: blockchain-anomaly-detection
  labels:
    app.kubernetes.io/name: redis
    app.kubernetes.io/instance: anomaly-detection
    app.kubernetes.io/component: cache
    app.kubernetes.io/part-of: anomaly-detection
    app.kubernetes.io/managed-by: windlass
    windlass.dev/component: redis
spec:
  type: ClusterIP
  clusterIP: None
  publishNotReadyAddresses: true
  selector:
    app.kubernetes.io/name: redis
    app.kubernetes.io/instance: anomaly-detection
  ports:
  - name: master
    port: 6390
    targetPort: master
    protocol: TCP
    appProtocol: tcp
  - name: redis
    port: 6379
    targetPort: redis
    protocol: TCP
    appProtocol: tcp
  - name: sentinel
    port: 26379
    targetPort: sentinel
    protocol: TCP
    appProtocol: tcp
  - name: metrics
    port: 9121
    targetPort: metrics
    protocol: TCP
    appProtocol: http
---
apiVersion: v1
kind: Service
metadata:
  name: redis-service
  namespace: blockchain-anomaly-detection
  labels:
    app.kubernetes.io/name: redis
    app.kubernetes.io/instance: anomaly-detection
    app.kubernetes.io/component: cache
    app.kubernetes.io/part-of: anomaly-detection
    app.kubernetes.io/managed-by: windlass
    windlass.dev/component: redis
spec:
  type: ClusterIP
  selector:
    app.kubernetes.io/name: redis
    app.kubernetes.io/instance: anomaly-detection
  ports:
  - name: master
    port: 6379
    targetPort: master
    protocol: TCP
    appProtocol: tcp
---
apiVersion: v1
kind: Service
metadata:
  name: redis-service-sentinel
  namespace: blockchain-anomaly-detection
  labels:
    app.kubernetes.io/name: redis
    app.kubernetes.io/instance: anomaly-detection
    app.kubernetes.io/component: cache
    app.kubernetes.io/part-of: anomaly-detection
    app.kubernetes.io/managed-by: windlass
    windlass.dev/component: redis
spec:
  type: ClusterIP
  selector:
    app.kubernetes.io/name: redis
    app.kubernetes.io/instance: anomaly-detection
  ports:
  - name: sentinel
    port: 26379
    targetPort: sentinel
    protocol: TCP
    appProtocol: tcp
---
apiVersion: apps/v1
kind: StatefulSet
metadata:
  name: anomaly-detection-redis
  namespace: blockchain-anomaly-detection
  labels:
    app.kubernetes.io/name: redis
    app.kubernetes.io/instance: anomaly-detection
    app.kubernetes.io/component: cache
    app.kubernetes.io/part-of: anomaly-detection
    app.kubernetes.io/managed-by: windlass
spec:
  replicas: 3
  revisionHistoryLimit: 10
  serviceName: redis-service-headless
  podManagementPolicy: Parallel
  selector:
    matchLabels:
      app.kubernetes.io/name: redis
      app.kubernetes.io/instance: anomaly-detection
  updateStrategy:
    type: RollingUpdate
    rollingUpdate:
      partition: 0
  template:
    metadata:
      labels:
        app.kubernetes.io/name: redis
        app.kubernetes.io/instance: anomaly-detection
        app.kubernetes.io/component: cache
        app.kubernetes.io/part-of: anomaly-detection
        app.kubernetes.io/managed-by: windlass
      annotations:
        kubectl.kubernetes.io/default-container: redis
        windlass.dev/follows-password: "true"
        windlass.dev/elects-master: "true"
    spec:
      serviceAccountName: anomaly-detection-redis
      automountServiceAccountToken: false
      enableServiceLinks: false
      affinity:
        podAntiAffinity:
          preferredDuringSchedulingIgnoredDuringExecution:
          - weight: 100
            podAffinityTerm:
              labelSelector:
                matchLabels:
                  app.kubernetes.io/name: redis
                  app.kubernetes.io/instance: anomaly-detection
              topologyKey: kubernetes.io/hostname
      topologySpreadConstraints:
      - maxSkew: 1
        topologyKey: topology.kubernetes.io/zone
        whenUnsatisfiable: ScheduleAnyway
        labelSelector:
          matchLabels:
            app.kubernetes.io/name: redis
            app.kubernetes.io/instance: anomaly-detection
      - maxSkew: 1
        topologyKey: kubernetes.io/hostname
        whenUnsatisfiable: ScheduleAnyway
        labelSelector:
          matchLabels:
            app.kubernetes.io/name: redis
            app.kubernetes.io/instance: anomaly-detection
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
      - name: redis
        image: redis:8.2@sha256:34fb46c847bb9df96e5205a39d382f648a6e8dce1e014cd85b4ca6a88d88ed03
        imagePullPolicy: IfNotPresent
        command:
        - sh
        - /etc/redis/start-redis
        env:
        - name: POD_NAME
          valueFrom:
            fieldRef:
              fieldPath: metadata.name
        - name: WINDLASS_REDIS_PORT
          value: "6379"
        - name: WINDLASS_MASTER_NAME
          value: windlass
        - name: WINDLASS_SENTINEL_HOST
          value: redis-service-sentinel
        - name: WINDLASS_SENTINEL_PORT
          value: "26379"
        - name: WINDLASS_QUORUM
          value: "2"
        - name: WINDLASS_POD_HOSTS
          value: anomaly-detection-redis-0.redis-service-headless.blockchain-anomaly-detection.svc anomaly-detection-redis-1.redis-service-headless.blockchain-anomaly-detection.svc anomaly-detection-redis-2.redis-service-headless.blockchain-anomaly-detection.svc
        - name: WINDLASS_POD_DOMAIN
          value: redis-service-headless.blockchain-anomaly-detection.svc
        - name: WINDLASS_ELECTION_SECONDS
          value: "60"
        - name: PASSWORD_FILE
          value: /run/secrets/windlass/password
        ports:
        - name: redis
          containerPort: 6379
        startupProbe:
          exec:
            command:
            - sh
            - /etc/redis/ping
            - "6379"
          periodSeconds: 1
          timeoutSeconds: 3
          failureThreshold: 300
        readinessProbe:
          exec:
            command:
            - sh
            - /etc/redis/ping
            - "6379"
          periodSeconds: 5
          failureThreshold: 3
          timeoutSeconds: 3
        livenessProbe:
          tcpSocket:
            port: redis
          periodSeconds: 10
          timeoutSeconds: 5
          failureThreshold: 6
        lifecycle:
          preStop:
            exec:
              command:
              - sh
              - /etc/redis/stop-redis
              - redis
              - "5"
        resources:
          requests:
            cpu: 250m
            memory: 2560Mi
            ephemeral-storage: 64Mi
          limits:
            cpu: "1"
            memory: 3Gi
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
        - name: run
          mountPath: /run/redis
        - name: config
          mountPath: /etc/redis
          readOnly: true
        - name: secrets
          mountPath: /run/secrets/windlass
          readOnly: true
        - name: run
          mountPath: /etc/hosts
          subPath: hosts
      - name: sentinel
        image: redis:8.2@sha256:34fb46c847bb9df96e5205a39d382f648a6e8dce1e014cd85b4ca6a88d88ed03
        imagePullPolicy: IfNotPresent
        command:
        - sh
        - /etc/redis/start-redis
        - sentinel
        env:
        - name: POD_NAME
          valueFrom:
            fieldRef:
              fieldPath: metadata.name
        - name: WINDLASS_REDIS_PORT
          value: "6379"
        - name: WINDLASS_MASTER_NAME
          value: windlass
        - name: WINDLASS_SENTINEL_HOST
          value: redis-service-sentinel
        - name: WINDLASS_SENTINEL_PORT
          value: "26379"
        - name: WINDLASS_QUORUM
          value: "2"
        - name: WINDLASS_POD_HOSTS
          value: anomaly-detection-redis-0.redis-service-headless.blockchain-anomaly-detection.svc anomaly-detection-redis-1.redis-service-headless.blockchain-anomaly-detection.svc anomaly-detection-redis-2.redis-service-headless.blockchain-anomaly-detection.svc
        - name: WINDLASS_POD_DOMAIN
          value: redis-service-headless.blockchain-anomaly-detection.svc
        - name: WINDLASS_ELECTION_SECONDS
          value: "60"
        - name: PASSWORD_FILE
          value: /run/secrets/windlass/password
        ports:
        - name: sentinel
          containerPort: 26379
        startupProbe:
          exec:
            command:
            - sh
            - /etc/redis/ping
            - "26379"
            - "6390"
          periodSeconds: 1
          timeoutSeconds: 3
          failureThreshold: 300
        readinessProbe:
          exec:
            command:
            - sh
            - /etc/redis/ping
            - "26379"
          periodSeconds: 5
          failureThreshold: 3
          timeoutSeconds: 3
        livenessProbe:
          tcpSocket:
            port: sentinel
          periodSeconds: 10
          timeoutSeconds: 5
          failureThreshold: 6
        resources:
          requests:
            cpu: 20m
            memory: 32Mi
            ephemeral-storage: 64Mi
          limits:
            cpu: 200m
            memory: 128Mi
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
        - name: run
          mountPath: /run/redis
        - name: config
          mountPath: /etc/redis
          readOnly: true
        - name: secrets
          mountPath: /run/secrets/windlass
          readOnly: true
        - name: run
          mountPath: /etc/hosts
          subPath: hosts
        lifecycle:
          preStop:
            exec:
              command:
              - sh
              - /etc/redis/stop-redis
              - sentinel
              - "5"
      - name: master-proxy
        image: haproxy:3.2@sha256:1ec7a95ec8fd1f4d0c35f7a1eeb9b4e2ac8d9f7b6b9a35d2c8e2d6f9c0a4b713
        imagePullPolicy: IfNotPresent
        command:
        - sh
        - /etc/redis/start-proxy
        ports:
        - name: master
          containerPort: 6390
        readinessProbe:
          tcpSocket:
            port: master
          initialDelaySeconds: 3
          periodSeconds: 2
        resources:
          requests:
            cpu: 20m
            memory: 32Mi
            ephemeral-storage: 64Mi
          limits:
            cpu: "1"
            memory: 128Mi
            ephemeral-storage: 1Gi
        securityContext:
          allowPrivilegeEscalation: false
          capabilities:
            drop:
            - ALL
          readOnlyRootFilesystem: true
        volumeMounts:
        - name: config
          mountPath: /etc/redis
          readOnly: true
        lifecycle:
          preStop:
            sleep:
              seconds: 5
      - name: exporter
        image: oliver006/redis_exporter:v1.80.0@sha256:6f03db2c8e83e7eef5f97fc80513a6144b9bac96783f2e248d62ca34310520d2
        imagePullPolicy: IfNotPresent
        env:
        - name: REDIS_ADDR
          value: redis://127.0.0.1:6379
        - name: REDIS_EXPORTER_WEB_LISTEN_ADDRESS
          value: ":9121"
        - name: REDIS_PASSWORD
          valueFrom:
            secretKeyRef:
              name: anomaly-detection-redis-external-secrets
              key: password
        ports:
        - name: metrics
          containerPort: 9121
        resources:
          requests:
            cpu: 20m
            memory: 32Mi
            ephemeral-storage: 64Mi
          limits:
            cpu: 200m
            memory: 128Mi
            ephemeral-storage: 1Gi
        securityContext:
          allowPrivilegeEscalation: false
          capabilities:
            drop:
            - ALL
          readOnlyRootFilesystem: true
      volumes:
      - name: tmp
        emptyDir:
          sizeLimit: 256Mi
      - name: run
        emptyDir:
          sizeLimit: 256Mi
      - name: config
        configMap:
          name: anomaly-detection-redis-config-63922c7b
      - name: secrets
        projected:
          defaultMode: 288
          sources:
          - secret:
              name: anomaly-detection-redis-external-secrets
              items:
              - key: password
                path: password
      initContainers:
      - name: create-hosts
        image: redis:8.2@sha256:34fb46c847bb9df96e5205a39d382f648a6e8dce1e014cd85b4ca6a88d88ed03
        imagePullPolicy: IfNotPresent
        command:
        - sh
        - -c
        - tee /run/redis/hosts </etc/hosts >/run/redis/hosts.kubelet
        resources:
          requests:
            cpu: 20m
            memory: 32Mi
            ephemeral-storage: 64Mi
          limits:
            cpu: 200m
            memory: 128Mi
            ephemeral-storage: 1Gi
        securityContext:
          allowPrivilegeEscalation: false
          capabilities:
            drop:
            - ALL
          readOnlyRootFilesystem: true
        volumeMounts:
        - name: run
          mountPath: /run/redis
  volumeClaimTemplates:
  - apiVersion: v1
    kind: PersistentVolumeClaim
    metadata:
      name: data
      labels:
        app.kubernetes.io/name: redis
        app.kubernetes.io/instance: anomaly-detection
    spec:
      accessModes:
      - ReadWriteOnce
      resources:
        requests:
          storage: 10Gi
  persistentVolumeClaimRetentionPolicy:
    whenDeleted: Retain
    whenScaled: Retain
---
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata:
  name: anomaly-detection-redis
  namespace: blockchain-anomaly-detection
  labels:
    app.kubernetes.io/name: redis
    app.kubernetes.io/instance: anomaly-detection
    app.kubernetes.io/component: cache
    app.kubernetes.io/part-of: anomaly-detection
    app.kubernetes.io/managed-by: windlass
spec:
  maxUnavailable: 1
  selector:
    matchLabels:
      app.kubernetes.io/name: redis
      app.kubernetes.io/instance: anomaly-detection
  unhealthyPodEvictionPolicy: AlwaysAllow
---
apiVersion: v1
kind: ServiceAccount
metadata:
  name: anomaly-detection-redis-backup
  namespace: blockchain-anomaly-detection
  labels:
    app.kubernetes.io/name: redis-backup
    app.kubernetes.io/instance: anomaly-detection
    app.kubernetes.io/component: backup
    app.kubernetes.io/part-of: anomaly-detection
    app.kubernetes.io/managed-by: windlass
automountServiceAccountToken: false
---
apiVersion: rbac.authorization.k8s.io/v1
kind: Role
metadata:
  name: anomaly-detection-redis-backup
  namespace: blockchain-anomaly-detection
  labels:
    app.kubernetes.io/name: redis-backup
    app.kubernetes.io/instance: anomaly-detection
    app.kubernetes.io/component: backup
    app.kubernetes.io/part-of: anomaly-detection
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
  name: anomaly-detection-redis-backup
  namespace: blockchain-anomaly-detection
  labels:
    app.kubernetes.io/name: redis-backup
    app.kubernetes.io/instance: anomaly-detection
    app.kubernetes.io/component: backup
    app.kubernetes.io/part-of: anomaly-detection
    app.kubernetes.io/managed-by: windlass
roleRef:
  apiGroup: rbac.authorization.k8s.io
  kind: Role
  name: anomaly-detection-redis-backup
subjects:
- kind: ServiceAccount
  name: anomaly-detection-redis-backup
  namespace: blockchain-anomaly-detection
---
apiVersion: v1
kind: ConfigMap
metadata:
  name: anomaly-detection-redis-backup-config-aef52f9c
  namespace: blockchain-anomaly-detection
  labels:
    app.kubernetes.io/name: redis-backup
    app.kubernetes.io/instance: anomaly-detection
    app.kubernetes.io/component: backup
    app.kubernetes.io/part-of: anomaly-detection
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
            "generateName": "data-anomaly-detection-redis-0-",
            "namespace": "blockchain-anomaly-detection",
            "labels": {
              "app.kubernetes.io/name": "redis-backup",
              "app.kubernetes.io/instance": "anomaly-detection",
              "app.kubernetes.io/component": "backup",
              "app.kubernetes.io/part-of": "anomaly-detection",
              "app.kubernetes.io/managed-by": "windlass"
            }
          },
          "spec": {
            "source": {
              "persistentVolumeClaimName": "data-anomaly-detection-redis-0"
            }
          }
        },
        {
          "apiVersion": "snapshot.storage.k8s.io/v1",
          "kind": "VolumeSnapshot",
          "metadata": {
            "generateName": "data-anomaly-detection-redis-1-",
            "namespace": "blockchain-anomaly-detection",
            "labels": {
              "app.kubernetes.io/name": "redis-backup",
              "app.kubernetes.io/instance": "anomaly-detection",
              "app.kubernetes.io/component": "backup",
              "app.kubernetes.io/part-of": "anomaly-detection",
              "app.kubernetes.io/managed-by": "windlass"
            }
          },
          "spec": {
            "source": {
              "persistentVolumeClaimName": "data-anomaly-detection-redis-1"
            }
          }
        },
        {
          "apiVersion": "snapshot.storage.k8s.io/v1",
          "kind": "VolumeSnapshot",
          "metadata": {
            "generateName": "data-anomaly-detection-redis-2-",
            "namespace": "blockchain-anomaly-detection",
            "labels": {
              "app.kubernetes.io/name": "redis-backup",
              "app.kubernetes.io/instance": "anomaly-detection",
              "app.kubernetes.io/component": "backup",
              "app.kubernetes.io/part-of": "anomaly-detection",
              "app.kubernetes.io/managed-by": "windlass"
            }
          },
          "spec": {
            "source": {
              "persistentVolumeClaimName": "data-anomaly-detection-redis-2"
            }
          }
        }
      ]
    }
---
apiVersion: batch/v1
kind: CronJob
metadata:
  name: anomaly-detection-redis-backup
  namespace: blockchain-anomaly-detection
  labels:
    app.kubernetes.io/name: redis-backup
    app.kubernetes.io/instance: anomaly-detection
    app.kubernetes.io/component: backup
    app.kubernetes.io/part-of: anomaly-detection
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
            app.kubernetes.io/name: redis-backup
            app.kubernetes.io/instance: anomaly-detection
            app.kubernetes.io/component: backup
            app.kubernetes.io/part-of: anomaly-detection
            app.kubernetes.io/managed-by: windlass
          annotations:
            kubectl.kubernetes.io/default-container: backup
        spec:
          serviceAccountName: anomaly-detection-redis-backup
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
            image: registry.example.com/anomaly/windlass-kubectl:unbuilt
            imagePullPolicy: IfNotPresent
            command:
            - sh
            - /etc/windlass/take-snapshots
            env:
            - name: HOME
              value: /tmp
            - name: BACKUP_REPLICAS
              value: anomaly-detection-redis-0 anomaly-detection-redis-1 anomaly-detection-redis-2
            - name: BACKUP_CONTAINER
              value: redis
            - name: BACKUP_LIMIT_SECONDS
              value: "43200"
            - name: BACKUP_SELECTOR
              value: app.kubernetes.io/name=redis-backup,app.kubernetes.io/instance=anomaly-detection
            - name: BACKUP_KEEP_SNAPSHOTS
              value: "84"
            - name: BACKUP_COPY_TEMPLATE
              value: anomaly-detection-redis-backup-copy
            - name: BACKUP_COPY_JOB
              value: anomaly-detection-redis-backup-copy-6d4349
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
              name: anomaly-detection-redis-backup-config-aef52f9c
---
apiVersion: external-secrets.io/v1
kind: ExternalSecret
metadata:
  name: anomaly-detection-redis-backup-external-secrets
  namespace: blockchain-anomaly-detection
  labels:
    app.kubernetes.io/name: redis-backup
    app.kubernetes.io/instance: anomaly-detection
    app.kubernetes.io/component: backup
    app.kubernetes.io/part-of: anomaly-detection
    app.kubernetes.io/managed-by: windlass
spec:
  refreshInterval: 1h
  target:
    name: anomaly-detection-redis-backup-external-secrets
    creationPolicy: Owner
  data:
  - secretKey: aws-access-key-id
    remoteRef:
      key: anomaly-detection/copies
      property: access-key-id
    sourceRef:
      storeRef:
        name: vault
        kind: ClusterSecretStore
  - secretKey: aws-secret-access-key
    remoteRef:
      key: anomaly-detection/copies
      property: secret-access-key
    sourceRef:
      storeRef:
        name: vault
        kind: ClusterSecretStore
  - secretKey: password
    remoteRef:
      key: anomaly-detection/copies
      property: password
    sourceRef:
      storeRef:
        name: vault
        kind: ClusterSecretStore
---
apiVersion: v1
kind: PodTemplate
metadata:
  name: anomaly-detection-redis-backup-copy
  namespace: blockchain-anomaly-detection
  labels:
    app.kubernetes.io/name: redis-backup
    app.kubernetes.io/instance: anomaly-detection
    app.kubernetes.io/component: backup
    app.kubernetes.io/part-of: anomaly-detection
    app.kubernetes.io/managed-by: windlass
template:
  metadata:
    labels:
      app.kubernetes.io/name: redis-backup
      app.kubernetes.io/instance: anomaly-detection
      app.kubernetes.io/component: backup
      app.kubernetes.io/part-of: anomaly-detection
      app.kubernetes.io/managed-by: windlass
    annotations:
      kubectl.kubernetes.io/default-container: copies
  spec:
    serviceAccountName: anomaly-detection-redis-backup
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
        value: s3:https://s3.example.com/anomaly-copies/anomaly-detection-redis-backup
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
            name: anomaly-detection-redis-backup-external-secrets
            key: aws-access-key-id
      - name: AWS_SECRET_ACCESS_KEY
        valueFrom:
          secretKeyRef:
            name: anomaly-detection-redis-backup-external-secrets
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
            name: anomaly-detection-redis-backup-external-secrets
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
            resources:
              requests:
                storage: 10Gi
            dataSource:
              apiGroup: snapshot.storage.k8s.io
              kind: VolumeSnapshot
              name: the-snapshot
---
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata:
  name: anomaly-detection-api
  namespace: blockchain-anomaly-detection
  labels:
    app.kubernetes.io/name: api
    app.kubernetes.io/instance: anomaly-detection
    app.kubernetes.io/component: detector
    app.kubernetes.io/part-of: anomaly-detection
    app.kubernetes.io/managed-by: windlass
  annotations:
    windlass.dev/addresses: "0.0.0.0/0 port 9092: the brokers of kafka"
spec:
  podSelector:
    matchLabels:
      app.kubernetes.io/name: api
      app.kubernetes.io/instance: anomaly-detection
  policyTypes:
  - Ingress
  - Egress
  ingress:
  - from:
    - namespaceSelector:
        matchLabels:
          kubernetes.io/metadata.name: monitoring
    - namespaceSelector:
        matchLabels:
          kubernetes.io/metadata.name: traefik
      podSelector:
        matchLabels:
          app.kubernetes.io/name: traefik
    - podSelector:
        matchLabels:
          app.kubernetes.io/name: watcher
          app.kubernetes.io/instance: anomaly-detection
    ports:
    - port: 8000
      protocol: TCP
  egress:
  - to:
    - ipBlock:
        cidr: 0.0.0.0/0
        except:
        - 169.254.0.0/16
    ports:
    - port: 9092
      protocol: TCP
  - to:
    - podSelector:
        matchLabels:
          app.kubernetes.io/name: redis
          app.kubernetes.io/instance: anomaly-detection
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
  name: anomaly-detection-api
  namespace: blockchain-anomaly-detection
  labels:
    app.kubernetes.io/name: api
    app.kubernetes.io/instance: anomaly-detection
    app.kubernetes.io/component: detector
    app.kubernetes.io/part-of: anomaly-detection
    app.kubernetes.io/managed-by: windlass
automountServiceAccountToken: false
---
apiVersion: v1
kind: ConfigMap
metadata:
  name: anomaly-detection-api-config-ea501d32
  namespace: blockchain-anomaly-detection
  labels:
    app.kubernetes.io/name: api
    app.kubernetes.io/instance: anomaly-detection
    app.kubernetes.io/component: detector
    app.kubernetes.io/part-of: anomaly-detection
    app.kubernetes.io/managed-by: windlass
data:
  config.json: |
    {
      "parallelScoring": true,
      "buffer": {
        "maxSize": 10000,
        "ttlSeconds": 3600
      },
      "dataDir": "/data",
      "listenHost": "0.0.0.0",
      "apiPort": 8000,
      "role": "api",
      "sources": [
        {
          "kind": "blocks",
          "path": "mainnet-sample"
        },
        {
          "kind": "kafka",
          "brokers": [
            "kafka-0.example.com:9092",
            "kafka-1.example.com:9092",
            "kafka-2.example.com:9092"
          ],
          "topic": "blockchain-transactions",
          "groupId": "anomaly-detection"
        }
      ],
      "redis": {
        "sentinels": [
          {
            "host": "redis-service-sentinel",
            "port": 26379
          }
        ],
        "masterName": "windlass",
        "keyPrefix": "windlass:",
        "passwordFile": "/run/secrets/windlass/cache-password"
      }
    }
---
apiVersion: v1
kind: Service
metadata:
  name: anomaly-detection-api-service
  namespace: blockchain-anomaly-detection
  labels:
    app.kubernetes.io/name: api
    app.kubernetes.io/instance: anomaly-detection
    app.kubernetes.io/component: detector
    app.kubernetes.io/part-of: anomaly-detection
    app.kubernetes.io/managed-by: windlass
    windlass.dev/component: api
spec:
  type: ClusterIP
  sessionAffinity: ClientIP
  sessionAffinityConfig:
    clientIP:
      timeoutSeconds: 10800
  selector:
    app.kubernetes.io/name: api
    app.kubernetes.io/instance: anomaly-detection
  ports:
  - name: api
    port: 80
    targetPort: api
    protocol: TCP
    appProtocol: http
---
apiVersion: apps/v1
kind: Deployment
metadata:
  name: anomaly-detection-api
  namespace: blockchain-anomaly-detection
  labels:
    app.kubernetes.io/name: api
    app.kubernetes.io/instance: anomaly-detection
    app.kubernetes.io/component: detector
    app.kubernetes.io/part-of: anomaly-detection
    app.kubernetes.io/managed-by: windlass
  annotations:
    windlass.dev/least-replicas: "3"
spec:
  revisionHistoryLimit: 10
  selector:
    matchLabels:
      app.kubernetes.io/name: api
      app.kubernetes.io/instance: anomaly-detection
  minReadySeconds: 5
  strategy:
    type: RollingUpdate
    rollingUpdate:
      maxSurge: 1
      maxUnavailable: 0
  template:
    metadata:
      labels:
        component: api
        app.kubernetes.io/name: api
        app.kubernetes.io/instance: anomaly-detection
        app.kubernetes.io/component: detector
        app.kubernetes.io/part-of: anomaly-detection
        app.kubernetes.io/managed-by: windlass
      annotations:
        kubectl.kubernetes.io/default-container: api
    spec:
      serviceAccountName: anomaly-detection-api
      automountServiceAccountToken: false
      enableServiceLinks: false
      affinity:
        podAntiAffinity:
          preferredDuringSchedulingIgnoredDuringExecution:
          - weight: 100
            podAffinityTerm:
              labelSelector:
                matchLabels:
                  app.kubernetes.io/name: api
                  app.kubernetes.io/instance: anomaly-detection
              topologyKey: kubernetes.io/hostname
      topologySpreadConstraints:
      - maxSkew: 1
        topologyKey: topology.kubernetes.io/zone
        whenUnsatisfiable: ScheduleAnyway
        labelSelector:
          matchLabels:
            app.kubernetes.io/name: api
            app.kubernetes.io/instance: anomaly-detection
      - maxSkew: 1
        topologyKey: kubernetes.io/hostname
        whenUnsatisfiable: ScheduleAnyway
        labelSelector:
          matchLabels:
            app.kubernetes.io/name: api
            app.kubernetes.io/instance: anomaly-detection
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
      - name: api
        image: registry.example.com/anomaly/windlass-detector:unbuilt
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
        - name: WINDLASS_REDIS_EVICTION
          value: volatile-lru
        ports:
        - name: api
          containerPort: 8000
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
              seconds: 20
        resources:
          requests:
            cpu: 250m
            memory: 512Mi
            ephemeral-storage: 64Mi
          limits:
            cpu: "1"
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
        - name: data
          mountPath: /data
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
      - name: data
        emptyDir:
          sizeLimit: 256Mi
      - name: config
        configMap:
          name: anomaly-detection-api-config-ea501d32
      - name: secrets
        projected:
          defaultMode: 288
          sources:
          - secret:
              name: anomaly-detection-redis-external-secrets
              items:
              - key: password
                path: cache-password
---
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata:
  name: anomaly-detection-api
  namespace: blockchain-anomaly-detection
  labels:
    app.kubernetes.io/name: api
    app.kubernetes.io/instance: anomaly-detection
    app.kubernetes.io/component: detector
    app.kubernetes.io/part-of: anomaly-detection
    app.kubernetes.io/managed-by: windlass
spec:
  minAvailable: 2
  selector:
    matchLabels:
      app.kubernetes.io/name: api
      app.kubernetes.io/instance: anomaly-detection
  unhealthyPodEvictionPolicy: AlwaysAllow
---
apiVersion: autoscaling/v2
kind: HorizontalPodAutoscaler
metadata:
  name: anomaly-detection-api
  namespace: blockchain-anomaly-detection
  labels:
    app.kubernetes.io/name: api
    app.kubernetes.io/instance: anomaly-detection
    app.kubernetes.io/component: detector
    app.kubernetes.io/part-of: anomaly-detection
    app.kubernetes.io/managed-by: windlass
spec:
  scaleTargetRef:
    apiVersion: apps/v1
    kind: Deployment
    name: anomaly-detection-api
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
        averageUtilization: 80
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
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata:
  name: anomaly-detection-consumer
  namespace: blockchain-anomaly-detection
  labels:
    app.kubernetes.io/name: consumer
    app.kubernetes.io/instance: anomaly-detection
    app.kubernetes.io/component: detector
    app.kubernetes.io/part-of: anomaly-detection
    app.kubernetes.io/managed-by: windlass
  annotations:
    windlass.dev/addresses: "0.0.0.0/0 port 9092: the brokers of kafka"
spec:
  podSelector:
    matchLabels:
      app.kubernetes.io/name: consumer
      app.kubernetes.io/instance: anomaly-detection
  policyTypes:
  - Ingress
  - Egress
  ingress:
  - from:
    - namespaceSelector:
        matchLabels:
          kubernetes.io/metadata.name: monitoring
    - podSelector:
        matchLabels:
          app.kubernetes.io/name: watcher
          app.kubernetes.io/instance: anomaly-detection
    ports:
    - port: 8000
      protocol: TCP
  egress:
  - to:
    - ipBlock:
        cidr: 0.0.0.0/0
        except:
        - 169.254.0.0/16
    ports:
    - port: 9092
      protocol: TCP
  - to:
    - podSelector:
        matchLabels:
          app.kubernetes.io/name: redis
          app.kubernetes.io/instance: anomaly-detection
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
  name: anomaly-detection-consumer
  namespace: blockchain-anomaly-detection
  labels:
    app.kubernetes.io/name: consumer
    app.kubernetes.io/instance: anomaly-detection
    app.kubernetes.io/component: detector
    app.kubernetes.io/part-of: anomaly-detection
    app.kubernetes.io/managed-by: windlass
automountServiceAccountToken: false
---
apiVersion: v1
kind: ConfigMap
metadata:
  name: anomaly-detection-consumer-config-0635bafe
  namespace: blockchain-anomaly-detection
  labels:
    app.kubernetes.io/name: consumer
    app.kubernetes.io/instance: anomaly-detection
    app.kubernetes.io/component: detector
    app.kubernetes.io/part-of: anomaly-detection
    app.kubernetes.io/managed-by: windlass
data:
  config.json: |
    {
      "parallelScoring": true,
      "buffer": {
        "maxSize": 10000,
        "ttlSeconds": 3600
      },
      "dataDir": "/data",
      "listenHost": "0.0.0.0",
      "apiPort": 8000,
      "role": "consumer",
      "sources": [
        {
          "kind": "blocks",
          "path": "mainnet-sample"
        },
        {
          "kind": "kafka",
          "brokers": [
            "kafka-0.example.com:9092",
            "kafka-1.example.com:9092",
            "kafka-2.example.com:9092"
          ],
          "topic": "blockchain-transactions",
          "groupId": "anomaly-detection"
        }
      ],
      "redis": {
        "sentinels": [
          {
            "host": "redis-service-sentinel",
            "port": 26379
          }
        ],
        "masterName": "windlass",
        "keyPrefix": "windlass:",
        "passwordFile": "/run/secrets/windlass/cache-password"
      }
    }
---
apiVersion: v1
kind: Service
metadata:
  name: anomaly-detection-consumer
  namespace: blockchain-anomaly-detection
  labels:
    app.kubernetes.io/name: consumer
    app.kubernetes.io/instance: anomaly-detection
    app.kubernetes.io/component: detector
    app.kubernetes.io/part-of: anomaly-detection
    app.kubernetes.io/managed-by: windlass
    windlass.dev/component: consumer
spec:
  type: ClusterIP
  selector:
    app.kubernetes.io/name: consumer
    app.kubernetes.io/instance: anomaly-detection
  ports:
  - name: api
    port: 8000
    targetPort: api
    protocol: TCP
    appProtocol: http
---
apiVersion: apps/v1
kind: Deployment
metadata:
  name: anomaly-detection-consumer
  namespace: blockchain-anomaly-detection
  labels:
    app.kubernetes.io/name: consumer
    app.kubernetes.io/instance: anomaly-detection
    app.kubernetes.io/component: detector
    app.kubernetes.io/part-of: anomaly-detection
    app.kubernetes.io/managed-by: windlass
  annotations:
    windlass.dev/least-replicas: "2"
spec:
  revisionHistoryLimit: 10
  selector:
    matchLabels:
      app.kubernetes.io/name: consumer
      app.kubernetes.io/instance: anomaly-detection
  minReadySeconds: 5
  strategy:
    type: RollingUpdate
    rollingUpdate:
      maxSurge: 1
      maxUnavailable: 0
  template:
    metadata:
      labels:
        component: consumer
        app.kubernetes.io/name: consumer
        app.kubernetes.io/instance: anomaly-detection
        app.kubernetes.io/component: detector
        app.kubernetes.io/part-of: anomaly-detection
        app.kubernetes.io/managed-by: windlass
      annotations:
        kubectl.kubernetes.io/default-container: consumer
    spec:
      serviceAccountName: anomaly-detection-consumer
      automountServiceAccountToken: false
      enableServiceLinks: false
      affinity:
        podAntiAffinity:
          preferredDuringSchedulingIgnoredDuringExecution:
          - weight: 100
            podAffinityTerm:
              labelSelector:
                matchLabels:
                  app.kubernetes.io/name: consumer
                  app.kubernetes.io/instance: anomaly-detection
              topologyKey: kubernetes.io/hostname
      topologySpreadConstraints:
      - maxSkew: 1
        topologyKey: topology.kubernetes.io/zone
        whenUnsatisfiable: ScheduleAnyway
        labelSelector:
          matchLabels:
            app.kubernetes.io/name: consumer
            app.kubernetes.io/instance: anomaly-detection
      - maxSkew: 1
        topologyKey: kubernetes.io/hostname
        whenUnsatisfiable: ScheduleAnyway
        labelSelector:
          matchLabels:
            app.kubernetes.io/name: consumer
            app.kubernetes.io/instance: anomaly-detection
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
      - name: consumer
        image: registry.example.com/anomaly/windlass-detector:unbuilt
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
        - name: WINDLASS_REDIS_EVICTION
          value: volatile-lru
        ports:
        - name: api
          containerPort: 8000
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
        - name: tmp
          mountPath: /tmp
        - name: data
          mountPath: /data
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
      - name: data
        emptyDir:
          sizeLimit: 256Mi
      - name: config
        configMap:
          name: anomaly-detection-consumer-config-0635bafe
      - name: secrets
        projected:
          defaultMode: 288
          sources:
          - secret:
              name: anomaly-detection-redis-external-secrets
              items:
              - key: password
                path: cache-password
---
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata:
  name: anomaly-detection-consumer
  namespace: blockchain-anomaly-detection
  labels:
    app.kubernetes.io/name: consumer
    app.kubernetes.io/instance: anomaly-detection
    app.kubernetes.io/component: detector
    app.kubernetes.io/part-of: anomaly-detection
    app.kubernetes.io/managed-by: windlass
spec:
  minAvailable: 1
  selector:
    matchLabels:
      app.kubernetes.io/name: consumer
      app.kubernetes.io/instance: anomaly-detection
  unhealthyPodEvictionPolicy: AlwaysAllow
---
apiVersion: autoscaling/v2
kind: HorizontalPodAutoscaler
metadata:
  name: anomaly-detection-consumer
  namespace: blockchain-anomaly-detection
  labels:
    app.kubernetes.io/name: consumer
    app.kubernetes.io/instance: anomaly-detection
    app.kubernetes.io/component: detector
    app.kubernetes.io/part-of: anomaly-detection
    app.kubernetes.io/managed-by: windlass
spec:
  scaleTargetRef:
    apiVersion: apps/v1
    kind: Deployment
    name: anomaly-detection-consumer
  minReplicas: 2
  maxReplicas: 8
  metrics:
  - type: Resource
    resource:
      name: cpu
      target:
        type: Utilization
        averageUtilization: 75
  - type: Resource
    resource:
      name: memory
      target:
        type: Utilization
        averageUtilization: 85
  - type: Pods
    pods:
      metric:
        name: kafka_consumer_lag
      target:
        type: AverageValue
        averageValue: "1000"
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
  name: anomaly-detection-api
  namespace: blockchain-anomaly-detection
  labels:
    app.kubernetes.io/name: monitoring
    app.kubernetes.io/instance: anomaly-detection
    app.kubernetes.io/component: monitoring
    app.kubernetes.io/part-of: anomaly-detection
    app.kubernetes.io/managed-by: windlass
    release: prometheus
spec:
  selector:
    matchLabels:
      windlass.dev/component: api
  namespaceSelector:
    matchNames:
    - blockchain-anomaly-detection
  endpoints:
  - port: api
    path: /api/metrics
    interval: 15s
    relabelings:
    - action: keep
      sourceLabels:
      - __meta_kubernetes_service_name
      regex: anomaly-detection-api-service
---
apiVersion: monitoring.coreos.com/v1
kind: ServiceMonitor
metadata:
  name: anomaly-detection-consumer
  namespace: blockchain-anomaly-detection
  labels:
    app.kubernetes.io/name: monitoring
    app.kubernetes.io/instance: anomaly-detection
    app.kubernetes.io/component: monitoring
    app.kubernetes.io/part-of: anomaly-detection
    app.kubernetes.io/managed-by: windlass
    release: prometheus
spec:
  selector:
    matchLabels:
      windlass.dev/component: consumer
  namespaceSelector:
    matchNames:
    - blockchain-anomaly-detection
  endpoints:
  - port: api
    path: /api/metrics
    interval: 15s
    relabelings:
    - action: keep
      sourceLabels:
      - __meta_kubernetes_service_name
      regex: anomaly-detection-consumer
---
apiVersion: monitoring.coreos.com/v1
kind: ServiceMonitor
metadata:
  name: anomaly-detection-redis
  namespace: blockchain-anomaly-detection
  labels:
    app.kubernetes.io/name: monitoring
    app.kubernetes.io/instance: anomaly-detection
    app.kubernetes.io/component: monitoring
    app.kubernetes.io/part-of: anomaly-detection
    app.kubernetes.io/managed-by: windlass
    release: prometheus
spec:
  selector:
    matchLabels:
      windlass.dev/component: redis
  namespaceSelector:
    matchNames:
    - blockchain-anomaly-detection
  endpoints:
  - port: metrics
    path: /metrics
    interval: 15s
    relabelings:
    - action: keep
      sourceLabels:
      - __meta_kubernetes_service_name
      regex: redis-service-headless
---
apiVersion: monitoring.coreos.com/v1
kind: PrometheusRule
metadata:
  name: anomaly-detection-monitoring
  namespace: blockchain-anomaly-detection
  labels:
    app.kubernetes.io/name: monitoring
    app.kubernetes.io/instance: anomaly-detection
    app.kubernetes.io/component: monitoring
    app.kubernetes.io/part-of: anomaly-detection
    app.kubernetes.io/managed-by: windlass
    release: prometheus
spec:
  groups:
  - name: anomaly-detection-recorded
    interval: 15s
    rules:
    - record: container:cpu_usage_of_limit:ratio
      expr: sum by (namespace, pod, container) (rate(container_cpu_usage_seconds_total{namespace="blockchain-anomaly-detection",pod=~"anomaly-detection-.+",container!=""}[5m])) / max by (namespace, pod, container) (kube_pod_container_resource_limits{namespace="blockchain-anomaly-detection",pod=~"anomaly-detection-.+",resource="cpu"})
    - record: container:memory_working_set_of_limit:ratio
      expr: sum by (namespace, pod, container) (container_memory_working_set_bytes{namespace="blockchain-anomaly-detection",pod=~"anomaly-detection-.+",container!=""}) / max by (namespace, pod, container) (kube_pod_container_resource_limits{namespace="blockchain-anomaly-detection",pod=~"anomaly-detection-.+",resource="memory"})
    - record: claim:volume_used:ratio
      expr: max by (namespace, persistentvolumeclaim) (kubelet_volume_stats_used_bytes{namespace="blockchain-anomaly-detection",persistentvolumeclaim=~"(.+-)?anomaly-detection-.+"}) / max by (namespace, persistentvolumeclaim) (kubelet_volume_stats_capacity_bytes{namespace="blockchain-anomaly-detection",persistentvolumeclaim=~"(.+-)?anomaly-detection-.+"})
    - record: claim:volume_used_bytes:deriv6h
      expr: max by (namespace, persistentvolumeclaim) (deriv(kubelet_volume_stats_used_bytes{namespace="blockchain-anomaly-detection",persistentvolumeclaim=~"(.+-)?anomaly-detection-.+"}[6h]))
    - record: claim:volume_until_full:days
      expr: max by (namespace, persistentvolumeclaim) (kubelet_volume_stats_available_bytes{namespace="blockchain-anomaly-detection",persistentvolumeclaim=~"(.+-)?anomaly-detection-.+"}) / (max by (namespace, persistentvolumeclaim) (deriv(kubelet_volume_stats_used_bytes{namespace="blockchain-anomaly-detection",persistentvolumeclaim=~"(.+-)?anomaly-detection-.+"}[6h])) > 0) / 86400
  - name: anomaly-detection-workloads
    rules:
    - alert: ComponentUnavailable
      expr: max by (namespace, deployment) (kube_deployment_status_replicas_available{namespace="blockchain-anomaly-detection",deployment=~"anomaly-detection-.+"}) == 0 and max by (namespace, deployment) (kube_deployment_spec_replicas{namespace="blockchain-anomaly-detection",deployment=~"anomaly-detection-.+"}) > 0 or max by (namespace, statefulset) (kube_statefulset_status_replicas_ready{namespace="blockchain-anomaly-detection",statefulset=~"anomaly-detection-.+"}) == 0 and max by (namespace, statefulset) (kube_statefulset_replicas{namespace="blockchain-anomaly-detection",statefulset=~"anomaly-detection-.+"}) > 0
      for: 2m
      labels:
        severity: critical
        stack: anomaly-detection
        namespace: blockchain-anomaly-detection
      annotations:
        summary: No replica of {{ $labels.deployment }}{{ $labels.statefulset }} is ready
        description: The component is completely unavailable.
        runbook_url: "{{ $externalURL }}/alerts?search=ComponentUnavailable"
        runbook: docs/runbooks/component-unavailable.md
    - alert: PodNotReady
      expr: max by (namespace, pod) (kube_pod_status_ready{namespace="blockchain-anomaly-detection",pod=~"anomaly-detection-.+",condition="true"} == 0) unless on (namespace, pod) max by (namespace, pod) (kube_pod_status_phase{namespace="blockchain-anomaly-detection",pod=~"anomaly-detection-.+",phase=~"Succeeded|Failed"} == 1)
      for: 15m
      labels:
        severity: warning
        stack: anomaly-detection
        namespace: blockchain-anomaly-detection
      annotations:
        summary: Pod {{ $labels.pod }} has not been ready for 15 minutes
        description: It does not start or is not ready, so one replica is missing.
        runbook_url: "{{ $externalURL }}/alerts?search=PodNotReady"
        runbook: docs/runbooks/pod-not-ready.md
    - alert: PodMissing
      expr: max by (namespace, deployment) (kube_deployment_status_replicas{namespace="blockchain-anomaly-detection",deployment=~"anomaly-detection-.+"}) < max by (namespace, deployment) (kube_deployment_spec_replicas{namespace="blockchain-anomaly-detection",deployment=~"anomaly-detection-.+"}) or max by (namespace, statefulset) (kube_statefulset_status_replicas{namespace="blockchain-anomaly-detection",statefulset=~"anomaly-detection-.+"}) < max by (namespace, statefulset) (kube_statefulset_replicas{namespace="blockchain-anomaly-detection",statefulset=~"anomaly-detection-.+"})
      for: 5m
      labels:
        severity: warning
        stack: anomaly-detection
        namespace: blockchain-anomaly-detection
      annotations:
        summary: "{{ $labels.deployment }}{{ $labels.statefulset }} has only {{ $value }} of its pods"
        description: "Kubernetes cannot create a pod: a quota, an admission policy or a missing service account prevents it."
        runbook_url: "{{ $externalURL }}/alerts?search=PodMissing"
        runbook: docs/runbooks/pod-missing.md
    - alert: ContainerRestarting
      expr: sum by (namespace, pod, container) (increase(kube_pod_container_status_restarts_total{namespace="blockchain-anomaly-detection",pod=~"anomaly-detection-.+"}[1h])) >= 3
      for: 1m
      labels:
        severity: warning
        stack: anomaly-detection
        namespace: blockchain-anomaly-detection
      annotations:
        summary: Container {{ $labels.container }} of {{ $labels.pod }} restarted {{ $value | humanize }} times in an hour
        description: It crashes, exceeds its memory limit, or fails its live probe.
        runbook_url: "{{ $externalURL }}/alerts?search=ContainerRestarting"
        runbook: docs/runbooks/container-restarting.md
    - alert: ContainerCpuHigh
      expr: container:cpu_usage_of_limit:ratio{namespace="blockchain-anomaly-detection",pod=~"anomaly-detection-.+"} > 0.9
      for: 5m
      labels:
        severity: warning
        stack: anomaly-detection
        namespace: blockchain-anomaly-detection
      annotations:
        summary: Container {{ $labels.container }} of {{ $labels.pod }} uses {{ $value | humanizePercentage }} of its CPU
        description: At its limit it is throttled, and everything it does takes longer.
        runbook_url: "{{ $externalURL }}/alerts?search=ContainerCpuHigh"
        runbook: docs/runbooks/container-cpu-high.md
    - alert: ContainerMemoryHigh
      expr: container:memory_working_set_of_limit:ratio{namespace="blockchain-anomaly-detection",pod=~"anomaly-detection-.+"} > 0.9
      for: 5m
      labels:
        severity: warning
        stack: anomaly-detection
        namespace: blockchain-anomaly-detection
      annotations:
        summary: Container {{ $labels.container }} of {{ $labels.pod }} uses {{ $value | humanizePercentage }} of its memory
        description: At its limit it is killed.
        runbook_url: "{{ $externalURL }}/alerts?search=ContainerMemoryHigh"
        runbook: docs/runbooks/container-memory-high.md
    - alert: VolumeFillingUp
      expr: claim:volume_used:ratio{namespace="blockchain-anomaly-detection",persistentvolumeclaim=~"(.+-)?anomaly-detection-.+"} > 0.85
      for: 5m
      labels:
        severity: warning
        stack: anomaly-detection
        namespace: blockchain-anomaly-detection
      annotations:
        summary: Volume {{ $labels.persistentvolumeclaim }} is {{ $value | humanizePercentage }} full
        description: Enlarge the volume before it is full.
        runbook_url: "{{ $externalURL }}/alerts?search=VolumeFillingUp"
        runbook: docs/runbooks/volume-filling-up.md
    - alert: VolumeAlmostFull
      expr: claim:volume_used:ratio{namespace="blockchain-anomaly-detection",persistentvolumeclaim=~"(.+-)?anomaly-detection-.+"} > 0.95
      for: 1m
      labels:
        severity: critical
        stack: anomaly-detection
        namespace: blockchain-anomaly-detection
      annotations:
        summary: Volume {{ $labels.persistentvolumeclaim }} is {{ $value | humanizePercentage }} full
        description: When it is full, every program that writes to it stops working.
        runbook_url: "{{ $externalURL }}/alerts?search=VolumeAlmostFull"
        runbook: docs/runbooks/volume-almost-full.md
    - alert: VolumeFullSoon
      expr: min by (namespace, persistentvolumeclaim) (predict_linear(kubelet_volume_stats_available_bytes{namespace="blockchain-anomaly-detection",persistentvolumeclaim=~"(.+-)?anomaly-detection-.+"}[6h], 345600)) < 0 and on (namespace, persistentvolumeclaim) claim:volume_used:ratio{namespace="blockchain-anomaly-detection",persistentvolumeclaim=~"(.+-)?anomaly-detection-.+"} > 0.5
      for: 60m
      labels:
        severity: warning
        stack: anomaly-detection
        namespace: blockchain-anomaly-detection
      annotations:
        summary: Volume {{ $labels.persistentvolumeclaim }} will be full within 4 days
        description: At the growth rate of the last 6 hours.
        runbook_url: "{{ $externalURL }}/alerts?search=VolumeFullSoon"
        runbook: docs/runbooks/volume-full-soon.md
    - alert: AutoscalerAtMaximum
      expr: max by (namespace, horizontalpodautoscaler) (kube_horizontalpodautoscaler_status_desired_replicas{namespace="blockchain-anomaly-detection",horizontalpodautoscaler=~"anomaly-detection-.+"}) >= max by (namespace, horizontalpodautoscaler) (kube_horizontalpodautoscaler_spec_max_replicas{namespace="blockchain-anomaly-detection",horizontalpodautoscaler=~"anomaly-detection-.+"}) unless max by (namespace, horizontalpodautoscaler) (kube_horizontalpodautoscaler_spec_min_replicas{namespace="blockchain-anomaly-detection",horizontalpodautoscaler=~"anomaly-detection-.+"}) == max by (namespace, horizontalpodautoscaler) (kube_horizontalpodautoscaler_spec_max_replicas{namespace="blockchain-anomaly-detection",horizontalpodautoscaler=~"anomaly-detection-.+"})
      for: 30m
      labels:
        severity: warning
        stack: anomaly-detection
        namespace: blockchain-anomaly-detection
      annotations:
        summary: "{{ $labels.horizontalpodautoscaler }} has been at its maximum of {{ $value }} replicas for 30 minutes"
        description: Additional load gets no additional replicas.
        runbook_url: "{{ $externalURL }}/alerts?search=AutoscalerAtMaximum"
        runbook: docs/runbooks/autoscaler-at-maximum.md
  - name: anomaly-detection-api
    rules:
    - alert: DetectorApiErrors
      expr: sum by (namespace) (rate(http_requests_total{namespace="blockchain-anomaly-detection",pod=~"anomaly-detection-api-([0-9]+|[a-z0-9]+-[a-z0-9]{5})",route=~"/api/v1/.*",status=~"5.."}[5m])) / sum by (namespace) (rate(http_requests_total{namespace="blockchain-anomaly-detection",pod=~"anomaly-detection-api-([0-9]+|[a-z0-9]+-[a-z0-9]{5})",route=~"/api/v1/.*"}[5m])) * 100 > 5
      for: 5m
      labels:
        severity: critical
        stack: anomaly-detection
        component: api
        namespace: blockchain-anomaly-detection
      annotations:
        summary: "{{ $value | humanize }} % of the requests to the detector fail"
        description: The API answers them with status 5xx.
        runbook_url: "{{ $externalURL }}/alerts?search=DetectorApiErrors"
        runbook: docs/runbooks/detector-api-errors.md
    - alert: DetectorApiSlow
      expr: histogram_quantile(0.95, sum by (namespace, le) (rate(http_request_duration_seconds_bucket{namespace="blockchain-anomaly-detection",pod=~"anomaly-detection-api-([0-9]+|[a-z0-9]+-[a-z0-9]{5})",route=~"/api/v1/.*"}[5m]))) > 1
      for: 10m
      labels:
        severity: warning
        stack: anomaly-detection
        component: api
        namespace: blockchain-anomaly-detection
      annotations:
        summary: The slowest 5 % of the requests to the detector take longer than {{ $value | humanizeDuration }}
        description: 95 % of all requests should take at most 1 s.
        runbook_url: "{{ $externalURL }}/alerts?search=DetectorApiSlow"
        runbook: docs/runbooks/detector-api-slow.md
    - alert: DetectorCacheHitRateLow
      expr: sum by (namespace, cache) (rate(redis_cache_requests_total{namespace="blockchain-anomaly-detection",pod=~"anomaly-detection-api-([0-9]+|[a-z0-9]+-[a-z0-9]{5})",result="hit"}[30m])) / sum by (namespace, cache) (rate(redis_cache_requests_total{namespace="blockchain-anomaly-detection",pod=~"anomaly-detection-api-([0-9]+|[a-z0-9]+-[a-z0-9]{5})",result=~"hit|miss"}[30m])) < 0.2 and on (namespace, cache) sum by (namespace, cache) (rate(redis_cache_requests_total{namespace="blockchain-anomaly-detection",pod=~"anomaly-detection-api-([0-9]+|[a-z0-9]+-[a-z0-9]{5})",result=~"hit|miss"}[30m])) > 1
      for: 15m
      labels:
        severity: warning
        stack: anomaly-detection
        component: api
        namespace: blockchain-anomaly-detection
      annotations:
        summary: The cache of {{ $labels.cache }} has a hit rate of {{ $value | humanizePercentage }}
        description: Below 20 % the cache costs more than it saves; 40 % or more is expected.
        runbook_url: "{{ $externalURL }}/alerts?search=DetectorCacheHitRateLow"
        runbook: docs/runbooks/detector-cache-hit-rate-low.md
    - alert: DetectorBufferFull
      expr: max by (namespace) (anomaly_buffer_size{namespace="blockchain-anomaly-detection",pod=~"anomaly-detection-api-([0-9]+|[a-z0-9]+-[a-z0-9]{5})"}) >= 9500
      for: 10m
      labels:
        severity: warning
        stack: anomaly-detection
        component: api
        namespace: blockchain-anomaly-detection
      annotations:
        summary: "{{ $value }} anomalies in a buffer for 10000"
        description: The oldest anomalies are dropped early to make room.
        runbook_url: "{{ $externalURL }}/alerts?search=DetectorBufferFull"
        runbook: docs/runbooks/detector-buffer-full.md
    - alert: TargetDown
      expr: max by (namespace, pod) (up{namespace="blockchain-anomaly-detection",pod=~"anomaly-detection-api-([0-9]+|[a-z0-9]+-[a-z0-9]{5})"} == 0)
      for: 5m
      labels:
        severity: warning
        stack: anomaly-detection
        component: api
        namespace: blockchain-anomaly-detection
      annotations:
        summary: The metrics of {{ $labels.pod }} cannot be scraped
        description: The replica hangs or cannot be reached. Other alerts do not cover it meanwhile.
        runbook_url: "{{ $externalURL }}/alerts?search=TargetDown"
        runbook: docs/runbooks/target-down.md
    - alert: ComponentMissing
      expr: absent(kube_deployment_spec_replicas{namespace="blockchain-anomaly-detection",deployment="anomaly-detection-api"} > 0 or kube_statefulset_replicas{namespace="blockchain-anomaly-detection",statefulset="anomaly-detection-api"} > 0) and on () count(kube_pod_status_phase)
      for: 10m
      labels:
        severity: critical
        stack: anomaly-detection
        component: api
        namespace: blockchain-anomaly-detection
      annotations:
        summary: anomaly-detection-api was deleted or scaled to zero
        description: The component is completely unavailable, and nothing starts it again.
        runbook_url: "{{ $externalURL }}/alerts?search=ComponentMissing"
        runbook: docs/runbooks/component-missing.md
  - name: anomaly-detection-consumer
    rules:
    - alert: DetectorConsumerLagHigh
      expr: sum by (namespace, topic) (max by (namespace, topic, partition) (kafka_consumer_lag{namespace="blockchain-anomaly-detection",pod=~"anomaly-detection-consumer-([0-9]+|[a-z0-9]+-[a-z0-9]{5})"})) > 10000
      for: 10m
      labels:
        severity: warning
        stack: anomaly-detection
        component: consumer
        namespace: blockchain-anomaly-detection
      annotations:
        summary: The consumers are {{ $value }} messages behind in {{ $labels.topic }}
        description: Transactions arrive faster than they are scored, so anomalies are reported late.
        runbook_url: "{{ $externalURL }}/alerts?search=DetectorConsumerLagHigh"
        runbook: docs/runbooks/detector-consumer-lag-high.md
    - alert: DetectorNotConsuming
      expr: absent(kafka_consumer_lag{namespace="blockchain-anomaly-detection",pod=~"anomaly-detection-consumer-([0-9]+|[a-z0-9]+-[a-z0-9]{5})"})
      for: 10m
      labels:
        severity: critical
        stack: anomaly-detection
        component: consumer
        namespace: blockchain-anomaly-detection
      annotations:
        summary: No consumer has a partition of the topic
        description: New transactions are not scored, and there is no lag metric that would show it.
        runbook_url: "{{ $externalURL }}/alerts?search=DetectorNotConsuming"
        runbook: docs/runbooks/detector-not-consuming.md
    - alert: DetectorRulesLagHigh
      expr: sum by (namespace, topic) (max by (namespace, topic, partition) (kafka_rules_lag{namespace="blockchain-anomaly-detection",pod=~"anomaly-detection-consumer-([0-9]+|[a-z0-9]+-[a-z0-9]{5})"})) > 10000
      for: 10m
      labels:
        severity: warning
        stack: anomaly-detection
        component: consumer
        namespace: blockchain-anomaly-detection
      annotations:
        summary: The rules are {{ $value }} messages behind in {{ $labels.topic }}
        description: Alerts come late. One consumer runs the rules of a topic, however many there are.
        runbook_url: "{{ $externalURL }}/alerts?search=DetectorRulesLagHigh"
        runbook: docs/runbooks/detector-rules-lag-high.md
    - alert: DetectorRulesNotRunning
      expr: count by (namespace, topic) (kafka_consumer_lag{namespace="blockchain-anomaly-detection",pod=~"anomaly-detection-consumer-([0-9]+|[a-z0-9]+-[a-z0-9]{5})"}) unless count by (namespace, topic) (kafka_rules_lag{namespace="blockchain-anomaly-detection",pod=~"anomaly-detection-consumer-([0-9]+|[a-z0-9]+-[a-z0-9]{5})"})
      for: 10m
      labels:
        severity: critical
        stack: anomaly-detection
        component: consumer
        namespace: blockchain-anomaly-detection
      annotations:
        summary: No consumer runs the rules of {{ $labels.topic }}
        description: Transactions are scored, but raise no alerts.
        runbook_url: "{{ $externalURL }}/alerts?search=DetectorRulesNotRunning"
        runbook: docs/runbooks/detector-rules-not-running.md
    - alert: DetectorCacheHitRateLow
      expr: sum by (namespace, cache) (rate(redis_cache_requests_total{namespace="blockchain-anomaly-detection",pod=~"anomaly-detection-consumer-([0-9]+|[a-z0-9]+-[a-z0-9]{5})",result="hit"}[30m])) / sum by (namespace, cache) (rate(redis_cache_requests_total{namespace="blockchain-anomaly-detection",pod=~"anomaly-detection-consumer-([0-9]+|[a-z0-9]+-[a-z0-9]{5})",result=~"hit|miss"}[30m])) < 0.2 and on (namespace, cache) sum by (namespace, cache) (rate(redis_cache_requests_total{namespace="blockchain-anomaly-detection",pod=~"anomaly-detection-consumer-([0-9]+|[a-z0-9]+-[a-z0-9]{5})",result=~"hit|miss"}[30m])) > 1
      for: 15m
      labels:
        severity: warning
        stack: anomaly-detection
        component: consumer
        namespace: blockchain-anomaly-detection
      annotations:
        summary: The cache of {{ $labels.cache }} has a hit rate of {{ $value | humanizePercentage }}
        description: Below 20 % the cache costs more than it saves; 40 % or more is expected.
        runbook_url: "{{ $externalURL }}/alerts?search=DetectorCacheHitRateLow"
        runbook: docs/runbooks/detector-cache-hit-rate-low.md
    - alert: DetectorBufferFull
      expr: max by (namespace) (anomaly_buffer_size{namespace="blockchain-anomaly-detection",pod=~"anomaly-detection-consumer-([0-9]+|[a-z0-9]+-[a-z0-9]{5})"}) >= 9500
      for: 10m
      labels:
        severity: warning
        stack: anomaly-detection
        component: consumer
        namespace: blockchain-anomaly-detection
      annotations:
        summary: "{{ $value }} anomalies in a buffer for 10000"
        description: The oldest anomalies are dropped early to make room.
        runbook_url: "{{ $externalURL }}/alerts?search=DetectorBufferFull"
        runbook: docs/runbooks/detector-buffer-full.md
    - alert: TargetDown
      expr: max by (namespace, pod) (up{namespace="blockchain-anomaly-detection",pod=~"anomaly-detection-consumer-([0-9]+|[a-z0-9]+-[a-z0-9]{5})"} == 0)
      for: 5m
      labels:
        severity: warning
        stack: anomaly-detection
        component: consumer
        namespace: blockchain-anomaly-detection
      annotations:
        summary: The metrics of {{ $labels.pod }} cannot be scraped
        description: The replica hangs or cannot be reached. Other alerts do not cover it meanwhile.
        runbook_url: "{{ $externalURL }}/alerts?search=TargetDown"
        runbook: docs/runbooks/target-down.md
    - alert: ComponentMissing
      expr: absent(kube_deployment_spec_replicas{namespace="blockchain-anomaly-detection",deployment="anomaly-detection-consumer"} > 0 or kube_statefulset_replicas{namespace="blockchain-anomaly-detection",statefulset="anomaly-detection-consumer"} > 0) and on () count(kube_pod_status_phase)
      for: 10m
      labels:
        severity: critical
        stack: anomaly-detection
        component: consumer
        namespace: blockchain-anomaly-detection
      annotations:
        summary: anomaly-detection-consumer was deleted or scaled to zero
        description: The component is completely unavailable, and nothing starts it again.
        runbook_url: "{{ $externalURL }}/alerts?search=ComponentMissing"
        runbook: docs/runbooks/component-missing.md
  - name: anomaly-detection-redis
    rules:
    - alert: CacheDown
      expr: max by (namespace, pod) (redis_up{namespace="blockchain-anomaly-detection",pod=~"anomaly-detection-redis-([0-9]+|[a-z0-9]+-[a-z0-9]{5})"} == 0) or max by (namespace, pod) (up{namespace="blockchain-anomaly-detection",pod=~"anomaly-detection-redis-([0-9]+|[a-z0-9]+-[a-z0-9]{5})"} == 0)
      for: 2m
      labels:
        severity: critical
        stack: anomaly-detection
        component: redis
        namespace: blockchain-anomaly-detection
      annotations:
        summary: Redis {{ $labels.pod }} does not answer
        description: Its clients continue without a cache, more slowly, and detector replicas no longer share anomalies.
        runbook_url: "{{ $externalURL }}/alerts?search=CacheDown"
        runbook: docs/runbooks/cache-down.md
    - alert: CacheNotPersisting
      expr: max by (namespace, pod) (redis_rdb_last_bgsave_status{namespace="blockchain-anomaly-detection",pod=~"anomaly-detection-redis-([0-9]+|[a-z0-9]+-[a-z0-9]{5})"} == 0) or max by (namespace, pod) (redis_aof_last_write_status{namespace="blockchain-anomaly-detection",pod=~"anomaly-detection-redis-([0-9]+|[a-z0-9]+-[a-z0-9]{5})"} == 0)
      for: 15m
      labels:
        severity: warning
        stack: anomaly-detection
        component: redis
        namespace: blockchain-anomaly-detection
      annotations:
        summary: Redis {{ $labels.pod }} cannot write to its disk
        description: Its data will be lost when it restarts, and it may reject writes.
        runbook_url: "{{ $externalURL }}/alerts?search=CacheNotPersisting"
        runbook: docs/runbooks/cache-not-persisting.md
    - alert: ComponentMissing
      expr: absent(kube_deployment_spec_replicas{namespace="blockchain-anomaly-detection",deployment="anomaly-detection-redis"} > 0 or kube_statefulset_replicas{namespace="blockchain-anomaly-detection",statefulset="anomaly-detection-redis"} > 0) and on () count(kube_pod_status_phase)
      for: 10m
      labels:
        severity: critical
        stack: anomaly-detection
        component: redis
        namespace: blockchain-anomaly-detection
      annotations:
        summary: anomaly-detection-redis was deleted or scaled to zero
        description: The component is completely unavailable, and nothing starts it again.
        runbook_url: "{{ $externalURL }}/alerts?search=ComponentMissing"
        runbook: docs/runbooks/component-missing.md
    - alert: CronJobMissing
      expr: absent(kube_cronjob_created{namespace="blockchain-anomaly-detection",cronjob="anomaly-detection-redis-backup"}) and on () count(kube_pod_status_phase)
      for: 10m
      labels:
        severity: warning
        stack: anomaly-detection
        component: redis
        namespace: blockchain-anomaly-detection
      annotations:
        summary: The CronJob anomaly-detection-redis-backup was deleted
        description: It no longer runs, and no other alert reports that.
        runbook_url: "{{ $externalURL }}/alerts?search=CronJobMissing"
        runbook: docs/runbooks/cron-job-missing.md
    - alert: BackupTooOld
      expr: time() - (max by (namespace, cronjob) (kube_cronjob_status_last_successful_time{namespace="blockchain-anomaly-detection",cronjob="anomaly-detection-redis-backup"}) or max by (namespace, cronjob) (kube_cronjob_created{namespace="blockchain-anomaly-detection",cronjob="anomaly-detection-redis-backup"})) > 43200
      for: 10m
      labels:
        severity: critical
        stack: anomaly-detection
        component: redis
        namespace: blockchain-anomaly-detection
      annotations:
        summary: The last backup of {{ $labels.cronjob }} is {{ $value | humanizeDuration }} old
        description: The recovery point objective is 12 hours.
        runbook_url: "{{ $externalURL }}/alerts?search=BackupTooOld"
        runbook: docs/runbooks/backup-too-old.md
    - alert: BackupFailed
      expr: (max by (namespace, cronjob) (kube_cronjob_status_last_successful_time{namespace="blockchain-anomaly-detection",cronjob="anomaly-detection-redis-backup"}) or max by (namespace, cronjob) (kube_cronjob_created{namespace="blockchain-anomaly-detection",cronjob="anomaly-detection-redis-backup"})) < on (namespace) group_left () max by (namespace) (kube_job_status_start_time{namespace="blockchain-anomaly-detection",job_name=~"anomaly-detection-redis-backup-[0-9]+"} and on (job_name) kube_job_status_failed{namespace="blockchain-anomaly-detection",job_name=~"anomaly-detection-redis-backup-[0-9]+"} > 0)
      for: 10m
      labels:
        severity: warning
        stack: anomaly-detection
        component: redis
        namespace: blockchain-anomaly-detection
      annotations:
        summary: The last run of {{ $labels.cronjob }} failed
        description: The destination may be full, a password wrong, or the snapshot class missing.
        runbook_url: "{{ $externalURL }}/alerts?search=BackupFailed"
        runbook: docs/runbooks/backup-failed.md
    - alert: BackupNotProven
      expr: time() - (max by (namespace) (kube_lease_renew_time{namespace="blockchain-anomaly-detection",lease="anomaly-detection-redis-backup-drill"}) or on (namespace) max by (namespace, cronjob) (kube_cronjob_created{namespace="blockchain-anomaly-detection",cronjob="anomaly-detection-redis-backup"})) > 3024000
      for: 10m
      labels:
        severity: warning
        stack: anomaly-detection
        component: redis
        namespace: blockchain-anomaly-detection
      annotations:
        summary: The last drill of anomaly-detection-redis-backup failed, or there was none for 35 days
        description: It is not known whether the backups can be restored within their objectives.
        runbook_url: "{{ $externalURL }}/alerts?search=BackupNotProven"
        runbook: docs/runbooks/backup-not-proven.md
  - name: anomaly-detection-watcher
    rules:
    - alert: ComponentMissing
      expr: absent(kube_deployment_spec_replicas{namespace="blockchain-anomaly-detection",deployment="anomaly-detection-watcher"} > 0 or kube_statefulset_replicas{namespace="blockchain-anomaly-detection",statefulset="anomaly-detection-watcher"} > 0) and on () count(kube_pod_status_phase)
      for: 10m
      labels:
        severity: critical
        stack: anomaly-detection
        component: watcher
        namespace: blockchain-anomaly-detection
      annotations:
        summary: anomaly-detection-watcher was deleted or scaled to zero
        description: The component is completely unavailable, and nothing starts it again.
        runbook_url: "{{ $externalURL }}/alerts?search=ComponentMissing"
        runbook: docs/runbooks/component-missing.md
---
apiVersion: monitoring.coreos.com/v1alpha1
kind: AlertmanagerConfig
metadata:
  name: anomaly-detection-monitoring
  namespace: blockchain-anomaly-detection
  labels:
    app.kubernetes.io/name: monitoring
    app.kubernetes.io/instance: anomaly-detection
    app.kubernetes.io/component: monitoring
    app.kubernetes.io/part-of: anomaly-detection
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
      channel: "#anomaly-alerts"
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
  name: anomaly-detection-monitoring-pagerduty
  namespace: blockchain-anomaly-detection
  labels:
    app.kubernetes.io/name: monitoring
    app.kubernetes.io/instance: anomaly-detection
    app.kubernetes.io/component: monitoring
    app.kubernetes.io/part-of: anomaly-detection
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
  name: anomaly-detection-monitoring-adapter
  namespace: blockchain-anomaly-detection
  labels:
    app.kubernetes.io/name: monitoring
    app.kubernetes.io/instance: anomaly-detection
    app.kubernetes.io/component: monitoring
    app.kubernetes.io/part-of: anomaly-detection
    app.kubernetes.io/managed-by: windlass
data:
  config.yaml: |
    rules:
    - seriesQuery: kafka_consumer_lag{namespace!="",pod!=""}
      resources:
        overrides:
          namespace:
            resource: namespace
          pod:
            resource: pod
      name:
        as: kafka_consumer_lag
      metricsQuery: sum(<<.Series>>{<<.LabelMatchers>>}) by (<<.GroupBy>>)
---
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata:
  name: anomaly-detection-watcher
  namespace: blockchain-anomaly-detection
  labels:
    app.kubernetes.io/name: watcher
    app.kubernetes.io/instance: anomaly-detection
    app.kubernetes.io/component: service
    app.kubernetes.io/part-of: anomaly-detection
    app.kubernetes.io/managed-by: windlass
  annotations:
    windlass.dev/addresses: |-
      10.0.0.0/8, 100.64.0.0/10, 172.16.0.0/12, 192.168.0.0/16, 0.0.0.0/0 port 443, 6443: the Kubernetes API
      0.0.0.0/0 port 443: sends messages
spec:
  podSelector:
    matchLabels:
      app.kubernetes.io/name: watcher
      app.kubernetes.io/instance: anomaly-detection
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
          app.kubernetes.io/name: api
          app.kubernetes.io/instance: anomaly-detection
    - podSelector:
        matchLabels:
          app.kubernetes.io/name: consumer
          app.kubernetes.io/instance: anomaly-detection
    ports:
    - port: 8000
      protocol: TCP
---
apiVersion: v1
kind: ServiceAccount
metadata:
  name: anomaly-detection-watcher
  namespace: blockchain-anomaly-detection
  labels:
    app.kubernetes.io/name: watcher
    app.kubernetes.io/instance: anomaly-detection
    app.kubernetes.io/component: service
    app.kubernetes.io/part-of: anomaly-detection
    app.kubernetes.io/managed-by: windlass
automountServiceAccountToken: false
---
apiVersion: rbac.authorization.k8s.io/v1
kind: Role
metadata:
  name: anomaly-detection-watcher
  namespace: blockchain-anomaly-detection
  labels:
    app.kubernetes.io/name: watcher
    app.kubernetes.io/instance: anomaly-detection
    app.kubernetes.io/component: service
    app.kubernetes.io/part-of: anomaly-detection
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
  - deployments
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
  - traefikservices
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
  - blockchain-anomaly-detection
  verbs:
  - get
- apiGroups:
  - coordination.k8s.io
  resources:
  - leases
  resourceNames:
  - windlass-anomaly-detection
  verbs:
  - get
---
apiVersion: rbac.authorization.k8s.io/v1
kind: RoleBinding
metadata:
  name: anomaly-detection-watcher
  namespace: blockchain-anomaly-detection
  labels:
    app.kubernetes.io/name: watcher
    app.kubernetes.io/instance: anomaly-detection
    app.kubernetes.io/component: service
    app.kubernetes.io/part-of: anomaly-detection
    app.kubernetes.io/managed-by: windlass
roleRef:
  apiGroup: rbac.authorization.k8s.io
  kind: Role
  name: anomaly-detection-watcher
subjects:
- kind: ServiceAccount
  name: anomaly-detection-watcher
  namespace: blockchain-anomaly-detection
---
apiVersion: v1
kind: ConfigMap
metadata:
  name: anomaly-detection-watcher-config-f06c6d5d
  namespace: blockchain-anomaly-detection
  labels:
    app.kubernetes.io/name: watcher
    app.kubernetes.io/instance: anomaly-detection
    app.kubernetes.io/component: service
    app.kubernetes.io/part-of: anomaly-detection
    app.kubernetes.io/managed-by: windlass
data:
  config.json: |
    {
      "stack": "anomaly-detection",
      "environment": "production",
      "cluster": {
        "namespace": "blockchain-anomaly-detection",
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
        "redis": [],
        "kafka": [],
        "api": [
          "kafka",
          "redis"
        ],
        "consumer": [
          "kafka",
          "redis"
        ],
        "entry": [
          "api"
        ],
        "monitoring": [],
        "watcher": []
      },
      "logins": [],
      "backups": [
        {
          "component": "redis",
          "recoveryPointHours": 12
        }
      ],
      "certificates": [
        {
          "component": "entry",
          "host": "anomalies.example.com",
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
  name: anomaly-detection-watcher-external-secrets
  namespace: blockchain-anomaly-detection
  labels:
    app.kubernetes.io/name: watcher
    app.kubernetes.io/instance: anomaly-detection
    app.kubernetes.io/component: service
    app.kubernetes.io/part-of: anomaly-detection
    app.kubernetes.io/managed-by: windlass
spec:
  refreshInterval: 1h
  target:
    name: anomaly-detection-watcher-external-secrets
    creationPolicy: Owner
  data:
  - secretKey: heartbeat
    remoteRef:
      key: anomaly-detection/watcher
      property: heartbeat-url
    sourceRef:
      storeRef:
        name: vault
        kind: ClusterSecretStore
---
apiVersion: v1
kind: Service
metadata:
  name: anomaly-detection-watcher-headless
  namespace: blockchain-anomaly-detection
  labels:
    app.kubernetes.io/name: watcher
    app.kubernetes.io/instance: anomaly-detection
    app.kubernetes.io/component: service
    app.kubernetes.io/part-of: anomaly-detection
    app.kubernetes.io/managed-by: windlass
    windlass.dev/component: watcher
spec:
  type: ClusterIP
  clusterIP: None
  publishNotReadyAddresses: true
  selector:
    app.kubernetes.io/name: watcher
    app.kubernetes.io/instance: anomaly-detection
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
  name: anomaly-detection-watcher
  namespace: blockchain-anomaly-detection
  labels:
    app.kubernetes.io/name: watcher
    app.kubernetes.io/instance: anomaly-detection
    app.kubernetes.io/component: service
    app.kubernetes.io/part-of: anomaly-detection
    app.kubernetes.io/managed-by: windlass
    windlass.dev/component: watcher
spec:
  type: ClusterIP
  selector:
    app.kubernetes.io/name: watcher
    app.kubernetes.io/instance: anomaly-detection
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
  name: anomaly-detection-watcher
  namespace: blockchain-anomaly-detection
  labels:
    app.kubernetes.io/name: watcher
    app.kubernetes.io/instance: anomaly-detection
    app.kubernetes.io/component: service
    app.kubernetes.io/part-of: anomaly-detection
    app.kubernetes.io/managed-by: windlass
spec:
  replicas: 1
  revisionHistoryLimit: 10
  serviceName: anomaly-detection-watcher-headless
  podManagementPolicy: Parallel
  selector:
    matchLabels:
      app.kubernetes.io/name: watcher
      app.kubernetes.io/instance: anomaly-detection
  updateStrategy:
    type: RollingUpdate
    rollingUpdate:
      partition: 0
  template:
    metadata:
      labels:
        app.kubernetes.io/name: watcher
        app.kubernetes.io/instance: anomaly-detection
        app.kubernetes.io/component: service
        app.kubernetes.io/part-of: anomaly-detection
        app.kubernetes.io/managed-by: windlass
      annotations:
        kubectl.kubernetes.io/default-container: watcher
    spec:
      serviceAccountName: anomaly-detection-watcher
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
                  app.kubernetes.io/instance: anomaly-detection
              topologyKey: kubernetes.io/hostname
      topologySpreadConstraints:
      - maxSkew: 1
        topologyKey: topology.kubernetes.io/zone
        whenUnsatisfiable: ScheduleAnyway
        labelSelector:
          matchLabels:
            app.kubernetes.io/name: watcher
            app.kubernetes.io/instance: anomaly-detection
      - maxSkew: 1
        topologyKey: kubernetes.io/hostname
        whenUnsatisfiable: ScheduleAnyway
        labelSelector:
          matchLabels:
            app.kubernetes.io/name: watcher
            app.kubernetes.io/instance: anomaly-detection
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
        image: registry.example.com/anomaly/windlass-watcher:unbuilt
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
        - name: WINDLASS_OWN_ALERTS
          value: '["api"]'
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
          name: anomaly-detection-watcher-config-f06c6d5d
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
              name: anomaly-detection-watcher-external-secrets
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
        app.kubernetes.io/instance: anomaly-detection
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
  name: anomaly-detection-watcher
  namespace: blockchain-anomaly-detection
  labels:
    app.kubernetes.io/name: watcher
    app.kubernetes.io/instance: anomaly-detection
    app.kubernetes.io/component: service
    app.kubernetes.io/part-of: anomaly-detection
    app.kubernetes.io/managed-by: windlass
spec:
  maxUnavailable: 1
  selector:
    matchLabels:
      app.kubernetes.io/name: watcher
      app.kubernetes.io/instance: anomaly-detection
  unhealthyPodEvictionPolicy: AlwaysAllow
---
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata:
  name: anomaly-detection-entry-acme
  namespace: blockchain-anomaly-detection
  labels:
    app.kubernetes.io/name: entry
    app.kubernetes.io/instance: anomaly-detection
    app.kubernetes.io/component: ingress
    app.kubernetes.io/part-of: anomaly-detection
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
  name: anomaly-detection-entry-external-secrets
  namespace: blockchain-anomaly-detection
  labels:
    app.kubernetes.io/name: entry
    app.kubernetes.io/instance: anomaly-detection
    app.kubernetes.io/component: ingress
    app.kubernetes.io/part-of: anomaly-detection
    app.kubernetes.io/managed-by: windlass
spec:
  refreshInterval: 1h
  target:
    name: anomaly-detection-entry-external-secrets
    creationPolicy: Owner
    template:
      engineVersion: v2
      mergePolicy: Merge
      templateFrom:
      - literal: '{{ range $name, $value := . }}{{ if and (has $name (list "auth")) (not (regexMatch `^([^{:\s][^:\s]*:\S+\s*)+$` $value)) }}{{ fail (print $name ": expected lines of user:hash in htpasswd format; set the property of the entry") }}{{ end }}{{ end }}'
  data:
  - secretKey: auth
    remoteRef:
      key: anomaly-detection/api-users
      property: htpasswd
    sourceRef:
      storeRef:
        name: vault
        kind: ClusterSecretStore
---
apiVersion: cert-manager.io/v1
kind: Certificate
metadata:
  name: anomaly-detection-entry-tls
  namespace: blockchain-anomaly-detection
  labels:
    app.kubernetes.io/name: entry
    app.kubernetes.io/instance: anomaly-detection
    app.kubernetes.io/component: ingress
    app.kubernetes.io/part-of: anomaly-detection
    app.kubernetes.io/managed-by: windlass
spec:
  secretName: anomaly-detection-entry-tls
  dnsNames:
  - anomalies.example.com
  issuerRef:
    group: cert-manager.io
    kind: ClusterIssuer
    name: letsencrypt
---
apiVersion: gateway.networking.k8s.io/v1
kind: Gateway
metadata:
  name: anomaly-detection-entry
  namespace: blockchain-anomaly-detection
  labels:
    app.kubernetes.io/name: entry
    app.kubernetes.io/instance: anomaly-detection
    app.kubernetes.io/component: ingress
    app.kubernetes.io/part-of: anomaly-detection
    app.kubernetes.io/managed-by: windlass
spec:
  gatewayClassName: traefik
  listeners:
  - name: http
    protocol: HTTP
    port: 8000
    hostname: anomalies.example.com
    allowedRoutes:
      namespaces:
        from: Same
  - name: https
    protocol: HTTPS
    port: 8443
    hostname: anomalies.example.com
    allowedRoutes:
      namespaces:
        from: Same
    tls:
      mode: Terminate
      certificateRefs:
      - kind: Secret
        name: anomaly-detection-entry-tls
---
apiVersion: traefik.io/v1alpha1
kind: Middleware
metadata:
  name: anomaly-detection-entry-rate-limit
  namespace: blockchain-anomaly-detection
  labels:
    app.kubernetes.io/name: entry
    app.kubernetes.io/instance: anomaly-detection
    app.kubernetes.io/component: ingress
    app.kubernetes.io/part-of: anomaly-detection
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
  name: anomaly-detection-entry-connections
  namespace: blockchain-anomaly-detection
  labels:
    app.kubernetes.io/name: entry
    app.kubernetes.io/instance: anomaly-detection
    app.kubernetes.io/component: ingress
    app.kubernetes.io/part-of: anomaly-detection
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
  name: anomaly-detection-entry-passwords
  namespace: blockchain-anomaly-detection
  labels:
    app.kubernetes.io/name: entry
    app.kubernetes.io/instance: anomaly-detection
    app.kubernetes.io/component: ingress
    app.kubernetes.io/part-of: anomaly-detection
    app.kubernetes.io/managed-by: windlass
spec:
  basicAuth:
    secret: anomaly-detection-entry-external-secrets
---
apiVersion: traefik.io/v1alpha1
kind: TraefikService
metadata:
  name: anomaly-detection-entry-anomaly-detection-api-service-80
  namespace: blockchain-anomaly-detection
  labels:
    app.kubernetes.io/name: entry
    app.kubernetes.io/instance: anomaly-detection
    app.kubernetes.io/component: ingress
    app.kubernetes.io/part-of: anomaly-detection
    app.kubernetes.io/managed-by: windlass
spec:
  weighted:
    services:
    - name: anomaly-detection-api-service
      port: 80
      strategy: hrw
---
apiVersion: gateway.networking.k8s.io/v1
kind: HTTPRoute
metadata:
  name: anomaly-detection-entry
  namespace: blockchain-anomaly-detection
  labels:
    app.kubernetes.io/name: entry
    app.kubernetes.io/instance: anomaly-detection
    app.kubernetes.io/component: ingress
    app.kubernetes.io/part-of: anomaly-detection
    app.kubernetes.io/managed-by: windlass
spec:
  parentRefs:
  - name: anomaly-detection-entry
    sectionName: https
  hostnames:
  - anomalies.example.com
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
        name: anomaly-detection-entry-rate-limit
    - type: ExtensionRef
      extensionRef:
        group: traefik.io
        kind: Middleware
        name: anomaly-detection-entry-connections
    - type: ExtensionRef
      extensionRef:
        group: traefik.io
        kind: Middleware
        name: anomaly-detection-entry-passwords
    backendRefs:
    - group: traefik.io
      kind: TraefikService
      name: anomaly-detection-entry-anomaly-detection-api-service-80
---
apiVersion: gateway.networking.k8s.io/v1
kind: HTTPRoute
metadata:
  name: anomaly-detection-entry-redirect
  namespace: blockchain-anomaly-detection
  labels:
    app.kubernetes.io/name: entry
    app.kubernetes.io/instance: anomaly-detection
    app.kubernetes.io/component: ingress
    app.kubernetes.io/part-of: anomaly-detection
    app.kubernetes.io/managed-by: windlass
spec:
  parentRefs:
  - name: anomaly-detection-entry
    sectionName: http
  hostnames:
  - anomalies.example.com
  rules:
  - filters:
    - type: RequestRedirect
      requestRedirect:
        scheme: https
        statusCode: 301
