package service

import (
	"context"
	"encoding/hex"
	"errors"
	"fmt"
	"io"
	"net/http"
	"net/url"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"time"

	"github.com/libp2p/go-libp2p/core/network"

	"consilium/node/internal/blob"
	"consilium/node/internal/streams"
	"consilium/node/proposal"
	"consilium/node/study"
	"consilium/protocol"
)

// The binary files of a study, such as pretrained weights, travel only between hospitals that have approved it. So nobody can fill
// another hospital's disk by proposing, and a hospital that rejects a study never has its weights.
const (
	blobProtocol = "/consilium/binary/1"
	blobTimeout  = 2 * time.Hour // 2 GB at 2.2 Mbit/s
	blobPoll     = 100 * time.Millisecond
)

// missingBlobs returns the binary files of a study that are not in this home.
func (s *Service) missingBlobs(spec *study.Study) []blob.Ref {
	return slices.DeleteFunc(spec.Blobs(), func(r blob.Ref) bool { return r.IsIn(s.hospital.Home) })
}

// checkBlobs refuses to propose a study whose binary files this hospital could not serve.
func (s *Service) checkBlobs(spec *study.Study) error {
	if missing := s.missingBlobs(spec); len(missing) > 0 {
		return fmt.Errorf("the node does not have %s of this study: put it beside the study file, and run `hospital-node study propose "+
			"FILE` on the node's machine", missing[0].Name)
	}
	return nil
}

// fetchBlobs fetches the missing binary files of the studies that this hospital has approved. A finished study needs them to predict.
func (s *Service) fetchBlobs(ctx context.Context) {
	for _, p := range s.book.Studies() {
		if s.fetching[p.ID] || p.State() == proposal.Over || !p.Approved().Has(s.hospital.Self) {
			continue
		}
		missing := s.missingBlobs(p.Spec)
		from := p.Approved().And(protocol.NewSet(s.hospital.Connected()...)).Parties()
		if len(missing) == 0 || len(from) == 0 {
			continue
		}
		if at := slices.Index(from, p.By); at > 0 { // the proposer is sure to have them
			from[0], from[at] = from[at], from[0]
		}

		s.download(ctx, p.ID, func() bool {
			for _, ref := range missing {
				s.fetchBlob(ctx, p, ref, from)
			}
			return len(s.missingBlobs(p.Spec)) == 0
		})
	}
}

// download runs one attempt to fetch something of a study in the background. After a failure it holds the study's next attempt back,
// for twice as long each time. The pause starts short, because the first attempts fail if the others have not heard of this
// hospital's approval yet.
func (s *Service) download(ctx context.Context, study protocol.Hash, attempt func() (complete bool)) {
	pause := min(max(2*s.pauses[study], blobPoll), retryAfter)
	s.fetching[study] = true
	s.pauses[study] = pause

	s.tasks.Go(func() {
		complete := attempt()
		if !complete {
			select {
			case <-ctx.Done():
			case <-time.After(pause):
			}
		}

		s.post(ctx, func() {
			delete(s.fetching, study)
			if complete {
				delete(s.pauses, study)
			}
		})
	})
}

// fetchBlob tries the hospitals in order until one has delivered the file. An error of the local disk ends the attempt.
func (s *Service) fetchBlob(ctx context.Context, p *proposal.Study, ref blob.Ref, from []protocol.Party) {
	hash, _ := hex.DecodeString(ref.SHA256) // was checked when the study was parsed
	for _, party := range from {
		err := s.fetch(ctx, party, blobProtocol, blobTimeout, slices.Concat(p.ID[:], hash), func(content io.Reader) error {
			return ref.Store(s.hospital.Home, content)
		})
		if err == nil {
			s.hospital.Logger.Info("fetched a file of a study", "study", p.Name, "file", ref.Name, "from", s.hospital.Name(party))
			return
		}

		if disk := (*os.PathError)(nil); errors.As(err, &disk) {
			s.hospital.Logger.Error("store a file of a study", "study", p.Name, "error", err)
			return
		}
		s.hospital.Logger.Debug("fetch a file of a study", "study", p.Name, "from", s.hospital.Name(party), "error", err)
	}
}

// awaitBlobs blocks until all binary files of a study are in the home.
func (s *Service) awaitBlobs(ctx context.Context, spec *study.Study) error {
	for len(s.missingBlobs(spec)) > 0 {
		select {
		case <-ctx.Done():
			return ctx.Err()
		case <-time.After(blobPoll):
		}
	}
	return nil
}

// serveBlob sends a binary file of a study to a hospital that has approved the study.
func (s *Service) serveBlob(ctx context.Context, stream network.Stream, from streams.Caller) error {
	var wanted protocol.Hash
	if _, err := io.ReadFull(stream, wanted[:]); err != nil {
		return err
	}

	var refs []blob.Ref
	err := s.call(ctx, func() error {
		if p := s.book.Study(from.Study); p != nil {
			refs = p.Spec.Blobs()
		}
		return nil
	})
	if err != nil {
		return err
	}
	at := slices.IndexFunc(refs, func(r blob.Ref) bool { return r.SHA256 == hex.EncodeToString(wanted[:]) })
	if at < 0 {
		return errors.New("it asks for a file that does not belong to the study")
	}

	file, err := os.Open(refs[at].In(s.hospital.Home))
	if err != nil {
		return err
	}
	defer file.Close()
	_ = stream.SetDeadline(time.Now().Add(blobTimeout))
	sent, err := io.Copy(stream, file)
	s.hospital.Traffic.StreamOut.Add(sent)
	return err
}

// addBlob stores an uploaded binary file of a study that is about to be proposed.
func (s *Service) addBlob(r *http.Request) (any, error) {
	query := r.URL.Query()
	size, err := strconv.ParseInt(query.Get("size"), 10, 64)
	ref := blob.Ref{Name: query.Get("name"), Size: size, SHA256: query.Get("sha256")}
	if err := errors.Join(err, ref.Check()); err != nil {
		return nil, err
	}

	err = ref.Store(s.hospital.Home, r.Body)
	if errors.Is(err, blob.ErrDiffers) {
		err = fmt.Errorf("%s has changed since the program was packed: run `hospital-node program check` again", ref.Name)
	}
	return ref, err
}

// sendBlobs uploads the binary files in a study's folder that the home does not have yet.
func (c *Client) sendBlobs(ctx context.Context, folder string, refs []blob.Ref) error {
	for _, ref := range refs {
		if ref.IsIn(c.home) {
			continue
		}
		file, err := os.Open(filepath.Join(folder, filepath.FromSlash(ref.Name)))
		if err != nil {
			return fmt.Errorf("a file of the study has to lie beside it: %w", err)
		}

		query := url.Values{"name": {ref.Name}, "size": {strconv.FormatInt(ref.Size, 10)}, "sha256": {ref.SHA256}}
		err = c.do(ctx, http.MethodPost, "/binaries?"+query.Encode(), io.NopCloser(file), &ref)
		if err := errors.Join(err, file.Close()); err != nil {
			return err
		}
	}
	return nil
}
