# shellcheck shell=bash
# Runs the steps of the gate. The script that sources this file stands in the project's root, defines a function step_NAME for each
# step, lists those of the whole gate in $all, and calls run_steps. In the whole gate, the steps of $beside run beside those that follow
# the first of them. A function unread_by_NAME may list files that its step does not read, each ended by a NUL.

# Each step leaves STEP.log with its output, STEP.tests with the times of its tests, and STEP.passed if it need not run again.
logs=$PWD/.ci/logs

# run_steps [--again] [STEP...]: runs the steps, also after one has failed, prints a summary, and exits with 1 if any has failed.
# It must not be called in a condition, where bash would ignore set -e in all steps.
run_steps() {
  local name again=${CI:-} in_lane=
  if [ "${1:-}" = --again ]; then
    again=yes
    shift
  fi
  # shellcheck disable=SC2086
  [ $# != 0 ] || { set -- $all; in_lane=${beside:-}; }
  for name; do
    declare -F "step_$name" >/dev/null || { echo "there is no step $name, only:" $(compgen -A function step_ | cut -d_ -f2-) >&2; exit 2; }
  done

  steps=("$@")
  lane=
  scratch=$(mktemp -d)
  mkdir -p "$logs"
  trap 'rm -rf "$scratch"' EXIT
  trap 'interrupt "$name"' INT TERM

  for name; do
    if [[ " $in_lane " != *" $name "* ]]; then
      run_unless_passed "$name"
    elif [ -z "$lane" ]; then
      # shellcheck disable=SC2086
      start_lane $in_lane
    fi
  done
  [ -z "$lane" ] || { wait "$lane"; cat "$scratch/lane"; }

  print_summary
  [ -z "$(steps_that FAILED)" ] || exit 1
}

# start_lane STEP...: runs the steps in turn, beside whatever comes next. They get a process group, so that an interrupt can end them.
start_lane() {
  local name
  set -m
  for name; do run_unless_passed "$name"; done >"$scratch/lane" 2>&1 &
  lane=$!
  set +m
}

interrupt() {
  [ -z "$lane" ] || kill -- "-$lane" 2>/dev/null || true
  add_row "$1" FAILED - -
  print_summary
  exit 130
}

run_unless_passed() {
  if [ -z "$again" ] && has_passed "$1"; then
    echo "== $1 has passed on this tree: --again repeats it"
    add_row "$1" skipped - -
  else
    (run_step "$1") # in a shell of its own, whose processor time is only that of the step
  fi
}

run_step() {
  local name=$1 began=$SECONDS before code verdict=passed
  local notes=$scratch/step-$name
  before=$(fingerprint "$name")
  rm -f "$logs/$name.passed" "$notes.left-out"
  export TEST_TIMES=$logs/$name.tests
  : >"$TEST_TIMES"
  echo "== $name"

  set +e
  times >"$notes.times"
  (set -e; "step_$name") </dev/null 2>&1 | tee "$logs/$name.log"
  code=${PIPESTATUS[0]}
  times >>"$notes.times"
  set -e

  if [ "$code" != 0 ]; then
    verdict=FAILED
  elif [ -e "$notes.left-out" ]; then
    verdict=incomplete
  elif [ -n "$before" ] && [ "$before" = "$(fingerprint "$name")" ]; then
    echo "$before" >"$logs/$name.passed"
  fi
  echo "== $name $verdict in $((SECONDS - began)) s"
  add_row "$name" "$verdict" $((SECONDS - began)) "$(processor_seconds <"$notes.times")"
}

# processor_seconds reads two outputs of `times`, and prints what this shell's children have used between them. Every second line has
# their user and system time, as in "1m2.345s 0m0.678s". A process counts only if its parent has waited for it.
processor_seconds() {
  tr , . | LC_ALL=C awk -F '[ms]' '{ used[NR] = 60 * ($1 + $3) + $2 + $4 } END { printf "%.0f", used[4] - used[2] }'
}

# left_out TEXT: reports that this machine lacks something that the step needs. The step does not fail, but runs again next time.
left_out() {
  echo "left out: $*"
  touch "$notes.left-out"
}

# has_passed STEP: succeeds if the step has passed on this tree. Steps outside $all search for new failures, and always run.
has_passed() {
  [[ " $all " == *" $1 "* && -s $logs/$1.passed && $(<"$logs/$1.passed") == "$(fingerprint "$1")" ]]
}

# fingerprint STEP: prints a hash of what the step's verdict depends on: its files, the toolchain, the user, and the variables that tests
# read. It prints nothing in CI, or where git cannot list the files.
fingerprint() {
  local tree
  [ -z "${CI:-}" ] || return 0
  tree=$(GIT_INDEX_FILE=$scratch/step-$1.index tree_of "$1") || return 0
  { echo "$tree $UID"; go version; env | sed -n '/^CONSILIUM_/p' | sort; } | git hash-object --stdin
}

# tree_of STEP: prints a hash of the files that git does not ignore, whether committed or not, without those that the step does not read.
# It overwrites git's index.
tree_of() {
  git add --all 2>/dev/null || return
  if declare -F "unread_by_$1" >/dev/null; then
    "unread_by_$1" | git update-index --force-remove -z --stdin || return
  fi
  git write-tree
}

add_row() { printf '%-12s %-10s %7s %18s\n' "$@" >>"$scratch/rows"; }

# steps_that VERDICT: prints the names of the steps with that verdict, on one line.
steps_that() { awk -v verdict="$1" '$2 == verdict { printf "%s%s", gap, $1; gap = " " }' "$scratch/rows"; }

print_summary() {
  local name slowest failed incomplete
  slowest=$(for name in "${steps[@]}"; do cat "$logs/$name.tests" 2>/dev/null || true; done |
    sort -rn | awk 'NR <= 20 { printf "%7.1f  %s %s\n", $1, $2, $3 }')
  [ -z "$slowest" ] || printf '\n%s\n%s\n' "seconds  the slowest tests" "$slowest"

  printf '\n%-12s %-10s %7s %18s\n' step verdict seconds "processor seconds"
  cat "$scratch/rows"
  incomplete=$(steps_that incomplete)
  [ -z "$incomplete" ] || echo "== incomplete: $incomplete. Look for \"left out\" in .ci/logs/STEP.log"

  failed=$(steps_that FAILED)
  [ -n "$failed" ] || { echo "== all passed in $SECONDS s"; return; }
  for name in $failed; do print_failed_tests <"$logs/$name.log" || true; done
  echo "== FAILED after $SECONDS s: $failed. Each step's output is in .ci/logs/STEP.log"
}

# print_failed_tests reads a step's log, and prints each test that has failed with the last line that it has logged. The end of the output
# is often all that is kept of a run.
print_failed_tests() {
  awk 'function flush() { if (test) print test substr(last, 1, 300); test = last = "" }
    /^(--- |FAIL|ok )/ { flush() }
    /^--- (FAIL|UNFINISHED)/ { test = $0 }
    /^    [^ ]+\.go:[0-9]+: / { last = "\n" $0 }
    END { flush() }'
}
