package service

import (
	"context"
	"encoding/hex"
	"errors"
	"fmt"
	"io"
	"net/http"
	"os"
	"slices"
	"strconv"
	"time"

	"github.com/libp2p/go-libp2p/core/network"

	"consilium/internal/base/clock"
	"consilium/node/streams"
	"consilium/node/study"
	"consilium/node/study/blob"
	"consilium/node/study/proposal"
	"consilium/protocol"
)

const (
	blobTimeout = 2 * time.Hour // 2 GB at 2.2 Mbit/s
	blobPoll    = 100 * time.Millisecond
)

// downloadBlobs is Download for binary files. A finished study still needs them, to predict.
func (x *attachments) downloadBlobs(p *proposal.Study) func(context.Context) bool {
	if p.State() == proposal.Over || !p.Approved().Has(x.hospital.Self) {
		return nil
	}
	missing := x.MissingBlobs(p.Spec)
	from := x.sources(p, p.Approved())
	if len(missing) == 0 || len(from) == 0 {
		return nil
	}

	return func(ctx context.Context) bool {
		for _, ref := range missing {
			x.fetchBlob(ctx, p, ref, from)
		}
		return len(x.MissingBlobs(p.Spec)) == 0
	}
}

// fetchBlob tries the hospitals in order until one has delivered the file. An error of the local disk ends the attempt.
func (x *attachments) fetchBlob(ctx context.Context, p *proposal.Study, ref blob.Ref, from []protocol.Party) {
	for _, party := range from {
		err := streams.Fetch(ctx, x.hospital, party, blobProtocol, blobTimeout, request(p, ref.SHA256), func(content io.Reader) error {
			return ref.Store(x.hospital.Home, content)
		})
		if err == nil {
			x.hospital.Logger.Info("fetched a file of a study", "study", p.Name, "file", ref.Name, "from", x.hospital.Name(party))
			return
		}

		if disk := (*os.PathError)(nil); errors.As(err, &disk) {
			x.hospital.Logger.Error("store a file of a study", "study", p.Name, "error", err)
			return
		}
		x.hospital.Logger.Debug("fetch a file of a study", "study", p.Name, "from", x.hospital.Name(party), "error", err)
	}
}

// MissingBlobs returns the binary files of a study that are not in this home.
func (x *attachments) MissingBlobs(spec *study.Study) []blob.Ref {
	return slices.DeleteFunc(spec.Blobs(), func(r blob.Ref) bool { return r.IsIn(x.hospital.Home) })
}

// CheckBlobs refuses to propose a study whose binary files this hospital could not serve.
func (x *attachments) CheckBlobs(spec *study.Study) error {
	if missing := x.MissingBlobs(spec); len(missing) > 0 {
		return fmt.Errorf("the node does not have the study's file %s: put it beside the study file, and run `hospital-node study propose "+
			"FILE` on the node's machine", missing[0].Name)
	}
	return nil
}

// AwaitBlobs blocks until all binary files of a study are in the home.
func (x *attachments) AwaitBlobs(ctx context.Context, spec *study.Study) error {
	for len(x.MissingBlobs(spec)) > 0 {
		if !clock.Sleep(ctx, blobPoll) {
			return ctx.Err()
		}
	}
	return nil
}

// ServeBlob sends a binary file of a study to a hospital that has approved the study.
func (x *attachments) ServeBlob(ctx context.Context, stream network.Stream, from streams.Caller) error {
	var wanted protocol.Hash
	if _, err := io.ReadFull(stream, wanted[:]); err != nil {
		return err
	}

	p, err := x.find(ctx, from.Study)
	if err != nil {
		return err
	}
	refs := p.Spec.Blobs()
	at := slices.IndexFunc(refs, func(r blob.Ref) bool { return r.SHA256 == hex.EncodeToString(wanted[:]) })
	if at < 0 {
		return errors.New("it asks for a file that does not belong to the study")
	}

	file, err := os.Open(refs[at].In(x.hospital.Home))
	if err != nil {
		return err
	}
	defer file.Close()
	_ = stream.SetDeadline(time.Now().Add(blobTimeout))
	sent, err := io.Copy(stream, file)
	x.hospital.Traffic.StreamOut.Add(sent)
	return err
}

// AddBlob stores an uploaded binary file of a study that is about to be proposed.
func (x *attachments) AddBlob(r *http.Request) (any, error) {
	query := r.URL.Query()
	size, err := strconv.ParseInt(query.Get("size"), 10, 64)
	ref := blob.Ref{Name: query.Get("name"), Size: size, SHA256: query.Get("sha256")}
	if err := errors.Join(err, ref.Check()); err != nil {
		return nil, err
	}

	err = ref.Store(x.hospital.Home, r.Body)
	if errors.Is(err, blob.ErrDiffers) {
		err = fmt.Errorf("%s has changed since the program was packed: run `hospital-node program check` again", ref.Name)
	}
	return ref, err
}
