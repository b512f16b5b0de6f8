#!/bin/sh
# Finds the master of a cache with Sentinels, and elects one if none runs. Takes the variables of start-redis.sh.
#   redis      waits for a master, and prints its address; that may be this pod
#   sentinel   waits for a master that a new Sentinel can monitor, and prints its address
#   replica    runs beside a new replica, and lets the Sentinels promote it once it has the master's data
#
# Until a master exists, each pod publishes the rank of its data through a temporary server on the port of Redis, its ballot.
# The ranks sort as text:
#   0          a new volume
#   1          no keys, or no persistence
#   2-TIME     data on the volume, with the time of its last write; an append-only file has no replication offset
#   3-OFFSET   a running replica that has lost its master
#   4          a running replica that still has a master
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

# Prints the master that the other Sentinels report.
reported_master() {
  # The Service may still lead to a machine that has failed.
  for host in "$WINDLASS_SENTINEL_HOST" $WINDLASS_POD_HOSTS; do
    [ "$host" != "$self" ] || continue
    sentinel_at "$host" sentinel get-master-addr-by-name "$WINDLASS_MASTER_NAME" | head -n 1 | grep . && return
  done
  return 1
}

# Prints a pod that runs as a master: the winner of an election, or a single server that is getting its first replicas.
running_master() {
  for host in $WINDLASS_POD_HOSTS; do
    is_master "$host" && echo "$host" && return
  done
  return 1
}

has_keys() {
  [ -s "$1" ] || return 1
  # A snapshot without keys still has a header.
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

# Prints the rank of a pod, and fails if it has none.
rank_at() {
  reply=$(redis_at "$1" info replication) || return
  case $reply in
    NOPERM*) redis_at "$1" get "election:$1" | grep '^[0-2]' ;;
    *master_link_status:up*) echo 4 ;;
    *slave_priority:[1-9]*) printf '3-%020d\n' "$(echo "$reply" | sed -n 's/^slave_repl_offset:\([0-9]*\).*/\1/p')" ;;
    *) return 1 ;;
  esac
}

# Prints a line with the rank and the address of each pod that takes part, the best first.
list_candidates() {
  for host in $WINDLASS_POD_HOSTS; do
    rank=$(rank_at "$host") && echo "$rank $host"
  done | sort -k 1,1r -k 2,2
}

# A ballot does not answer PING, so probes, Sentinels and replicas all treat it as down.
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

# Asks the candidates for their votes. Each has one, so two pods that see different candidates cannot both win.
wins_majority() {
  votes=0
  for host in $voters; do
    redis_at "$host" set election:vote "$self" nx ex 30 >/dev/null
    [ "$(redis_at "$host" get election:vote)" != "$self" ] || votes=$((votes + 1))
  done
  [ "$votes" -ge "$WINDLASS_QUORUM" ]
}

# Announces the winner to each Sentinel, which may have outlived the former master. This is the hello message with which
# Sentinels spread the result of a failover: it must come from another Sentinel, and the highest epoch counts.
announce() {
  epoch=$(date +%s)
  for host in $WINDLASS_POD_HOSTS; do
    sender=$(echo "$voters" | grep -vxF "$host" | head -n 1)
    hello=$sender,$WINDLASS_SENTINEL_PORT,$(printf %s "$sender" | sha1sum | cut -c 1-40),$epoch
    hello=$hello,$WINDLASS_MASTER_NAME,$1,$WINDLASS_REDIS_PORT,$epoch
    until sentinel_at "$host" publish __sentinel__:hello "$hello" || has_waited_since "$epoch"; do sleep 1; done >/dev/null &
  done
}

# Runs one round of an election, and succeeds if this pod has won.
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
  # Two groups of pods that cannot reach each other would otherwise keep a master each.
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
      # A master that returns without its data would erase that of its replicas.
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
  # A Sentinel does not start before the name of its master resolves.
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
