package joining

import (
	"crypto/sha256"
	"errors"
	"io/fs"
	"os"
	"path/filepath"
	"sync"
	"unique"

	"consilium/node"
	"consilium/node/invitation"
)

type digest = [sha256.Size]byte

// replies remembers the last reply to each peer for as long as the home's state stays the same. Invited hospitals repeat one request
// for days, and get that reply without the state being locked or parsed.
type replies struct {
	sync.Mutex
	state  [2]digest
	byPeer map[string]reply // by public key
}

type reply struct {
	request digest
	data    unique.Handle[string] // most peers get the same
}

// stateDigests identifies the files on which a reply depends.
func stateDigests(home string) (state [2]digest, err error) {
	for i, name := range []string{invitation.File, node.RosterFile} {
		data, err := os.ReadFile(filepath.Join(home, name))
		if err != nil && !errors.Is(err, fs.ErrNotExist) {
			return state, err
		}
		state[i] = sha256.Sum256(data)
	}
	return state, nil
}

func (r *replies) get(state [2]digest, peer string, request digest) (data []byte, found bool) {
	r.Lock()
	defer r.Unlock()
	last, found := r.byPeer[peer]
	if !found || r.state != state || last.request != request {
		return nil, false
	}
	return []byte(last.data.Value()), true
}

func (r *replies) put(state [2]digest, peer string, request digest, data []byte) {
	r.Lock()
	defer r.Unlock()
	if r.state != state {
		r.state = state
		r.byPeer = map[string]reply{}
	}
	r.byPeer[peer] = reply{request, unique.Make(string(data))}
}
