// Package nodecmd has the commands that run a node and examine it: `run`, as a daemon (run_service.go) or for a single study
// (run_study.go), `page`, `status` and `doctor`.
package nodecmd
