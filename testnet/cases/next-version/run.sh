#!/usr/bin/env bash
# One hospital runs another version of the program, which computes the study differently. The
# others name it and say what to do; the study goes on without it.
. "$(dirname "$0")/../lib.sh"
ROUNDS=20
federation a b c d
change next "$ROOT/node/driver/exchange.go" 's/(exchangeProtocol, )n\.study\.Computation/\19/' \
  "$ROOT/node/version.go" 's/^const Version = .*/const Version = "99.0.0"/'
start_all a b c
HN=$W/next start d
expect "a names it, and says what to do" yes "$(yes_no within 30 says a "d .*version")"
finish 60 a b c
