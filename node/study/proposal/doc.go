// Package proposal is the replicated state of who has proposed, approved, begun and ended which study. It consists of the
// hospitals' signed notices, from which all derive the same state in any order of delivery, even if a hospital signs
// two that conflict. The package uses no network, disk or clock; package service exchanges the notices.
package proposal
