// Package removal tells a hospital that the other members have removed it, where its home has the proof.
package removal

import (
	"fmt"
	"path/filepath"

	"consilium/internal/base/words"
	"consilium/node"
	"consilium/node/identity"
	"consilium/node/invitation"
	"consilium/node/roster"
)

// Notice returns the text of [Describe] if a home holds a successor of its roster that is in force and lacks this hospital. Otherwise
// it returns "", as it does if the home cannot be read. A hospital that was offline at its removal has no such roster.
func Notice(home string) string {
	settings, err := node.ReadSettings(home)
	if err != nil {
		return ""
	}
	id, err := identity.Load(home)
	if err != nil {
		return ""
	}
	state, err := invitation.Read(home, settings.Name, settings.Addresses)
	if err != nil || state.Current == nil { // a home that joins again has no roster
		return ""
	}

	latest := latestInForce(state)
	if _, isMember := latest.Find(id.Public()); isMember || latest == state.Current {
		return ""
	}
	return Describe(home, latest)
}

// latestInForce returns the latest roster that has enough valid signatures. The state has only offers that succeed its current one.
func latestInForce(state *invitation.State) *roster.Roster {
	latest := state.Current
	for _, text := range state.Offers {
		r, err := roster.Parse([]byte(text))
		if err != nil || r.Epoch <= latest.Epoch {
			continue
		}
		if missing, err := r.Unsigned(); err == nil && len(missing) == 0 {
			latest = r
		}
	}
	return latest
}

// Describe says that a roster has removed the hospital of a home, what that home still holds, and how to erase it. Like an error, the
// text has no final full stop.
func Describe(home string, next *roster.Roster) string {
	return fmt.Sprintf("%s goes on without this hospital, which was removed: its members are now %s. Earlier results remain in %s. "+
		"`hospital-node data remove --all --home %s` erases the snapshots of the table. To erase the results too, delete the folder %s "+
		"and its backups; that also destroys the audit record, and the key with which this hospital could return",
		next.Federation, words.And(invitation.Names(next)), filepath.Join(home, "results"), words.Shell(home), home)
}
