package node

import (
	"maps"
	"path/filepath"

	"consilium/internal/base/durable"
)

// versionsFile holds the last known version of each other member. Its keys are peer IDs, which outlast a change of members.
const versionsFile = "versions.json"

// loadVersions restores what earlier runs have seen. A damaged file does not stop the node, since members announce their versions
// whenever they connect.
func (h *Hospital) loadVersions() {
	file := filepath.Join(h.Home, versionsFile)
	if err := durable.ReadJSON(file, &h.peers.savedVersions); err != nil {
		h.Logger.Warn("the versions of the other members are unknown until they connect", "file", file, "error", err)
	}

	for _, party := range h.Others() {
		if version := h.peers.savedVersions[h.PeerID(party).String()]; version != "" {
			h.peers.lastVersions[party] = ReadableVersion(version)
		}
	}
}

// saveVersions writes the file if a member's version has changed. After a failure, the next call tries again.
func (h *Hospital) saveVersions() {
	versions := map[string]string{}
	for _, party := range h.Others() {
		if version := h.LastVersionOf(party); version != "" {
			versions[h.PeerID(party).String()] = version
		}
	}
	if maps.Equal(versions, h.peers.savedVersions) || isHomeMissing(h.Home) {
		return
	}

	if err := durable.WriteJSON(filepath.Join(h.Home, versionsFile), versions); err != nil {
		h.Logger.Debug("save the versions of the members", "error", err)
		return
	}
	h.peers.savedVersions = versions
}
