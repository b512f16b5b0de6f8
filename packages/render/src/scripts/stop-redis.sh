#!/bin/sh
# Runs before a container of a cache with Sentinels is stopped. A master hands over to a replica that has all its writes.
#   redis|sentinel SECONDS
# SECONDS is the time in which the pod leaves its Services. Takes the variables of start-redis.sh.
set -u
self=$POD_NAME.$WINDLASS_POD_DOMAIN
deadline=$(($(date +%s) + $2 + 20))

[ ! -f /run/secrets/windlass/password ] || REDISCLI_AUTH=$(cat /run/secrets/windlass/password)
export REDISCLI_AUTH

redis_at() { timeout 3 redis-cli -p "$WINDLASS_REDIS_PORT" -h "$@"; }
redis() { redis_at 127.0.0.1 "$@"; }
sentinel() { timeout 3 redis-cli -h 127.0.0.1 -p "$WINDLASS_SENTINEL_PORT" sentinel "$1" "$WINDLASS_MASTER_NAME" 2>/dev/null; }

# Repeats a command until it succeeds. At the deadline, the container stops, and the Sentinels elect a master as after a crash.
await() {
  until "$@"; do
    [ "$(date +%s)" -lt "$deadline" ] || exit 1
    sleep 0.1
  done
}

# Prints the connected replicas that are not stopping too.
list_candidates() {
  for host in $(redis info replication | sed -n 's/^slave[0-9]*:ip=\([^,]*\),.*state=online.*/\1/p'); do
    if redis_at "$host" info replication | grep -q '^slave_priority:[1-9]'; then echo "$host"; fi
  done
}

# A Sentinel needs up to 10 s to learn of a new replica.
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
  # A Sentinel does not stop the old master, which would go on confirming writes that the new one never gets.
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
