#!/bin/sh
# Prints all databases, users, roles and configuration files of the MongoDB that runs on WINDLASS_DATA_DIR. A replica set is
# dumped with its oplog. A standalone server has none, so its writes are blocked meanwhile.
directory=$(find_server MongoDB mongod.lock)
SERVER_PID=$(cat "$directory/mongod.lock")
port=$(tr '\0' ' ' <"/proc/$SERVER_PID/cmdline" | sed -n 's/.* --port[ =]\([0-9]*\).*/\1/p')
port=${port:-${WINDLASS_FIRST_PORT:-27017}}
LOGIN_USER=$(secret MONGO_INITDB_ROOT_USERNAME)
LOGIN_PASSWORD=$(secret MONGO_INITDB_ROOT_PASSWORD)
export SERVER_PID LOGIN_USER LOGIN_PASSWORD HOME="${scratch:?}"

login='if (process.env.LOGIN_USER) db.auth(process.env.LOGIN_USER, process.env.LOGIN_PASSWORD);'

query() {
  mongosh --quiet --norc --port "$port" admin --eval "disableTelemetry(); $login $1" </dev/null
}

# The password comes from the standard input, so that the list of processes does not show it.
archive() {
  [ -z "$LOGIN_USER" ] || set -- "$@" --username "$LOGIN_USER" --authenticationDatabase admin
  printf '%s\n' "$LOGIN_PASSWORD" | mongodump --host 127.0.0.1 --port "$port" --archive "$@"
}

query '
  if (String(db.serverStatus().pid) !== process.env.SERVER_PID) throw new Error("another server listens on this port");
  const { storage = {}, sharding } = db.serverCmdLineOpts().parsed;
  const { wiredTiger: { engineConfig = {} } = {} } = storage;
  const replicaSet = db.hello().setName && rs.conf();
  if (sharding || (replicaSet && replicaSet.members.length > 1))
    throw new Error("the preset cannot restore a shard, or a replica set with several members");
  if (storage.directoryPerDB) print("-- setting option --directoryperdb");
  if (engineConfig.directoryForIndexes) print("-- setting option --wiredTigerDirectoryForIndexes");
  if (replicaSet) print("-- setting replica-set " + replicaSet._id);
  if (replicaSet) print("-- setting host " + replicaSet.members[0].host);
  print("-- setting version " + db.version());
' >"$scratch/header"
cat "$scratch/header"
write_setting directory "$directory"
write_setting owner "$(stat -c %u:%g "$directory/mongod.lock")"
write_files -name '*.wt' -o -name 'WiredTiger*' -o -name storage.bson -o -name journal -o -name diagnostic.data \
  -o -name '_*' -o -name .mongodb

if [ -n "$(setting replica-set)" ]; then
  archive --oplog
  exit
fi

# The lock outlasts its connection. So a process in another session releases it when this pipe closes, even after `kill -9`.
exec 3>&1
{
  query 'db.fsyncLock()' >&4
  archive >&3
  touch "$scratch/complete"
} 4>&1 | setsid sh -c 'cat; exec "$@"' sh \
  mongosh --quiet --norc --port "$port" admin --eval "disableTelemetry(); $login db.fsyncUnlock()" >"$scratch/log" 2>&1 3>&- ||
  fail "writes may still be blocked; run db.fsyncUnlock(): $(tail -n 1 "$scratch/log")"
[ -e "$scratch/complete" ]
