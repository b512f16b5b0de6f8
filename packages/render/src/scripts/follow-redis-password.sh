#!/bin/sh
# Runs beside Redis, and makes it accept each new password in the mounted Secret besides the earlier ones.
# Takes the variables of start-redis.sh.
set -u
known=$(cat /run/redis/first-password)

# HOST PORT VALUE COMMAND...: sends a command whose last argument must not appear in the list of processes.
send() {
  host=$1 port=$2 value=$3
  shift 3
  [ "$(printf %s "$value" | REDISCLI_AUTH=$known timeout 3 redis-cli -h "$host" -p "$port" -x "$@" 2>/dev/null)" = OK ]
}

while sleep 2; do
  password=$(cat /run/secrets/windlass/password)
  if [ -z "$password" ] || [ "$password" = "$known" ]; then continue; fi
  send 127.0.0.1 "$WINDLASS_REDIS_PORT" ">$password" acl setuser default || continue
  # Each kubelet updates the file at another time. All servers must accept the password before any of them sends it.
  for peer in ${WINDLASS_POD_HOSTS:-}; do send "$peer" "$WINDLASS_REDIS_PORT" ">$password" acl setuser default; done
  known=$password
  for peer in ${WINDLASS_POD_HOSTS:-}; do
    send "$peer" "$WINDLASS_REDIS_PORT" "$password" config set masterauth
    send "$peer" "$WINDLASS_SENTINEL_PORT" "$password" sentinel set "$WINDLASS_MASTER_NAME" auth-pass
  done
  echo 'The password has changed. Redis also accepts the old one until this pod is replaced.'
done
