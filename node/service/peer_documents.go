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
	"time"

	"github.com/libp2p/go-libp2p/core/network"

	"consilium/internal/base/words"
	"consilium/node/documents"
	"consilium/node/internal/streams"
	"consilium/node/proposal"
	"consilium/node/study"
	"consilium/protocol"
)

// The documents of a study are too large for its notice, which lists only their hashes. Each hospital fetches those that it lacks
// from any other, and refuses an approval until it has all.
const (
	documentProtocol = "/consilium/document/1"
	documentTimeout  = 5 * time.Minute
)

// Document is an attachment of a study, and whether this hospital has fetched it.
type Document struct {
	proposal.Document
	Here bool
}

func (s *Service) documentsOf(study *proposal.Study) (all []Document) {
	for _, d := range study.Documents {
		all = append(all, Document{d, s.documents.Has(d)})
	}
	return all
}

// Document opens an attachment that this hospital has.
func (s *Service) Document(d Document) (io.ReadSeekCloser, error) {
	return s.documents.Read(d.Document)
}

// fetchDocuments starts to download the missing documents of open studies.
func (s *Service) fetchDocuments(ctx context.Context) {
	for _, study := range s.book.Studies() {
		if study.State().Closed() || s.fetching[study.ID] {
			continue
		}
		missing := s.documents.Missing(study.Documents)
		from := s.hospital.Connected()
		if len(missing) == 0 || len(from) == 0 {
			continue
		}
		if at := slices.Index(from, study.By); at > 0 { // the proposer is sure to have them
			from[0], from[at] = from[at], from[0]
		}

		s.download(ctx, study.ID, func() bool {
			for _, d := range missing {
				s.fetchDocument(ctx, study.ID, d, from)
			}
			return len(s.documents.Missing(missing)) == 0
		})
	}
}

func (s *Service) fetchDocument(ctx context.Context, study protocol.Hash, d proposal.Document, from []protocol.Party) {
	for _, party := range from {
		err := s.askForDocument(ctx, party, study, d)
		if err == nil {
			return
		}
		s.hospital.Logger.Debug("get a document", "title", d.Title, "from", s.hospital.Name(party), "error", err)
	}
}

func (s *Service) askForDocument(ctx context.Context, party protocol.Party, study protocol.Hash, d proposal.Document) error {
	hash, err := hex.DecodeString(d.SHA256)
	if err != nil {
		return err
	}
	return s.fetch(ctx, party, documentProtocol, documentTimeout, append(study[:], hash...), func(content io.Reader) error {
		return s.documents.Take(d, content)
	})
}

// serveDocument sends a member a document that is attached to a known study.
func (s *Service) serveDocument(ctx context.Context, stream network.Stream, _ streams.Caller) error {
	var wanted [2]protocol.Hash // study and document
	for i := range wanted {
		if _, err := io.ReadFull(stream, wanted[i][:]); err != nil {
			return err
		}
	}

	var found *proposal.Study
	if err := s.call(ctx, func() error { found = s.book.Study(wanted[0]); return nil }); err != nil {
		return err
	}
	if found == nil {
		return errors.New("it asks for a document of a study that is not known here")
	}

	at := slices.IndexFunc(found.Documents, func(d proposal.Document) bool { return d.SHA256 == hex.EncodeToString(wanted[1][:]) })
	if at < 0 {
		return errors.New("it asks for a document that belongs to no study")
	}

	file, err := s.documents.Read(found.Documents[at])
	if err != nil {
		return err
	}
	defer file.Close()
	_, err = io.Copy(stream, file)
	return err
}

// checkDocuments returns an error if any of the documents is missing here, since nobody can have read it then.
func (s *Service) checkDocuments(all []proposal.Document) error {
	var titles []string
	for _, d := range s.documents.Missing(all) {
		titles = append(titles, d.Title)
	}
	if titles != nil {
		return fmt.Errorf("%s of this study %s not here yet. Approve it when another hospital is connected that has %s",
			words.And(titles), words.Plural(len(titles), "is", "are"), words.Plural(len(titles), "it", "them"))
	}
	return nil
}

// addDocument stores an uploaded document of a study that is about to be proposed.
func (s *Service) addDocument(r *http.Request) (any, error) {
	return s.documents.Add(r.URL.Query().Get("title"), r.Body)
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
