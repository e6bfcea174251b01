package service

import (
	"fmt"
	"slices"
	"strings"

	"consilium/internal/base/words"
	"consilium/node"
	"consilium/node/study"
	"consilium/node/study/proposal"
	"consilium/protocol"
)

// incompatible returns the hospitals whose release, according to their last hello, computes a study differently.
func (x *peers) incompatible(p *proposal.Study) (set protocol.Set) {
	x.presence.Lock()
	defer x.presence.Unlock()
	for party := range x.presence.hellos {
		if x.isIncompatible(protocol.Party(party), p.Spec.Kind()) {
			set.Add(protocol.Party(party))
		}
	}
	return set
}

// isIncompatible reports whether one hospital computes a kind of study differently. The caller holds x.presence.
func (x *peers) isIncompatible(party protocol.Party, kind study.Kind) bool {
	peer := &x.presence.hellos[party]
	return !peer.at.IsZero() && peer.Computes[kind] != x.computes[kind]
}

// outdated returns the members that have not decided on a study, or have approved one that has yet to begin, and whose last known release
// is too old to take part. They may be offline.
func (x *peers) outdated(p *proposal.Study) (set protocol.Set) {
	var approvers protocol.Set
	switch p.State() {
	case proposal.Asked:
		approvers = p.Approved()
	case proposal.Waiting:
		approvers = p.Approved().Minus(x.incompatible(p)) // describeUpgrades names those, as the reason for the wait
	}

	for _, party := range x.hospital.Others() {
		if version := x.hospital.LastVersionOf(party); version != "" && (p.Said(party) == nil || approvers.Has(party)) &&
			node.CompareVersions(version, study.ComputedSince) < 0 {
			set.Add(party)
		}
	}
	return set
}

// describeOutdated tells the outdated members of a study to upgrade, or returns "".
func (x *peers) describeOutdated(p *proposal.Study) string {
	var sentences []string
	for _, party := range x.outdated(p).Parties() {
		sentences = append(sentences, fmt.Sprintf("%s runs version %s of the program, and must install version %s to take part.",
			words.Name(x.hospital.Name(party)), x.hospital.LastVersionOf(party), node.Version))
	}
	return strings.Join(sentences, " ")
}

// describeUpgrades says which hospitals must upgrade before a study can begin, or returns "".
func (x *peers) describeUpgrades(p *proposal.Study) string {
	var older, newer []string
	version := "" // of a newer hospital if there is one, and else of an older one

	incompatible := x.incompatible(p).Minus(x.outdated(p)) // describeOutdated names those
	x.presence.Lock()
	defer x.presence.Unlock()
	for _, party := range incompatible.Parties() {
		peer := &x.presence.hellos[party]
		if peer.Computes[p.Spec.Kind()] > x.computes[p.Spec.Kind()] {
			newer = append(newer, words.Name(x.hospital.Name(party)))
			version = node.ReadableVersion(peer.Version)
		} else if older = append(older, words.Name(x.hospital.Name(party))); len(newer) == 0 {
			version = node.ReadableVersion(peer.Version)
		}
	}

	switch {
	case len(newer) > 0:
		return fmt.Sprintf("It waits until this hospital installs version %s of the program, which %s %s. "+
			"Version %s computes it differently.", version, words.And(newer), words.Plural(len(newer), "has", "have"), node.Version)
	case len(older) > 0:
		return fmt.Sprintf("It waits until %s %s version %s of the program. Version %s computes it differently.",
			words.And(older), words.Plural(len(older), "installs", "install"), node.Version, version)
	}
	return ""
}

// describeExclusion explains to a hospital that those of another release continue a training without it.
func (x *peers) describeExclusion(p *proposal.Study) string {
	names, version := x.describeIncompatible(p)
	return fmt.Sprintf("It goes on without this hospital. %s %s version %s of the program, which computes it differently from version %s. "+
		"This hospital joins again when enough hospitals run its version.", words.And(names), words.Plural(len(names), "runs", "run"),
		version, node.Version)
}

// describeLeftOut names the hospitals that a running training leaves out because of their release, or returns "". The open round waits
// for those that are awaited.
func (x *peers) describeLeftOut(p *proposal.Study, awaited protocol.Set) string {
	names, version := x.describeIncompatible(p)
	if len(names) == 0 {
		return ""
	}
	if x.incompatible(p).And(awaited).Len() > 0 { // the round has begun before the upgrade
		return fmt.Sprintf("%s %s version %s of the program, which computes it differently. Install the same version everywhere.",
			words.And(names), words.Plural(len(names), "runs", "run"), version)
	}
	return fmt.Sprintf("It goes on without %s, whose version %s of the program computes it differently.", words.And(names), version)
}

// describeIncompatible returns the names of a study's incompatible participants that are online, and their releases.
func (x *peers) describeIncompatible(p *proposal.Study) (names []string, version string) {
	parties := x.incompatible(p).And(p.Approved()).And(x.reachable()).Parties()

	x.presence.Lock()
	defer x.presence.Unlock()
	var versions []string
	for _, party := range parties {
		versions = append(versions, node.ReadableVersion(x.presence.hellos[party].Version))
	}
	slices.SortFunc(versions, node.CompareVersions)
	return words.Names(x.hospital.Roster.Names(parties)), strings.Join(slices.Compact(versions), " or ")
}

// mayRead reports whether a notice may be sent to a hospital. An incompatible one gets no approval, because it would begin the study. Nor
// does it hear of a study that was written for a later computation, whose proposal it would take for its sender's fault. It gets both in the
// first exchange after its upgrade.
func (x *peers) mayRead(party protocol.Party, n *proposal.Notice) bool {
	var p *proposal.Study
	if n.Statement == nil {
		p = x.book.Proposed(n)
	} else {
		p = x.book.Study(n.Statement.Study)
	}

	x.presence.Lock()
	defer x.presence.Unlock()
	if p == nil || !x.isIncompatible(party, p.Spec.Kind()) {
		return true
	}
	isApproval := n.Statement != nil && (n.Statement.Stage == proposal.Yes || n.Statement.Stage == proposal.Began)
	return !isApproval && p.Spec.Computation <= x.presence.hellos[party].Computes[p.Spec.Kind()]
}

// readable drops the notices that a hospital may not read yet.
func (x *peers) readable(party protocol.Party, notices []*proposal.Notice) []*proposal.Notice {
	return slices.DeleteFunc(notices, func(n *proposal.Notice) bool { return !x.mayRead(party, n) })
}
