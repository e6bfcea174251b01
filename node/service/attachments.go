package service

import (
	"bytes"
	"context"
	"encoding/hex"
	"os"
	"path/filepath"
	"slices"

	"consilium/internal/base/durable"
	"consilium/node"
	"consilium/node/results/modelfile"
	"consilium/node/study/documents"
	"consilium/node/study/proposal"
	"consilium/protocol"
)

// This file exchanges the files of a study that are too large for its proposal, which lists only their hashes.
//
// Documents go to every member, since people read them before they decide. Binary files, such as pretrained weights, travel only
// between hospitals that have approved the study. So nobody can fill another hospital's disk by proposing, and a hospital that rejects
// a study never has its weights.

// A request of either protocol is the study's ID and the file's SHA-256, and the response is the file.
const (
	documentProtocol = "/consilium/document/1"
	blobProtocol     = "/consilium/binary/1"
)

// attachments fetches, stores and serves the attachments of one hospital. It is safe for concurrent use.
type attachments struct {
	Documents *documents.Store

	hospital *node.Hospital
	find     func(context.Context, protocol.Hash) (*proposal.Study, error)
}

// newAttachments returns the exchange of a hospital. find returns the study with an ID, or an error if there is none.
func newAttachments(h *node.Hospital, find func(context.Context, protocol.Hash) (*proposal.Study, error)) *attachments {
	return &attachments{Documents: documents.Open(h.Home), hospital: h, find: find}
}

// Download returns a function that fetches what this hospital lacks of a study, or nil if there is nothing to fetch or nobody to ask.
// Download itself reads the study's statements, so only the owner of the book may call it. The function may run anywhere.
func (x *attachments) Download(p *proposal.Study) func(context.Context) (complete bool) {
	if download := x.downloadDocuments(p); download != nil {
		return download
	}
	return x.downloadBlobs(p)
}

// sources returns the connected hospitals of a set. The proposer comes first, since it is sure to have the files.
func (x *attachments) sources(p *proposal.Study, among protocol.Set) []protocol.Party {
	from := among.And(protocol.NewSet(x.hospital.Connected()...)).Parties()
	if at := slices.Index(from, p.By); at > 0 {
		from[0], from[at] = from[at], from[0]
	}
	return from
}

func request(p *proposal.Study, sha256 string) []byte {
	hash, _ := hex.DecodeString(sha256) // was checked when the proposal was parsed
	return slices.Concat(p.ID[:], hash)
}

// unsharedAttachments returns the paths of a study's attachments that no other of the given studies uses, and no study that was run by hand.
func unsharedAttachments(home string, p *proposal.Study, all []*proposal.Study) []string {
	own := pathsOf(home, p)
	for _, other := range all {
		if other.ID != p.ID {
			used := pathsOf(home, other)
			own = slices.DeleteFunc(own, func(path string) bool { return slices.Contains(used, path) })
		}
	}

	// A study that was run by hand is in no book. Its results have no study.json, and their program names what `predict` needs.
	programs, _ := durable.Glob(home, "results/*/"+modelfile.ProgramFile) // only a wrong pattern is an error
	for _, file := range programs {
		if _, err := os.Stat(filepath.Join(filepath.Dir(file), "study.json")); err == nil {
			continue
		}
		text, err := os.ReadFile(file)
		own = slices.DeleteFunc(own, func(path string) bool { return err != nil || bytes.Contains(text, []byte(filepath.Base(path))) })
	}
	return own
}

func pathsOf(home string, p *proposal.Study) (paths []string) {
	for _, d := range p.Documents {
		paths = append(paths, filepath.Join(home, documents.Folder, d.SHA256+".pdf"))
	}
	for _, ref := range p.Spec.Blobs() {
		paths = append(paths, ref.In(home))
	}
	return paths
}
