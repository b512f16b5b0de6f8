# shellcheck shell=bash
# Ends a step from outside, because a test in a busy loop cannot time itself out. This needs Linux's /proc. `.ci/run` reads this file.

# processes_of STEP: prints the processes that have the step's ID in `CI_STEP`, and their descendants. Daemons leave the process group.
processes_of() {
  local found
  found=$(grep -slzxF "CI_STEP=$1" /proc/[0-9]*/environ | cut -d/ -f3)
  while [ -n "$found" ]; do
    echo "$found"
    found=$(grep -slE "^PPid:\s+(${found//$'\n'/|})$" /proc/[0-9]*/status | cut -d/ -f3)
  done | sort -u
}

# kill_step STEP: gives the processes of a step five seconds to clean up, and then kills them.
kill_step() {
  local pids deadline=$((SECONDS + 5))
  mapfile -t pids < <(processes_of "$1")
  kill -TERM "${pids[@]}" 2>/dev/null || return 0
  while ((SECONDS < deadline)) && kill -0 "${pids[@]}" 2>/dev/null; do sleep 0.2; done
  mapfile -t -O ${#pids[@]} pids < <(processes_of "$1")
  kill -KILL "${pids[@]}" 2>/dev/null
}

# load_percent: prints the load of the last minute as a share of all cores.
load_percent() {
  local load
  read -r load _ </proc/loadavg
  echo $((10#${load/./} / $(nproc)))
}

# counted_ms: prints how much of this second counts towards a limit. With twice as much load as cores, half of it does.
counted_ms() {
  local percent
  percent=$(load_percent)
  echo $((percent > 100 ? 100000 / percent : 1000))
}

# watch_step STEP SECONDS: kills a step at its limit, or once the run itself is gone. The ID of a step is the path of a file that
# exists while it runs. The file STEP.killed tells the run what has happened.
watch_step() {
  local remaining_ms=$(($2 * 1000))
  [ -r /proc/loadavg ] || return 0
  while sleep 1 && [ -e "$1" ]; do
    if ! kill -0 $$ 2>/dev/null; then
      kill_step "$1"
      return
    fi
    remaining_ms=$((remaining_ms - $(counted_ms)))
    if ((remaining_ms <= 0)); then
      touch "$1.killed"
      kill_step "$1"
    fi
  done
}
