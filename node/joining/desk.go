package joining

import (
	"crypto/ed25519"
	"crypto/sha256"
	"errors"
	"log/slog"
	"sync"
	"time"

	"github.com/libp2p/go-libp2p/core/network"

	"consilium/node"
	"consilium/node/frame"
	"consilium/node/invitation"
	"consilium/node/ipc"
	"consilium/node/roster"
	"consilium/node/streams"
)

const (
	exchangeTimeout = 20 * time.Second
	tick            = 500 * time.Millisecond
	// idleInterval is how long a loop with nothing to do waits for a wake-up before it looks at the home all the same. Files may be
	// changed by hand, which sends no wake-up.
	idleInterval = 8 * time.Second
)

// Options supplements the settings of a home.
type Options struct {
	Listen []string // replaces the listen addresses of the settings
	Logger *slog.Logger
	// Tell receives progress messages for the operator, one line at a time. It may be nil.
	Tell func(string)
	// NewHost makes the hosts of lobbies. It may be nil.
	NewHost node.HostMaker
}

// joiner runs the join protocol for one home, as a client and as a server. All of its state is in the home's invitation file, which
// the commands of operators change, too.
type joiner struct {
	home     string
	settings node.Settings
	Options
	lastLine string
	replies  replies
	changed  ipc.Signal // a command or a peer may have changed the state

	inForce      *roster.Roster // nil unless the home is a member's
	inviterMoves []*roster.Move // see readMoves
}

func newJoiner(home string, o Options) (*joiner, error) {
	settings, err := node.ReadSettings(home)

	if o.Logger == nil {
		o.Logger = slog.New(slog.DiscardHandler)
	}
	o.Tell = serialised(o.Tell)
	if len(o.Listen) == 0 {
		o.Listen = settings.Listen
	}

	return &joiner{home: home, settings: settings, Options: o, changed: ipc.NewSignal()}, err
}

// serialised wraps a callback, which may be nil, in a mutex. The key ceremony and other changes of the roster run in separate
// goroutines, and both report their progress.
func serialised(report func(string)) func(string) {
	if report == nil {
		return func(string) {}
	}

	var mu sync.Mutex
	return func(line string) {
		mu.Lock()
		defer mu.Unlock()
		report(line)
	}
}

// update runs f on the home's invitation state, and saves the result.
func (j *joiner) update(f func(*invitation.State) error) error {
	return invitation.Update(j.home, j.settings.Name, j.settings.Addresses, f)
}

// listenForCommands raises the signals whenever a command has changed the home, until stop is called.
func (j *joiner) listenForCommands(signals ...ipc.Signal) (stop func()) {
	stop, err := ipc.ListenForWakeUps(j.home, func() {
		for _, s := range signals {
			s.Raise()
		}
	})
	if err != nil {
		j.Logger.Warn("commands cannot wake this node, so they take effect a few seconds late", "error", err)
		return func() {}
	}
	return stop
}

// printOnce reports a line of progress, unless it is empty or repeats the previous one.
func (j *joiner) printOnce(line string) {
	if line != "" && line != j.lastLine {
		j.lastLine = line
		j.Tell(line)
	}
}

// serve handles a stream of the join protocol from a guest or a member.
func (j *joiner) serve(s network.Stream, _ streams.Caller) {
	if err := j.answer(s); err != nil {
		j.Logger.Debug("answer a request to join, or a message about a roster", "error", err)
		_ = s.Reset()
		return
	}
	_ = s.Close()
}

// answer reads a peer's message, and replies.
func (j *joiner) answer(s network.Stream) error {
	_ = s.SetDeadline(time.Now().Add(exchangeTimeout))
	from, err := remoteKey(s)
	if err != nil {
		return err
	}
	request, err := frame.Read(s, invitation.MaxMessage)
	if err != nil {
		return err
	}

	data, err := j.replyTo(from, request)
	if err != nil {
		return err
	}
	if err := frame.Write(s, data); err != nil {
		return err
	}
	return j.writeMoves(s, data)
}

// replyTo returns the encoded reply to a message, from memory if neither the message nor the state has changed since the last one.
func (j *joiner) replyTo(from ed25519.PublicKey, request []byte) ([]byte, error) {
	before, err := stateDigests(j.home)
	if err != nil {
		return nil, err
	}
	requestDigest := sha256.Sum256(request)
	if data, found := j.replies.get(before, string(from), requestDigest); found {
		return data, nil
	}

	answer, err := j.hear(from, request)
	if err != nil {
		return nil, err
	}
	data, err := answer.Encode()
	if err != nil {
		return nil, err
	}

	switch after, err := stateDigests(j.home); {
	case err != nil || after != before:
		j.changed.Raise()
	case answer.Refused == nil: // a refusal also depends on the time, and is logged
		j.replies.put(before, string(from), requestDigest, data)
	}
	return data, nil
}

// hear merges a peer's message into the invitation state, and returns this home's message for that peer, or a refusal.
func (j *joiner) hear(from ed25519.PublicKey, request []byte) (answer *invitation.Message, err error) {
	m, err := invitation.DecodeMessage(request)
	if err != nil {
		return nil, err
	}

	err = j.update(func(state *invitation.State) error {
		refused, err := state.Hear(from, m)
		if refused != nil {
			j.Logger.Warn("an invitation was refused", "why", refused.Why)
			answer = &invitation.Message{Refused: refused}
			return nil
		}
		if err == nil {
			answer, err = state.Say(from)
		}
		return err
	})
	if err != nil {
		j.Logger.Warn("refused a hospital's message about the roster", "why", err)
	}
	return answer, err
}

// request sends a message and merges the reply into the invitation state. The caller resets the stream.
func (j *joiner) request(s network.Stream, m *invitation.Message) (*invitation.Message, error) {
	_ = s.SetDeadline(time.Now().Add(exchangeTimeout))
	from, err := remoteKey(s)
	if err != nil {
		return nil, err
	}

	if err := writeMessage(s, m); err != nil {
		return nil, err
	}
	answer, err := readMessage(s)
	if err != nil {
		return nil, err
	}

	return answer, j.update(func(state *invitation.State) error {
		_, err := state.Hear(from, answer)
		return err
	})
}

func writeMessage(s network.Stream, m *invitation.Message) error {
	data, err := m.Encode()
	if err != nil {
		return err
	}
	return frame.Write(s, data)
}

func readMessage(s network.Stream) (*invitation.Message, error) {
	data, err := frame.Read(s, invitation.MaxMessage)
	if err != nil {
		return nil, err
	}
	return invitation.DecodeMessage(data)
}

// remoteKey returns the peer's public key, as authenticated by TLS.
func remoteKey(s network.Stream) (ed25519.PublicKey, error) {
	key := s.Conn().RemotePublicKey()
	if key == nil {
		return nil, errors.New("the peer has presented no key")
	}
	return key.Raw()
}
