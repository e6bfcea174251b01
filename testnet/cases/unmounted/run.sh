#!/usr/bin/env bash
# The disk of a home is taken away from under its node in the middle of a study, and comes back.
. "$(dirname "$0")/../lib.sh"
isolate
federation a b c d
mv d disk && mkdir d && mount --bind disk d
services a b c d
study one 150 a b c d
within 30 in_round d one '[5-9]'
umount -l d
expect "its node ends" yes "$(yes_no within 20 ended d)"
expect "and says why" yes "$(yes_no says d 'disappeared while the node was running')"
expect "the mount point stays empty" 0 "$(ls -A d | wc -l)"
expect "a start there says what to mount" "*d is empty*" "$("$HN" run --home d 2>&1)"
mount --bind disk d
services d
results one a b c d
expect "nobody is accused" 0 "$(find . -path '*/evidence/*' | wc -l)"
umount -l d # or its folder stays
