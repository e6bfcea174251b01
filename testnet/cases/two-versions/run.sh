#!/usr/bin/env bash
# Two of four hospitals run the last release. They join one federation and make a key together. Studies wait and name them, and run once
# all have upgraded. Then four of the last release upgrade one by one during a training, which goes on or ends, as its method allows.
. "$(dirname "$0")/../lib.sh"
command -v python3 >/dev/null || leave_out "it needs python3"
last_release

play() { # FOLDER SCRIPT [ARGUMENT]
  mkdir "$1" && (cd "$1" && PYTHONPATH=$ROOT/testnet/cases python3 -B -u "$(dirname "$SCRIPT")/$2" "$RELEASED" "$HN" "${@:3}") || FAILED=yes
}
play mixed versions.py
play program open_study.py program
play retired open_study.py retired
