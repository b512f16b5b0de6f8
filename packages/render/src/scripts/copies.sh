#!/bin/sh
# Runs restic for the copies of one component:
#   backup CLAIM TIME [TIME_OF_CLAIM] | list | tag ARGUMENT... | restore ID | mark CLUSTER | active | guard CLUSTER NAMESPACE
set -eu

data=${COPIES_DATA:-/data}
# The only file in the copy of an empty volume; it is not restored.
empty_mark=.windlass-empty-volume
# The mark names the active cluster. It lies beside the copies, which all clusters reach even if they do not reach each other.
mark_host=active-in-$COPIES_ENVIRONMENT
own_tags=environment=$COPIES_ENVIRONMENT${COPIES_CLUSTER:+,cluster=$COPIES_CLUSTER}
# Exit codes of restic.
no_repository=10
locked=11
wrong_password=12

# Why the repository does not open goes to the log at once, also where other output is collected.
exec 3>&2

option=
if [ -n "${COPIES_SSH_HOST-}" ]; then
  printf '* %s\n' "${COPIES_HOST_KEY-}" >"$HOME/known_hosts"
  # ssh needs the line break at the end, which a shell removes from a variable.
  (umask 077 && { cat "$COPIES_SSH_KEY_FILE" && echo; } >"$HOME/ssh-key")
  # Some servers end a session without a status, which restic would take for a failure.
  cat >"$HOME/sftp" <<'SFTP'
ssh -i "$HOME/ssh-key" -o UserKnownHostsFile="$HOME/known_hosts" -o BatchMode=yes \
  -p "$COPIES_SSH_PORT" -l "$COPIES_SSH_USER" -s -- "$COPIES_SSH_HOST" sftp || true
SFTP
  option="--option=sftp.command=sh $HOME/sftp"
fi

restic() { command restic --no-cache ${option:+"$option"} "$@"; }

# Restic retries a refused request for 15 minutes, and prints the cause each time.
restic_briefly() { timeout "${COPIES_ANSWER_SECONDS:-60}" restic --no-cache ${option:+"$option"} "$@"; }

# Returns 0 if the repository opens, $no_repository only if there certainly is none, and otherwise another code.
open_repository() {
  opened=0
  restic_briefly --no-lock cat config >/dev/null || opened=$?
  case $opened in
  0 | "$no_repository") ;;
  "$wrong_password") echo 'The password does not open the copies: wrong password.' >&2 ;;
  *)
    # Before version 0.17 all failures have one code. Only a repository that is missing can be created.
    case $(restic version) in 'restic 0.1'[0-6].*) restic_briefly init >&2 && return ;; esac
    echo 'The copies cannot be reached: check the destination and its credentials.' >&2
    ;;
  esac
  return "$opened"
}

# Prints the entries that the arguments select, as JSON.
snapshots() {
  status=0
  open_repository 2>&3 || status=$?
  case $status in
  0) restic --no-lock snapshots --json "$@" ;;
  "$no_repository") echo '[]' ;;
  *) return "$status" ;;
  esac
}

# Prints the name of the active cluster; nothing before the first failover.
active_cluster() {
  status=0
  found=$(snapshots --host "$mark_host" --latest 1 2>"$HOME/warnings") || status=$?
  cat "$HOME/warnings" >&2
  [ "$status" = 0 ] || return "$status"
  # Restic passes over an entry that it cannot read, and succeeds. That entry may be the mark.
  ! grep -q '^Ignoring' "$HOME/warnings" || return 1
  case $found in '[]' | null) return 0 ;; esac
  printf '%s\n' "$found" | sed -n 's/.*"tags":\["\([^"]*\)".*/\1/p' | grep .
}

# Removes stale locks. All pods that copy this component have one host name and run one at a time, so restic knows at once
# that the lock of a killed one is stale. It tries twice, because the first process may have the ID of the killed one.
unlock() {
  { restic_briefly unlock "$@" && restic_briefly unlock "$@"; } 2>/dev/null ||
    echo 'Old locks cannot be removed. Let the destination delete below locks/, or they pile up.'
}

