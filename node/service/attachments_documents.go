package service

import (
	"context"
	"encoding/hex"
	"errors"
	"fmt"
	"io"
	"net/http"
	"slices"
	"time"

	"github.com/libp2p/go-libp2p/core/network"

	"consilium/internal/base/words"
	"consilium/node/streams"
	"consilium/node/study/proposal"
	"consilium/protocol"
)

const documentTimeout = 5 * time.Minute

// downloadDocuments is Download for documents, which only an open study needs.
func (x *attachments) downloadDocuments(p *proposal.Study) func(context.Context) bool {
	if p.State().Closed() {
		return nil
	}
	missing := x.Documents.Missing(p.Documents)
	from := x.sources(p, protocol.AllOf(x.hospital.Parties()))
	if len(missing) == 0 || len(from) == 0 {
		return nil
	}

	return func(ctx context.Context) bool {
		for _, d := range missing {
			x.fetchDocument(ctx, p, d, from)
		}
		return len(x.Documents.Missing(missing)) == 0
	}
}

// fetchDocument tries the hospitals in order until one has delivered the document.
func (x *attachments) fetchDocument(ctx context.Context, p *proposal.Study, d proposal.Document, from []protocol.Party) {
	for _, party := range from {
		err := streams.Fetch(ctx, x.hospital, party, documentProtocol, documentTimeout, request(p, d.SHA256), func(content io.Reader) error {
			return x.Documents.Take(d, content)
		})
		if err == nil {
			return
		}
		x.hospital.Logger.Debug("get a document", "title", d.Title, "from", x.hospital.Name(party), "error", err)
	}
}

// ServeDocument sends a member a document that is attached to a known study.
func (x *attachments) ServeDocument(ctx context.Context, stream network.Stream, _ streams.Caller) error {
	var wanted [2]protocol.Hash // study and document
	for i := range wanted {
		if _, err := io.ReadFull(stream, wanted[i][:]); err != nil {
			return err
		}
	}

	found, err := x.find(ctx, wanted[0])
	if err != nil {
		return err
	}

	at := slices.IndexFunc(found.Documents, func(d proposal.Document) bool { return d.SHA256 == hex.EncodeToString(wanted[1][:]) })
	if at < 0 {
		return errors.New("it asks for a document that belongs to no study")
	}

	file, err := x.Documents.Read(found.Documents[at])
	if err != nil {
		return err
	}
	defer file.Close()
	_, err = io.Copy(stream, file)
	return err
}

// CheckDocuments returns an error if any of the documents is missing here, since nobody can have read it then.
func (x *attachments) CheckDocuments(all []proposal.Document) error {
	var titles []string
	for _, d := range x.Documents.Missing(all) {
		titles = append(titles, d.Title)
	}
	if titles != nil {
		return fmt.Errorf("%s of this study %s not here yet. Try again once a hospital that has %s is connected",
			words.And(titles), words.Plural(len(titles), "is", "are"), words.Plural(len(titles), "it", "them"))
	}
	return nil
}

// AddDocument stores an uploaded document of a study that is about to be proposed.
func (x *attachments) AddDocument(r *http.Request) (any, error) {
	return x.Documents.Add(r.URL.Query().Get("title"), r.Body)
}
