# shellcheck shell=bash disable=SC2034,SC2154
# Runs steps as jobs in the background, alone or side by side, and keeps the evidence of those that fail. `.ci/run` reads this file.

# The process of each running job, and what has become of each job, by its name.
declare -A running=() results=()
# No job joins others at this load, as a share of all cores. Above it, a time-out would say little about the product.
max_load_percent=200

# evidence_of NAME: prints the folder with the output of a job, and with what its tests have written to `CI_EVIDENCE`.
evidence_of() { echo "$evidence/${1// /-}"; }

# start_job step|tests NAME MINUTES COMMAND...: starts a step. Its output is printed when it ends, so that no two are mixed.
start_job() {
  local folder
  folder=$(evidence_of "$2")
  mkdir -p "$folder"
  echo "started: $2, with its output in $folder/output.log"
  results[$2]='FAILED: it did not end'
  CI_EVIDENCE=$folder run_job "$@" >"$folder/output.log" 2>&1 &
  running[$2]=$!
}

# run_job step|tests NAME MINUTES COMMAND...: runs a step, writes its result to the journal, and leaves its totals for `collect_job`.
run_job() {
  local passed=0 failed=0 began=$SECONDS result=passed group seconds cpu_seconds
  record "$2" started 0 0
  group=$(new_cpu_group)
  "${@:1:3}" in_cpu_group "$group" "${@:4}"
  seconds=$((SECONDS - began))
  cpu_seconds=$(close_cpu_group "$group")
  [ $failed = 0 ] || result=failed
  record "$2" $result $passed $seconds "$cpu_seconds"
  echo "$passed $failed after $seconds s${cpu_seconds:+, with $cpu_seconds s of CPU time}" >"$work/totals-$2"
}

# collect_job NAME: prints the output of a job that has ended, and adds its totals to those of the run.
collect_job() {
  local folder job_passed=0 job_failed=1 times='without a result'
  folder=$(evidence_of "$1")
  unset "running[$1]"
  cat "$folder/output.log"
  [ ! -e "$work/totals-$1" ] || read -r job_passed job_failed times <"$work/totals-$1"
  passed=$((passed + job_passed))
  failed=$((failed + job_failed))
  if [ "$job_failed" = 0 ]; then
    results[$1]="passed $times"
    rm -r "$folder"
  else
    results[$1]="FAILED $times"
    echo "The evidence of $1 is in $folder" >>"$failures"
  fi
}

is_idle() { [ ${#running[@]} = 0 ]; }
has_room() { is_idle || ((${#running[@]} < $1 && $(load_percent) < max_load_percent)); }

# collect_until is_idle | has_room MAX_JOBS: collects the jobs that end, until the condition holds.
collect_until() {
  local name
  until "$@"; do
    sleep 0.1
    for name in "${!running[@]}"; do kill -0 "${running[$name]}" 2>/dev/null || collect_job "$name"; done
  done
}

# alone step|tests NAME MINUTES COMMAND...: runs a step while no other one runs.
alone() {
  collect_until is_idle
  start_job "$@"
  collect_until is_idle
}

# end_jobs: ends the jobs of an interrupted run, and prints what they have written so far.
end_jobs() {
  local name
  is_idle || kill "${running[@]}" 2>/dev/null
  kill_running_steps
  for name in "${!running[@]}"; do collect_job "$name"; done
}
