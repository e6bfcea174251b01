package streams

import (
	"bytes"
	"testing"
	"time"

	"github.com/libp2p/go-libp2p/core/host"
	"github.com/libp2p/go-libp2p/core/network"
	"github.com/libp2p/go-libp2p/core/peer"
	libp2p "github.com/libp2p/go-libp2p/core/protocol"

	"consilium/protocol"
)

type roster map[peer.ID]protocol.Party

func (r roster) PartyOf(id peer.ID) protocol.Party { return r[id] }

type fakeHost struct {
	host.Host
	handle network.StreamHandler
}

func (h *fakeHost) SetStreamHandlerMatch(_ libp2p.ID, _ func(libp2p.ID) bool, handle network.StreamHandler) {
	h.handle = handle
}

type fakeConn struct {
	network.Conn
	remote peer.ID
}

func (c fakeConn) RemotePeer() peer.ID { return c.remote }

type fakeStream struct {
	network.Stream
	remote  peer.ID
	request *bytes.Reader
	isReset bool
}

func (s *fakeStream) Conn() network.Conn              { return fakeConn{remote: s.remote} }
func (s *fakeStream) Read(p []byte) (int, error)      { return s.request.Read(p) }
func (s *fakeStream) SetReadDeadline(time.Time) error { return nil }
func (s *fakeStream) Reset() error                    { s.isReset = true; return nil }

func TestHandlersSeeOnlyTheirAudience(t *testing.T) {
	members := roster{"approver": 1, "rejecter": 2}
	study := protocol.Hash{7}
	participants := Participants(members, func(p protocol.Party) bool { return p != 2 })
	ofRequest := ParticipantsOfRequest(members, func(id protocol.Hash, p protocol.Party) bool { return id == study && p != 2 })

	for i, c := range []struct {
		to      Audience
		remote  peer.ID
		request []byte
		want    *Caller // nil: refused
	}{
		{Guests(), "guest", nil, &Caller{}},
		{Members(members), "guest", nil, nil},
		{Members(members), "rejecter", nil, &Caller{Party: 2}},
		{participants, "guest", nil, nil},
		{participants, "rejecter", nil, nil},
		{participants, "approver", nil, &Caller{Party: 1}},
		{ofRequest, "guest", study[:], nil},
		{ofRequest, "rejecter", study[:], nil},
		{ofRequest, "approver", study[:1], nil},
		{ofRequest, "approver", make([]byte, len(study)), nil},
		{ofRequest, "approver", study[:], &Caller{Party: 1, Study: study}},
	} {
		var h fakeHost
		var served *Caller
		Handle(&h, "/test", c.to, func(_ network.Stream, from Caller) { served = &from })

		s := &fakeStream{remote: c.remote, request: bytes.NewReader(c.request)}
		h.handle(s)
		refused := c.want == nil
		if s.isReset != refused || (served == nil) != refused || !refused && *served != *c.want {
			t.Errorf("case %d, %s: served %+v, reset %v; want %+v", i, string(c.remote), served, s.isReset, c.want)
		}
	}
}
