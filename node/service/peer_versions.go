package service

import (
	"fmt"
	"slices"
	"strings"

	"consilium/internal/base/words"
	"consilium/node"
	"consilium/node/feature"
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
	return x.computes != nil && !peer.at.IsZero() && peer.computes(kind) != x.computes[kind]
}

// describeUpgrades says which hospitals must upgrade before a study can begin, or returns "".
func (x *peers) describeUpgrades(p *proposal.Study) string {
	var older, newer []string
	version := "" // of a newer hospital if there is one, and else of an older one

	incompatible := x.incompatible(p)
	x.presence.Lock()
	defer x.presence.Unlock()
	for _, party := range incompatible.Parties() {
		peer := &x.presence.hellos[party]
		if peer.computes(p.Spec.Kind()) > x.computes[p.Spec.Kind()] {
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

// describeLeftOut names the hospitals that a running training leaves out because of their release, or returns "".
func (x *peers) describeLeftOut(p *proposal.Study) string {
	names, version := x.describeIncompatible(p)
	if len(names) == 0 {
		return ""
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
	slices.SortFunc(versions, feature.CompareVersions)
	return words.Names(x.hospital.Roster.Names(parties)), strings.Join(slices.Compact(versions), " or ")
}

// mayRead reports whether a notice may be sent to a hospital. Approvals are withheld from an incompatible hospital until it has
// upgraded, because it would otherwise begin the study.
func (x *peers) mayRead(party protocol.Party, n *proposal.Notice) bool {
	// Proposals, rejections and ends cannot make a hospital begin a study.
	if n.Statement == nil || n.Statement.Stage == proposal.No || n.Statement.Stage == proposal.Ended {
		return true
	}
	p := x.book.Study(n.Statement.Study)
	x.presence.Lock()
	defer x.presence.Unlock()
	return p == nil || !x.isIncompatible(party, p.Spec.Kind())
}

// readable drops the notices that a hospital may not read yet.
func (x *peers) readable(party protocol.Party, notices []*proposal.Notice) []*proposal.Notice {
	return slices.DeleteFunc(notices, func(n *proposal.Notice) bool { return !x.mayRead(party, n) })
}
