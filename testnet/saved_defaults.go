package testnet

import (
	"cmp"
	"regexp"
	"slices"

	"consilium/model/table"
	"consilium/node"
	"consilium/node/study"
	"consilium/node/study/defaults"
	"consilium/protocol"
	"consilium/testnet/input"
	"consilium/testnet/sweep"
)

// This file serves the runs that the sweeps of earlier releases have saved. Their manifests have only the keys that the user set, so
// they repeat only with the defaults of their own release.

const firstReleaseWithSweeps = "0.6.0"

// savedRunHead matches the first line of a saved run. Only that line records the release of a run that has no [replay].
var savedRunHead = regexp.MustCompile(`^# One run of a sweep(?: by release (\S+))?\. `)

// savedBy returns the release whose sweep has saved the manifest, or "" if it is no saved run.
func (m *Manifest) savedBy(file input.File) string {
	if m.Replay != nil {
		return cmp.Or(m.Replay.Release, firstReleaseWithSweeps)
	}
	if match := savedRunHead.FindStringSubmatch(file.Text()); match != nil {
		return cmp.Or(match[1], firstReleaseWithSweeps)
	}
	return ""
}

// rulesOf returns the rules by which the sweeps of a release have read their tables, as far as a saved run still tells them apart. It
// returns zero for "", which is no saved run.
func rulesOf(release string) table.Rules {
	switch {
	case release == "":
		return 0
	case node.CompareVersions(release, "0.18.0") < 0:
		return table.AllDigits
	case node.CompareVersions(release, "0.19.0") < 0:
		return table.TickedBoxesAndAllDigits
	}
	return table.CurrentRules
}

// hadMajority reports whether the saved runs of a release tolerate as many dropouts as a majority allows, unless they name a number.
func hadMajority(release string) bool {
	return release != "" && node.CompareVersions(release, "0.18.0") < 0
}

// ranWithoutHomes reports whether a run was saved by an earlier release whose sweeps kept the tables in memory. They applied no disclosure
// rule, asked nothing about a hospital's part, and drew other test patients.
func ranWithoutHomes(release string) bool {
	return release != "" && release != node.Version && node.CompareVersions(release, "0.19.0") <= 0
}

// hadOwnDefaults reports whether the sweeps of a release had other defaults than its proposals.
func hadOwnDefaults(release string) bool {
	return release == firstReleaseWithSweeps || release == "0.7.0"
}

// seedingOf returns how the sweeps of a release seeded their networks. "" stands for this release.
func seedingOf(release string) sweep.Seeding {
	return sweep.Seeding{SkipsWrapped: hadOwnDefaults(release) || slices.Contains([]string{"0.8.0", "0.9.0", "0.10.0", "0.11.0"}, release)}
}

// keysUnknownTo returns the defaults that the sweeps of a release did not take from package newstudy.
func keysUnknownTo(release string) study.NewKeys {
	if hadOwnDefaults(release) {
		return study.NewKeys{Colluders: true, Selection: true, Stopping: true, Carry: true, Masked: true, CallOptions: true}
	}
	// A saved run has its calls as they were trained.
	return study.NewKeys{CarryByAll: release == "0.8.0", Masked: release == "0.8.0" || release == "0.9.0", CallOptions: release != ""}
}

// addProgramDefaultsOf sets the keys that the sweeps of a release gave a program even where a proposal did not get them. They are part
// of the study's hash, from which a private run draws its noise.
func addProgramDefaultsOf(release string, settings *study.Study, weights int) {
	if !hadOwnDefaults(release) {
		return
	}

	settings.Selection = cmp.Or(settings.Selection, study.SelectionFullest)
	if settings.Privacy != nil && cmp.Or(settings.Scheme, "auto") == "auto" && weights >= defaults.LargeModel {
		settings.Scheme = protocol.SchemeMasked
	}
}
