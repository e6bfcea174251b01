// Package membercmd has the commands that make a home and decide who its federation's members are.
//
//   - init.go, backup*: `init`, `id`, `backup` and `restore`.
//   - join.go: `found` and `join`. confirm.go: `invite`, `remove`, `code` and `confirm`. address.go: `address`.
//   - cluster*: the same by hand, with roster files.
//   - keys_*: the ceremony that makes the threshold Paillier key, and backups of its shares.
package membercmd