backup() {
  status=0
  open_repository || status=$?
  [ "$status" != "$wrong_password" ] || exit "$status"
  # This also creates a bucket that is missing, and never touches a repository that exists.
  # Its output ends with "irrecoverably lost.", which would be shown as progress.
  [ "$status" = 0 ] || restic_briefly init >/dev/null
  unlock
  cd "$data"
  # The directory of the file system belongs to root. Every other one of this name is data.
  excluded=$(find "$PWD" -mindepth 1 -maxdepth 1 -name lost+found ! -user "$(id -u)")
  # Restic refuses a copy without files.
  if [ -z "$(find "$PWD" -mindepth 1 -maxdepth 1 ! -path "$excluded")" ]; then
    cd "$(mktemp -d)"
    touch "$empty_mark"
  fi
  # A lock that another machine has left is stale after 30 minutes.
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

# An incomplete copy must not be taken for a backup. Where it cannot be deleted, a note says so.
discard_incomplete() {
  partial=$(sed -n 's/^snapshot \(.*\) saved$/\1/p' "$HOME/output")
  [ -n "$partial" ] || return 0
  echo incomplete | restic backup --stdin --tag "windlass,incomplete=$partial" >/dev/null || true
  [ -z "${COPIES_KEEP_DAYS-}" ] || restic forget "$partial" >/dev/null || true
}

# copies_between CLAIM TAG FROM UNTIL: prints the IDs of the own copies of that time, the oldest first.
copies_between() {
  table=$(restic --no-lock snapshots --compact --host "$1" --tag "$2,$own_tags") || return
  printf '%s\n' "$table" | awk -v from="$3" -v until="$4" '{ time = $2 " " $3 } time ~ /^[0-9]+-/ && time >= from && time < until { print $1 }'
}

# spare_before_break CLAIM TIME_OF_CLAIM: tags the last copy from before the claim, for the longest period of retention.
# A restore, an undo and a start on empty data all create the claim anew, so no later copy holds the data of that one.
# shellcheck disable=SC2086 # IDs have no spaces.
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

# Other environments may share the repository, and have claims of the same name.
delete_old() {
  status=0
  spare_before_break "$1" "$2" &&
    restic forget --host "$1" --tag "windlass,$own_tags" --group-by host,tags --keep-within 2d --keep-daily "$COPIES_KEEP_DAYS" \
      --keep-weekly "$COPIES_KEEP_WEEKS" --keep-monthly "$COPIES_KEEP_MONTHS" --keep-tag held --keep-tag before-break --prune || status=$?
  [ "$status" = "$locked" ] || return "$status"
  echo 'The copy is complete. Old copies are deleted next time, because another machine holds a lock.'
}

# Lets a pod start only in the active cluster. As long as that is unknown, it waits.
guard() {
  # A drill runs in a closed namespace.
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
# A tag exempts a copy from `keep`, so it is not needed where nothing is deleted.
tag) [ -z "${COPIES_KEEP_DAYS-}" ] || restic "$@" ;;
# The data is at the root of each copy, so that restoring it does not touch the mount point, which belongs to root.
restore)
  open_repository
  # Restic knows this option since version 0.15.
  sparse=
  case $(restic restore --help) in *--sparse*) sparse=--sparse ;; esac
  restic --no-lock restore "$2" ${sparse:+"$sparse"} --exclude "/$empty_mark" --target "$data"
  ;;
mark)
  open_repository
  # A cluster that held a lock is stopped or lost.
  unlock --remove-all
  echo "$2" | restic backup --stdin --host "$mark_host" --tag "$2"
  ;;
active)
  # Commands read the whole log as the name.
  active_cluster 2>"$HOME/errors" 3>&2 || { cat "$HOME/errors" >&2 && exit 1; }
  ;;
guard) guard "$2" "$3" ;;
*) echo "Unknown command $1." >&2 && exit 64 ;;
esac
