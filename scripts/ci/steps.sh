# shellcheck shell=bash disable=SC2034,SC2154
# Runs steps within their time limits, and counts their results. `.ci/run` reads this file, and sets `work` and `frozen_copy`.

failures=$work/failures
passed=0
failed=0
# Estimates are whole minutes, so the small ones are too coarse to triple.
min_limit_seconds=300

# step NAME MINUTES COMMAND...: runs a command that passes or fails as a whole, and kills it at three times its estimate.
step() {
  local name=$1 limit_seconds=$(($2 * 3 * 60)) began=$SECONDS id watchdog problem=''
  ((limit_seconds >= min_limit_seconds)) || limit_seconds=$min_limit_seconds
  printf '\n== %s\n' "$name"
  id=$(mktemp "$work/step-XXXXXX")
  watch_step "$id" $limit_seconds >/dev/null 2>&1 &
  watchdog=$!
  CI_STEP=$id "${@:3}" || problem=$name
  rm "$id"
  if [ -e "$id.killed" ]; then
    wait $watchdog
    problem="$name was killed at its limit of $limit_seconds s, adjusted for load"
  fi
  if [ -z "$problem" ]; then
    passed=$((passed + 1))
    echo "passed: $name after $((SECONDS - began)) s"
  else
    failed=$((failed + 1))
    echo "FAILED: $problem, after $((SECONDS - began)) s" | tee -a "$failures"
    return 1
  fi
}

# installation NAME MINUTES COMMAND...: a step that downloads and builds. With empty caches, that takes many times as long.
installation() { min_limit_seconds=1200 step "$@"; }

# kill_running_steps: ends what an interrupted run has left.
kill_running_steps() {
  local id
  # A trap runs with the environment of the step that it interrupts.
  local -x CI_STEP=''
  for id in "$work"/step-??????; do [ ! -e "$id" ] || kill_step "$id"; done
}

# tests NAME MINUTES COMMAND...: a step that runs vitest, whose tests count too. One in which no test ran has failed.
# A skipped test has failed too, unless its file matches the pattern in `may_skip`.
# If `deferred` is set, the files with skipped tests are listed in that file instead, for a later step.
tests() {
  local numbers report=$work/report-$1.json
  [ -z "${deferred-}" ] || : >"$deferred"
  VITEST_REPORT=$report step "$@" || [ -e "$report" ] || return
  if numbers=$(script scripts/ci/count-tests.ts "$report" "${may_skip-}" "${deferred-}" 2>>"$failures") && [ "$numbers" != '0 0' ]; then
    passed=$((passed + ${numbers% *}))
    failed=$((failed + ${numbers#* }))
  else
    echo "FAILED: $1 ran no test" >>"$failures"
    failed=$((failed + 1))
  fi
}

# reuse_pass NAME: succeeds if this run resumes and the step has already passed. Its tests then count towards the totals.
reuse_pass() {
  local count
  [ -n "$frozen_copy" ] && count=$(recorded_pass "$1") || return
  passed=$((passed + count))
  results[$1]='passed earlier on this tree'
  printf '\n== %s\nskipped: it has passed on this tree\n' "$1"
}
