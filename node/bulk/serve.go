package bulk

import (
	"errors"
	"io"
	"sync"
	"time"

	"github.com/libp2p/go-libp2p/core/network"

	"consilium/node/frame"
	"consilium/node/streams"
	"consilium/protocol"
)

// This file is the serving side of a transfer. A hospital serves every part of which it has any chunks, even while it is still
// downloading the rest. The requests are those of frame.PartRequest.
const (
	partProtocol  = "/consilium/part/2"
	chunkTimeout  = 30 * time.Second // for one chunk, or for the index
	maxIndexFrame = 4 << 20
	maxChunkFrame = 80 << 10
)

// Pools of buffers, for one chunk and for a whole span.
var (
	chunkRooms = sync.Pool{New: func() any { return new(make([]byte, 0, maxChunkFrame)) }}
	spanRooms  = sync.Pool{New: func() any { return new(make([]byte, 0, spanLength*maxChunkFrame)) }}
)

// borrowRoom returns an empty buffer for some chunks, at most spanLength. A round of a small model opens many streams, each for a few.
func borrowRoom(chunks int) (room []byte, release func()) {
	pool := &chunkRooms
	if chunks > 1 {
		pool = &spanRooms
	}
	buffer := pool.Get().(*[]byte)
	return *buffer, func() { pool.Put(buffer) }
}

// serve answers requests one after the other. An empty frame means that the requested content, or the rest of it, is not here.
func (x *Exchange) serve(s network.Stream, from streams.Caller) {
	defer s.Close()
	room, release := borrowRoom(1)
	defer release()
	for {
		_ = s.SetDeadline(time.Now().Add(chunkTimeout))
		data, err := frame.Read(s, 64) // an encoded PartRequest has 41 bytes
		if err == io.EOF {
			return
		}
		if err != nil {
			_ = s.Reset()
			return
		}

		request, err := frame.DecodePartRequest(data)
		if err != nil {
			x.hospital.Refused(from.Party, "a request for a part that cannot be decoded")
			_ = s.Reset()
			return
		}
		if err := x.answer(s, from.Party, request, room); err != nil {
			_ = s.Reset()
			return
		}
	}
}

// answer replies to one request with the index, the bitmap of held chunks, or one frame for each requested chunk.
func (x *Exchange) answer(s network.Stream, party protocol.Party, q frame.PartRequest, room []byte) error {
	if !x.admits(party) { // it has withdrawn since it opened the stream
		return x.writePart(s, nil)
	}

	part, err := x.parts.Held(q.Root)
	if err != nil {
		return x.writePart(s, nil)
	}
	defer part.Close()

	index := part.Index()
	switch q.What {
	case frame.PartIndex:
		return x.writePart(s, index.Encode())
	case frame.PartHeld:
		return x.writePart(s, frame.EncodeHeld(len(index.Leaves), part.Has))
	}

	for i := int(q.First); i < int(q.First)+int(q.Count); i++ {
		if !part.Has(i) {
			return x.writePart(s, nil)
		}
		chunk, err := part.ChunkInto(i, room)
		if err != nil {
			x.hospital.Logger.Error("serve a part", "error", err)
			return err
		}
		_ = s.SetDeadline(time.Now().Add(chunkTimeout))
		if err := x.writePart(s, chunk); err != nil {
			return err
		}
	}
	return nil
}

// writePart sends a frame of an answer. The traffic counts include the frame's 4-byte length.
func (x *Exchange) writePart(s network.Stream, data []byte) error {
	x.hospital.Traffic.PartsOut.Add(int64(4 + len(data)))
	return x.hospital.Traffic.WriteFrame(s, data)
}

var errNotHere = errors.New("the part is not there")
