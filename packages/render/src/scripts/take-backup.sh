#!/bin/sh
# Backs up the volume of each replica of one component: take-backup [quick]
# Beside this file are snapshots.json, if snapshots are taken, and one file for each word of `before` and `after`.
# Lists of names are split at spaces, which no name of Kubernetes has.
# shellcheck disable=SC2086
set -eu

files=$(dirname "$0")
deadline=$(($(date +%s) + BACKUP_LIMIT_SECONDS))

# Ends with a reason that Kubernetes keeps.
fail() {
  printf '%s\n' "$1" | tail -c 2000 | tee "${TERMINATION_LOG:-/dev/termination-log}"
  exit 1
}

# call NAME: runs the command `before` or `after` in each replica, in all of them even if one fails.
call() {
  name=$1
  set --
  for file in "$files/$name"-*; do
    [ -e "$file" ] || return 0
    # The dot keeps line breaks at the end of a word.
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

# Waits for a condition of the snapshots in $taken. A large volume may take hours; an error that lasts 15 minutes ends it.
until_snapshots() {
  errors=0
  until reason=$(kubectl wait --for=jsonpath="$1" --timeout=15s $taken 2>&1); do
    error=$(kubectl get $taken -o jsonpath='{..error.message}') || error=$reason
    if [ -n "$error" ]; then errors=$((errors + 1)); else errors=0; fi
    case $error in *'snapshot class'* | *SnapshotClass*) errors=60 ;; esac
    if [ "$errors" -ge 60 ] || [ "$(date +%s)" -ge "$deadline" ]; then
      # They hold nothing, and would count among those that are kept.
      kubectl delete --wait=false $taken || true
      fail "The snapshots are not usable: ${error:-$reason}"
    fi
    echo "Waiting for the storage to complete the snapshots. $error"
    sleep 1
  done
}

copy_pods() { kubectl get pods -l "job-name=$BACKUP_COPY_JOB" -o "$1"; }

# Creates the Job that standard input has. It has one name, so that only one copy of the component runs at a time.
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
      # Another backup may have been faster.
      kubectl get job "$BACKUP_COPY_JOB" >/dev/null 2>&1 || fail "$refusal"
    fi
    [ "$(date +%s)" -lt "$deadline" ] || fail 'An earlier copy has not ended.'
    sleep 2
  done
}

restic_time() { echo "${1%Z}" | tr T ' '; }

# copy CLAIM TIME FIELDS: runs one copy to its end. FIELDS are the fields of its pod that select the volume, as JSON.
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
  # Other conditions, such as SuccessCriteriaMet, come before the end.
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

# The last line of the pod that copies, or why it has not started.
copy_progress() {
  kubectl logs -l "job-name=$BACKUP_COPY_JOB" --tail=1 2>/dev/null | grep . ||
    copy_pods 'jsonpath={..phase} {..conditions[?(@.type=="PodScheduled")].message}{..waiting.message}'
}

copy_snapshot() {
  facts=$(kubectl get "$1" -o jsonpath='{.spec.source.persistentVolumeClaimName} {.metadata.name} {.status.creationTime} {.status.restoreSize}')
  set -- $facts
  # Storage may have rounded the volume up. A size of 0 is unknown.
  size=
  [ "${4:-0}" = 0 ] || size=$(printf ',"resources":{"requests":{"storage":"%s"}}' "$4")
  copy "$1" "$(restic_time "$3")" \
    "$(printf '"volumes":[{"name":"data","ephemeral":{"volumeClaimTemplate":{"spec":{"dataSource":{"name":"%s"}%s}}}}]' "$2" "$size")"
}

# A volume that is in use can only be mounted on the node of its replica.
copy_volume() {
  beside=$(printf '{"labelSelector":{"matchLabels":{"statefulset.kubernetes.io/pod-name":"%s"}},"topologyKey":"kubernetes.io/hostname"}' "$1")
  claim=${BACKUP_VOLUME:-data}-$1
  copy "$claim" "$(date -u '+%F %T')" \
    "$(printf '"volumes":[{"name":"data","persistentVolumeClaim":{"claimName":"%s"}}],"affinity":{"podAffinity":{"requiredDuringSchedulingIgnoredDuringExecution":[%s]}}' "$claim" "$beside")"
}

# Prints CLAIM=TIME for the claim of each replica. A restore, an undo and a start on empty data all create the claim again.
claim_times() {
  for replica in $BACKUP_REPLICAS; do
    kubectl get persistentvolumeclaims --field-selector "metadata.name=${BACKUP_VOLUME:-data}-$replica" \
      -o jsonpath='{range .items[*]}{.metadata.name}={.metadata.creationTimestamp} {end}'
  done
}

# Each snapshot records the claims of its time, so that a break is still known after the next one.
take_snapshots() {
  claims=$(claim_times)
  kubectl annotate --local -f "$files/snapshots.json" "windlass.dev/claims=$claims" -o json |
    kubectl create --validate=false -f - -o name
}

# last_before_breaks TABLE: prints the last usable snapshot from before each claim, unless it is more than a year old.
# shellcheck disable=SC3012 # Every sh that an image has compares text with < and >.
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
# A release that waits for its backup only needs the snapshots.
if [ -n "${BACKUP_COPY_JOB-}" ] && [ "$*" != quick ]; then
  for snapshot in $taken; do copy_snapshot "$snapshot"; done
fi
delete_old_snapshots
