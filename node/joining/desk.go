package joining

import (
	"context"
	"crypto/ed25519"
	"errors"
	"log/slog"
	"sync"
	"time"

	"github.com/libp2p/go-libp2p/core/network"

	"consilium/node"
	"consilium/node/frame"
	"consilium/node/invitation"
)

const (
	talkTimeout = 20 * time.Second
	tick        = 500 * time.Millisecond
)

// Options adds to the settings in a home's files.
type Options struct {
	Listen []string // replaces the listen addresses of the settings
	Logger *slog.Logger
	// Tell receives the progress for people, one line at a time; nil: it is not reported.
	Tell func(string)
}

// desk handles hospitals that join a home's federation, and changes of the members.
type desk struct {
	home     string
	settings node.Settings
	Options
	told string
}

func newDesk(home string, o Options) (*desk, error) {
	settings, err := node.ReadSettings(home)
	if o.Logger == nil {
		o.Logger = slog.New(slog.DiscardHandler)
	}
	o.Tell = serialised(o.Tell)
	if len(o.Listen) == 0 {
		o.Listen = settings.Listen
	}
	return &desk{home: home, settings: settings, Options: o}, err
}

// serialised returns a function that calls tell, unless that is nil, for one goroutine at a time. A key is made beside the other
// changes of the roster, and both report their progress.
func serialised(tell func(string)) func(string) {
	if tell == nil {
		return func(string) {}
	}

	var mu sync.Mutex
	return func(line string) {
		mu.Lock()
		defer mu.Unlock()
		tell(line)
	}
}

func (d *desk) update(f func(*invitation.State) error) error {
	return invitation.Update(d.home, d.settings.Name, d.settings.Addresses, f)
}

// tell reports a line to people, once.
func (d *desk) tell(line string) {
	if line != "" && line != d.told {
		d.told = line
		d.Tell(line)
	}
}

// serve answers another hospital: a guest, or a member.
func (d *desk) serve(s network.Stream) {
	if err := d.answer(s); err != nil {
		d.Logger.Debug("answer a hospital that joins, or one that tells of a roster", "error", err)
		_ = s.Reset()
		return
	}
	_ = s.Close()
}

func (d *desk) answer(s network.Stream) error {
	_ = s.SetDeadline(time.Now().Add(talkTimeout))
	from, err := keyOf(s)
	if err != nil {
		return err
	}
	m, err := read(s)
	if err != nil {
		return err
	}
	var answer *invitation.Message
	err = d.update(func(state *invitation.State) error {
		refused, err := state.Hear(from, m)
		if refused != nil {
			d.Logger.Warn("an invitation was refused", "why", refused.Why)
			answer = &invitation.Message{Refused: refused}
			return nil
		}
		if err == nil {
			answer, err = state.Say(from)
		}
		return err
	})
	if err != nil {
		d.Logger.Warn("refused what a hospital says about members", "why", err)
		return err
	}
	return write(s, answer)
}

// call sends another hospital a message, and takes in its answer.
func (d *desk) call(s network.Stream, m *invitation.Message) error {
	_ = s.SetDeadline(time.Now().Add(talkTimeout))
	defer s.Reset()
	from, err := keyOf(s)
	if err != nil {
		return err
	}
	if err := write(s, m); err != nil {
		return err
	}
	answer, err := read(s)
	if err != nil {
		return err
	}
	return d.update(func(state *invitation.State) error {
		_, err := state.Hear(from, answer)
		return err
	})
}

func write(s network.Stream, m *invitation.Message) error {
	data, err := m.Encode()
	if err != nil {
		return err
	}
	return frame.Write(s, data)
}

func read(s network.Stream) (*invitation.Message, error) {
	data, err := frame.Read(s, invitation.MaxMessage)
	if err != nil {
		return nil, err
	}
	return invitation.DecodeMessage(data)
}

// keyOf returns the key of the other end, which TLS has verified.
func keyOf(s network.Stream) (ed25519.PublicKey, error) {
	key := s.Conn().RemotePublicKey()
	if key == nil {
		return nil, errors.New("a connection without a key")
	}
	return key.Raw()
}

// wait waits for pause, and reports whether the context is still valid.
func wait(ctx context.Context, pause time.Duration) bool {
	select {
	case <-ctx.Done():
		return false
	case <-time.After(pause):
		return true
	}
}
