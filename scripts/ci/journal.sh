# shellcheck shell=bash disable=SC2034,SC2154
# Records each step with the tree and the seed that it had. `.ci/run` reads this file, and sets `work` and `origin`.
# The journal is in the Git directory. Its columns are: name, result, tree, seed, passed tests, seconds, time, commit, CPU seconds.

# present_tree: prints the Git tree of the files as they are now, including untracked ones. New passes are no change.
present_tree() {
  # Jobs side by side cannot share an index. A copy of the last one spares them from hashing every file again.
  local -x GIT_INDEX_FILE=$work/index-$BASHPID
  { cp -p "$work/index" "$GIT_INDEX_FILE" 2>/dev/null || git read-tree HEAD; } &&
    git add --all -- . ':!scripts/ci/passes.json' && git write-tree && mv "$GIT_INDEX_FILE" "$work/index"
}

# open_journal: sets `records`, `journal`, `evidence` and `tree`. Without a tree, as outside a Git checkout, nothing is recorded.
open_journal() {
  commit=''
  records=$(git -C "$origin" rev-parse --path-format=absolute --git-common-dir 2>/dev/null)/ci || records=$work
  if [ -n "${EDITS-}${AUDIT_STEPS-}${AUDIT_SEED-}${AUDIT_COMMAND-}" ]; then
    echo 'EDITS or an AUDIT variable changes what the suites test, so this run records no passes.'
    tree=''
  elif tree=$(present_tree 2>/dev/null); then
    [ "$tree" != "$(git rev-parse 'HEAD^{tree}')" ] || commit=$(git rev-parse --short=8 HEAD)
  fi
  journal=$records/steps.tsv
  evidence=$records/evidence/$(date -u +%FT%H-%M-%S)-$$
  mkdir -p "$records" && touch "$journal"
}

# record NAME RESULT TESTS SECONDS [CPU_SECONDS]: adds a line to the journal, unless a file has changed since the run began.
record() {
  [ -n "$tree" ] || return 0
  if [ "$(present_tree)" != "$tree" ]; then
    echo 'Files have changed during this run, so this step is not recorded. Use --resume to test a frozen copy.'
    tree=''
    return
  fi
  printf '%s\t%s\t%s\t%s\t%s\t%s\t%s\t%s\t%s\n' "$1" "$2" "$tree" "$SEED" "$3" "$4" "$(date -u +%FT%TZ)" "$commit" "${5-}" >>"$journal"
}

# recorded_pass NAME: prints how many tests a step has passed. Fails unless its last run with this tree and seed was a pass.
recorded_pass() {
  awk -F '\t' -v step="$1/$tree/$SEED" '
    ($1 "/" $3 "/" $4) == step { result = $2; tests = $5 }
    END { if (result != "passed") exit 1; print tests }' "$journal"
}
