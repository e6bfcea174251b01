package noticelog

import (
	"errors"
	"io/fs"
	"os"
	"sync"

	"consilium/node/invitation"
	"consilium/node/roster"
	"consilium/protocol"
)

// ErrIncomplete reports that damage to the notices may hide an unfinished study. See [Log.IsIncomplete].
var ErrIncomplete = errors.New("damage to the notices may have cost one of this hospital's decisions")

// Watcher finds the unfinished study of one home and roster. Verifying a book is slow in a large federation, so it reads the notices
// again only when their file has changed. The zero value is ready, and it is safe for concurrent use.
type Watcher struct {
	mu         sync.Mutex
	read       fs.FileInfo // nil before the first reading
	unfinished string
}

// Unfinished returns the name of the oldest study for which [IsUnfinished] holds, or "". A hospital that has signed the next roster
// may no longer compute under this one, so a change of members waits for that study. It also waits while the error is ErrIncomplete.
func (w *Watcher) Unfinished(home string, r *roster.Roster, self protocol.Party) (string, error) {
	w.mu.Lock()
	defer w.mu.Unlock()

	info, err := os.Stat(File(home, r.Settled()))
	switch {
	case errors.Is(err, fs.ErrNotExist):
		return "", nil
	case err != nil:
		return "", err
	case w.read != nil && info.Size() == w.read.Size() && info.ModTime().Equal(w.read.ModTime()):
		return w.unfinished, nil
	}

	log, _, err := load(home, r.Settled(), self)
	if err != nil {
		return "", err
	}
	if log.IsIncomplete() { // this answer is not kept, since it changes without the file
		return "", ErrIncomplete
	}

	w.read = info
	w.unfinished = ""
	for _, study := range log.Book.Studies() {
		if IsUnfinished(study, self) {
			w.unfinished = study.Name
			break
		}
	}
	return w.unfinished, nil
}

// IsStranded is IsSuperseded for the home of a named hospital. It reports false if the home's state cannot be read.
func IsStranded(home, name string) bool {
	s, err := invitation.Read(home, name, nil)
	return err == nil && IsSuperseded(s)
}

// IsSuperseded reports whether a home knows a later roster with enough signatures to be in force. A quorum has then left the current
// roster, so no study can advance under it, and a hospital that missed a study's end would wait for it for ever.
//
// It does not matter whether people have confirmed that roster in this home: a restore may have lost their confirmation.
func IsSuperseded(s *invitation.State) bool {
	for _, text := range s.Offers {
		r, err := roster.Parse([]byte(text))
		if err != nil { // State.Settle reports a damaged offer
			continue
		}
		if missing, err := r.Unsigned(); err == nil && len(missing) == 0 {
			return true
		}
	}
	return false
}
