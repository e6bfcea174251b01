// Package programcmd has the command `program`, which tries a training program, packs it for a study, and estimates its costs.
package programcmd
