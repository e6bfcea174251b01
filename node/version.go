package node

import (
	"cmp"
	"fmt"
	"regexp"
	"slices"
	"strings"

	libp2p "github.com/libp2p/go-libp2p/core/protocol"

	"consilium/internal/base/words"
	"consilium/protocol"
)

// Version is the version of the program. CHANGELOG.md says what is in it.
const Version = "0.20.0"

const agentPrefix = "hospital-node/" // followed by the version

var versionPattern = regexp.MustCompile(`^[0-9A-Za-z.+-]{1,30}$`)

// ReadableVersion sanitises the version that a peer claims: it returns text if that looks like a version, and otherwise "unknown".
func ReadableVersion(text string) string {
	if !versionPattern.MatchString(text) {
		return "unknown"
	}
	return text
}

// CompareVersions orders versions by their numbers, so that 0.10.0 follows 0.9.0. Texts that are no versions come first.
func CompareVersions(a, b string) int {
	numbers := func(version string) []int {
		var major, minor, patch int
		_, _ = fmt.Sscanf(version, "%d.%d.%d", &major, &minor, &patch)
		return []int{major, minor, patch}
	}
	return cmp.Or(slices.Compare(numbers(a), numbers(b)), cmp.Compare(a, b))
}

// VersionOf returns the version in a connected hospital's user agent, or "" until identify has delivered that.
func (h *Hospital) VersionOf(p protocol.Party) string {
	if !h.IsConnected(p) {
		return ""
	}
	return h.announcedVersion(p)
}

// announcedVersion returns the version in a hospital's user agent, which libp2p keeps for a short while after a disconnection.
func (h *Hospital) announcedVersion(p protocol.Party) string {
	agent, err := h.Host.Peerstore().Get(h.PeerID(p), "AgentVersion")
	if err != nil || agent == "" {
		return ""
	}
	return ReadableVersion(strings.TrimPrefix(fmt.Sprint(agent), agentPrefix))
}

// LastVersionOf returns the version that a hospital ran when this home last saw it, also before a restart, or "" if it never has.
func (h *Hospital) LastVersionOf(p protocol.Party) string {
	h.peers.mu.Lock()
	defer h.peers.mu.Unlock()
	if version := h.announcedVersion(p); version != "" {
		h.peers.lastVersions[p] = version
	}
	return h.peers.lastVersions[p]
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

// OtherVersions returns a warning that lists the hospitals whose version differs from this one's, or "" if there are none.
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
	return fmt.Sprintf("%s, this hospital %s. Install the newest version at all hospitals. Until then, a training "+
		"that the versions compute differently goes on among those of one version if they are enough, and other such studies wait", words.And(all), s.Version)
}

// checkVersion logs once that a hospital runs a different version, and reports it to Trouble while it is incompatible with the
// current study.
func (h *Hospital) checkVersion(p protocol.Party) {
	version := h.VersionOf(p)
	why := h.checkCompatibility(p)
	if why != "" {
		h.Trouble(p, why)
	}

	h.peers.mu.Lock()
	defer h.peers.mu.Unlock()

	// The recorded problem is cleared only if it is the incompatibility that this function reported last time.
	if before := h.peers.incompatible[p]; before != why && h.peers.problem[p] == before {
		h.peers.problem[p] = "" // that study has ended
	}
	h.peers.incompatible[p] = why

	if version == "" || version == h.peers.versions[p] {
		return
	}
	h.peers.versions[p] = version
	if version != Version {
		h.Logger.Warn(fmt.Sprintf("%s runs version %s of the program, this hospital %s", h.Name(p), version, Version))
	}
}

// checkCompatibility returns a warning if a connected hospital offers a protocol of the current study under a different computation
// number, and otherwise "".
func (h *Hospital) checkCompatibility(p protocol.Party) string {
	if h.VersionOf(p) == Version { // the numbers also differ while the two run studies of different kinds
		return ""
	}

	theirs, err := h.Host.Peerstore().GetProtocols(h.PeerID(p))
	if err != nil || !protocolsConflict(h.Host.Mux().Protocols(), theirs) {
		return ""
	}
	return fmt.Sprintf("runs version %s, which computes this study differently from version %s here: "+
		"install the newer one at all hospitals", h.VersionOf(p), Version)
}

// studyProtocols lists the prefixes of the protocol IDs that studies use, each of which is followed by a version number.
var studyProtocols = []string{"/consilium/exchange/", "/consilium/compute/", "/consilium/part/"}

// protocolsConflict reports whether a peer supports one of our study protocols only in a different version.
func protocolsConflict(ours, theirs []libp2p.ID) bool {
	supported := map[string]bool{}
	for _, id := range theirs {
		supported[string(id)] = true
		supported[protocolFamily(id)] = true
	}
	return slices.ContainsFunc(ours, func(id libp2p.ID) bool {
		return slices.Contains(studyProtocols, protocolFamily(id)) && supported[protocolFamily(id)] && !supported[string(id)]
	})
}

// protocolFamily returns a protocol ID without its version number.
func protocolFamily(id libp2p.ID) string { return string(id)[:strings.LastIndex(string(id), "/")+1] }

// UserAgent returns the libp2p user agent, from which peers learn this node's version. Simulated hosts must set it, too.
func UserAgent() string { return agentPrefix + Version }
