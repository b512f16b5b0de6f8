#!/bin/sh
# Starts Redis or, with the argument `sentinel`, its Sentinel. Adds to their configuration what is only known in the pod:
# its name, the password and the current master. Redis reads its password only from its configuration.
#   WINDLASS_REDIS_PORT
#
# A cache with Sentinels also sets:
#   WINDLASS_MASTER_NAME                            name by which they know the master
#   WINDLASS_SENTINEL_HOST, WINDLASS_SENTINEL_PORT  their Service
#   WINDLASS_QUORUM                                 how many of them must agree
#   WINDLASS_POD_HOSTS                              the addresses of all pods
#   WINDLASS_POD_DOMAIN                             what follows the name of a pod in its address
#   WINDLASS_ELECTION_SECONDS                       how long an election waits for missing pods
#   WINDLASS_FIRST_MASTER                           only with a custom `pod.command`, which may hold no election
set -eu
umask 077
password_file=/run/secrets/windlass/password
first_password_file=/run/redis/first-password

# Prints the password in a file, escaped for a quoted string of a configuration.
quoted() {
  sed 's/["\\]/\\&/g' "$1"
}

# Waits for a master. The first process of a container ignores SIGTERM unless it has a trap, and only `wait` lets that run at once.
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
    # The probes and the exporter keep the password with which the pod started, even if this container restarts.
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
  # With a fixed ID, the Sentinel of a replaced pod is not taken for another voter.
  # An election without a majority is repeated after twice the failover timeout.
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
