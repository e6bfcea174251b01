package node

import (
	"fmt"
	"regexp"
	"slices"
	"strings"

	libp2p "github.com/libp2p/go-libp2p/core/protocol"

	"consilium/internal/base/words"
	"consilium/protocol"
)

// Version is the version of the program. CHANGELOG.md says what is in it.
const Version = "0.4.0"

const agent = "hospital-node/" // followed by the version

var versions = regexp.MustCompile(`^[0-9A-Za-z.+-]{1,30}$`)

// ReadableVersion returns the version that a hospital names, or "unknown" if people cannot read it.
func ReadableVersion(text string) string {
	if !versions.MatchString(text) {
		return "unknown"
	}
	return text
}

// VersionOf returns the version of the program at a connected hospital, or "" until that has named it.
func (h *Hospital) VersionOf(p protocol.Party) string {
	said, err := h.Host.Peerstore().Get(h.PeerID(p), "AgentVersion")
	if err != nil || !h.IsConnected(p) {
		return ""
	}
	return ReadableVersion(strings.TrimPrefix(fmt.Sprint(said), agent))
}

// versionsOf returns the versions of all connected hospitals, by name.
func (h *Hospital) versionsOf() map[string]string {
	all := map[string]string{}
	for _, party := range h.Connected() {
		if version := h.VersionOf(party); version != "" {
			all[h.Name(party)] = version
		}
	}
	return all
}

// OtherVersions says which hospitals run another version of the program than this one, and what follows from that. It returns ""
// if all have the same.
func (s Status) OtherVersions() string {
	byVersion := map[string][]string{}
	for name, version := range s.Versions {
		if version != s.Version {
			byVersion[version] = append(byVersion[version], name)
		}
	}
	if len(byVersion) == 0 {
		return ""
	}
	var all []string
	for version, names := range byVersion {
		slices.Sort(names)
		all = append(all, fmt.Sprintf("%s %s version %s", words.And(words.Names(names)), words.Plural(len(names), "runs", "run"), version))
	}
	slices.Sort(all)
	return fmt.Sprintf("%s, this hospital %s. Install the newest version at all hospitals: "+
		"studies that the versions compute differently wait for that", words.And(all), s.Version)
}

// noteVersion logs once that a hospital runs another version. It also records whether that hospital computes the current study
// differently.
func (h *Hospital) noteVersion(p protocol.Party) {
	version, why := h.VersionOf(p), h.computesOtherwise(p)
	if why != "" {
		h.Trouble(p, why)
	}
	h.peers.mu.Lock()
	defer h.peers.mu.Unlock()
	if before := h.peers.otherwise[p]; before != why && h.peers.trouble[p] == before {
		h.peers.trouble[p] = "" // that study has ended
	}
	h.peers.otherwise[p] = why
	if version == "" || version == h.peers.versions[p] {
		return
	}
	if h.peers.versions[p] = version; version != Version {
		h.Logger.Warn(fmt.Sprintf("%s runs version %s of the program, this hospital %s", h.Name(p), version, Version))
	}
}

// computesOtherwise says that a connected hospital computes a study like another version: its protocol has another number. It
// returns "" if that is not so.
func (h *Hospital) computesOtherwise(p protocol.Party) string {
	theirs, err := h.Host.Peerstore().GetProtocols(h.PeerID(p))
	if err != nil || !differs(h.Host.Mux().Protocols(), theirs) {
		return ""
	}
	return fmt.Sprintf("runs version %s, which computes this study differently from version %s here: "+
		"install the newer one at all hospitals", h.VersionOf(p), Version)
}

// computing lists the protocols of studies, without the number of the computation.
var computing = []string{"/consilium/exchange/", "/consilium/compute/", "/consilium/part/"}

// differs reports whether a hospital speaks a protocol of our studies with another number.
func differs(ours, theirs []libp2p.ID) bool {
	speaks := map[string]bool{}
	for _, id := range theirs {
		speaks[string(id)] = true
		speaks[family(id)] = true
	}
	return slices.ContainsFunc(ours, func(id libp2p.ID) bool {
		return slices.Contains(computing, family(id)) && speaks[family(id)] && !speaks[string(id)]
	})
}

// family returns a protocol without its number.
func family(id libp2p.ID) string { return string(id)[:strings.LastIndex(string(id), "/")+1] }

// UserAgent returns how a node introduces itself. Simulated hosts need it too, so that others learn their version.
func UserAgent() string { return agent + Version }
