#!/bin/sh
# Creates the data of MongoDB in the empty WINDLASS_DATA_DIR from the output of mongodb-dump.sh. It runs a server of its own,
# without authentication, in a network that nothing else reaches.
read_header
directory=$PWD/$(setting directory)
replica_set=$(setting replica-set)
MEMBER_HOST=$(setting host)
export MEMBER_HOST HOME="${scratch:?}"

# The cache is small, because the live server may have taken half of the memory.
start_server() {
  : >"$scratch/log"
  # shellcheck disable=SC2046 # Each option is one word.
  mongod --dbpath "$directory" --nounixsocket --wiredTigerCacheSizeGB 1 --setParameter ttlMonitorEnabled=false \
    $(setting option) "$@" >"$scratch/log" 2>&1 &
  server=$!
  await_server "$server" grep 'Waiting for connections' "$scratch/log"
}

stop_server() {
  kill "$server"
  wait "$server" || fail "the server did not stop cleanly: $(tail -n 1 "$scratch/log")"
}

query() {
  mongosh --quiet --norc local --eval "disableTelemetry(); $1" </dev/null
}

mkdir -p "$directory"
start_server
mongorestore --host 127.0.0.1 --archive --stopOnError --bypassDocumentValidation ${replica_set:+--oplogReplay}
stop_server

if [ -n "$replica_set" ]; then
  start_server --replSet "$replica_set" --setParameter shutdownTimeoutMillisForSignaledShutdown=0
  query 'rs.initiate(); while (!db.hello().isWritablePrimary) sleep(100)'
  stop_server
  # The name of the member cannot be resolved here. Only a standalone server takes it unchecked.
  start_server
  # shellcheck disable=SC2016 # This is an operator of MongoDB.
  query 'db.system.replset.updateOne({}, { $set: { "members.0.host": process.env.MEMBER_HOST } })'
  stop_server
fi
restore_files
restore_owner
sync -f .
