#!/usr/bin/env bash
# Each of four hospitals cannot be reached for a reason of its own, and then the disk is full.
# doctor names each of them, and so does the node that waits.
. "$(dirname "$0")/../lib.sh"
isolate
network here up off walled moved unnamed
LISTEN="--listen /ip4/0.0.0.0/tcp/4001"
ADDRESS[moved]=${ADDRESS[up]}
ADDRESS[unnamed]=/dns4/node.hospital.invalid/tcp/4001
federation here up off walled moved unnamed
rule walled drop
start up
within 20 test -e up/status.json
doctor() { ip netns exec here "$HN" doctor --home here 2>&1; }
said=$(doctor)
expect "exit code" 2 $?
for reason in "off cannot be reached: connection refused at 10.9.0.3:4001" "walled cannot be reached: no answer at 10.9.0.4:4001; a firewall" \
  "moved cannot be reached: the node of up answers at 10.9.0.2:4001" "unnamed cannot be reached: name node.hospital.invalid cannot be looked up"; do
  expect "doctor: $reason" "*$reason*" "$said"
done
expect "up answers" "*up * answers*" "$said"

start here
within 20 test -e here/status.json
expect "beside a running node" "*walled cannot be reached: no answer at*up * connected*" "$(doctor)"
expect "run says it, too" yes "$(yes_no within 30 says here "waiting for .*off \(connection refused.*walled \(no answer at")"
stop here

mkdir mounted && mount -t tmpfs -o size=1m none mounted && mv here mounted/ && ln -s mounted/here here
dd if=/dev/zero of=mounted/ballast bs=4k 2>/dev/null
expect "a full disk" "*the disk of $PWD/here is full*" "$(doctor)"
