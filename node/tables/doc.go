// Package tables keeps immutable snapshots of a hospital's patient table, which package model/table parses. A study uses one
// snapshot from its first round to its last. The next snapshot is compared with the last one over which an aggregate was revealed.
package tables
