#!/bin/sh
# Arguments: the file with the last vote of a node, the record of its highest vote on another volume, and the node's command.
# Starts the node unless its file is behind the record, and keeps the record up to date while it runs.
set -u
file=$1 record=$2
shift 2

field() {
  printf '%s\n' "$text" | sed -n 's/.*"'"$1"'"[[:space:]]*:[[:space:]]*"\{0,1\}\([0-9][0-9]*\).*/\1/p'
}

# Sets height, round and step. Fails if the file has no vote.
read_vote() {
  text=$(cat "$file" 2>/dev/null) || return 1
  height=$(field height) round=$(field round) step=$(field step)
  round=${round:-0} step=${step:-0}
  [ -n "$height" ]
}

is_older() {
  if [ "$height" -ne "$top_height" ]; then
    [ "$height" -lt "$top_height" ]
  elif [ "$round" -ne "$top_round" ]; then
    [ "$round" -lt "$top_round" ]
  else
    [ "$step" -lt "$top_step" ]
  fi
}

read_record() {
  top_height=0 top_round=0 top_step=0
  [ ! -s "$record" ] || read -r top_height top_round top_step <"$record"
}

is_safe() {
  read_record
  [ "$top_height" -eq 0 ] || { read_vote && ! is_older; }
}

remember() {
  read_record
  if read_vote && ! is_older && [ "$height $round $step" != "$top_height $top_round $top_step" ]; then
    echo "$height $round $step" >"$record.new" && mv "$record.new" "$record"
  fi
}

# The container stays up meanwhile, so that the file can be put back with `windlass exec`.
if ! is_safe; then
  echo "The node has voted at height $top_height, but $file is missing or older, so it could vote twice." \
    'Put its newest file back. If that is lost, make sure that the key runs nowhere else, wait until the chain has made new blocks,' \
    'and write {"height":"HEIGHT","round":0,"step":0} to the file, with the present height of the chain.' \
    "Only for a new chain or a new key, delete $record." >&2
  trap 'exit 1' TERM
  until is_safe; do sleep 1; done
  trap - TERM
fi

# A record that cannot be written would protect nothing.
if ! touch "$record"; then
  echo "The node does not start, because it cannot write $record. Give its pod an fsGroup." >&2
  exit 1
fi

# This is the ID of this shell, which becomes the node. Kubernetes would rewrite two dollar signs.
node=$(exec sh -c 'echo "$PPID"')
while :; do
  remember
  if read_vote && is_older; then
    echo "The last vote went back from height $top_height to $height, so the node is stopped." >&2
    kill "$node" || exit
  fi
  sleep 1
done &
exec "$@"
