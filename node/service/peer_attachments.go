package service

import (
	"context"
	"errors"
	"fmt"
	"io"
	"net/http"
	"net/url"
	"os"
	"path/filepath"
	"strconv"
	"time"

	"consilium/internal/base/clock"
	"consilium/node/study"
	"consilium/node/study/blob"
	"consilium/node/study/documents"
	"consilium/node/study/proposal"
	"consilium/protocol"
)

// Document is an attachment of a study, and whether this hospital has fetched it.
type Document struct {
	proposal.Document
	Here bool
}

func (s *Service) documentsOf(study *proposal.Study) (all []Document) {
	for _, d := range study.Documents {
		all = append(all, Document{d, s.attachments.Documents.Has(d)})
	}
	return all
}

// Document opens an attachment that this hospital has.
func (s *Service) Document(d Document) (io.ReadSeekCloser, error) {
	return s.attachments.Documents.Read(d.Document)
}

// findByID returns a study of this epoch to a goroutine other than the main loop.
func (s *Service) findByID(ctx context.Context, id protocol.Hash) (*proposal.Study, error) {
	var found *proposal.Study
	if err := s.inspect(ctx, func() error { found = s.book.Study(id); return nil }); err != nil {
		return nil, err
	}
	if found == nil {
		return nil, errors.New("the study is not known here")
	}
	return found, nil
}

// fetchAttachments starts to download the documents and binary files that this hospital lacks.
func (s *Service) fetchAttachments(ctx context.Context) {
	for _, p := range s.book.Studies() {
		if s.fetching[p.ID] {
			continue
		}
		if fetch := s.attachments.Download(p); fetch != nil && !s.lifeOf(p).IsDeleted() {
			s.download(ctx, p, func() bool { return fetch(ctx) })
		}
	}
}

const minDownloadPause = 100 * time.Millisecond

// download runs one attempt to fetch something of a study in the background. After a failure it holds the study's next attempt back,
// for twice as long each time. The pause starts short, because the first attempts fail if the others have not heard of this
// hospital's approval yet.
func (s *Service) download(ctx context.Context, p *proposal.Study, attempt func() (complete bool)) {
	pause := min(max(2*s.pauses[p.ID], minDownloadPause), retryAfter)
	s.fetching[p.ID] = true
	s.pauses[p.ID] = pause

	s.tasks.Go(func() {
		complete := attempt()
		if !complete {
			clock.Sleep(ctx, pause)
		}

		s.post(ctx, func() {
			delete(s.fetching, p.ID)
			if life := s.lifeOf(p); life.IsDeleted() { // during the download
				life.CleanAgain()
			}
			if complete {
				delete(s.pauses, p.ID)
			}
		})
	})
}

// SendDocuments uploads the documents and binary files that a study file names, before it is proposed. lacks lists the information
// that approvers will expect and the study omits.
func (c *Client) SendDocuments(ctx context.Context, file string) (lacks []string, err error) {
	s, err := study.Read(file)
	if err != nil {
		return nil, err
	}

	list, paths, err := documents.Attached(filepath.Dir(file), s)
	for i, d := range list {
		data, sendErr := os.ReadFile(paths[i])
		if sendErr == nil {
			sendErr = c.do(ctx, http.MethodPost, "/documents?title="+url.QueryEscape(d.Title), data, &d)
		}
		err = errors.Join(err, sendErr)
	}
	return s.Lacks(), errors.Join(err, c.sendBlobs(ctx, s.Folder(), blobsToSend(s)))
}

// sendBlobs uploads the binary files in a study's folder that the home does not have yet.
func (c *Client) sendBlobs(ctx context.Context, folder string, refs []blob.Ref) error {
	for _, ref := range refs {
		if ref.IsIn(c.home) {
			continue
		}
		file, err := os.Open(filepath.Join(folder, filepath.FromSlash(ref.Name)))
		if err != nil {
			return fmt.Errorf("the files that a study names must be in the same folder as the study file: %w", err)
		}

		query := url.Values{"name": {ref.Name}, "size": {strconv.FormatInt(ref.Size, 10)}, "sha256": {ref.SHA256}}
		err = c.do(ctx, http.MethodPost, "/binaries?"+query.Encode(), io.NopCloser(file), &ref)
		if err := errors.Join(err, file.Close()); err != nil {
			return err
		}
	}
	return nil
}
