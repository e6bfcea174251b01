package service

import (
	"os"
	"path/filepath"
	"slices"

	"consilium/node/study"
	"consilium/node/study/blob"
	"consilium/node/study/proposal"
	"consilium/node/trainer"
	"consilium/protocol"
)

// A packed program is complete without the file of its untrained model, since each hospital's program can try to make that model.
// So a proposal that comes without the file, as one from standard input must, is not refused. Its approvers read a warning.

// initialOf returns the file of a study's untrained model, or nil.
func initialOf(spec *study.Study) *blob.Ref {
	if pack := packOf(spec); pack != nil {
		return pack.Initial
	}
	return nil
}

// blobsToSend returns the binary files of a study that was read from a folder, without an untrained model that is missing there.
func blobsToSend(spec *study.Study) []blob.Ref {
	initial := initialOf(spec)
	return slices.DeleteFunc(spec.Blobs(), func(ref blob.Ref) bool {
		_, err := os.Stat(filepath.Join(spec.Folder(), ref.Name))
		return initial != nil && ref == *initial && os.IsNotExist(err)
	})
}

// dropUnservableInitial takes an untrained model that this hospital could not serve out of a study that is about to be proposed.
func (s *Service) dropUnservableInitial(files map[string][]byte) {
	spec, err := (&proposal.Proposal{Files: files}).Parse(protocol.Hash{})
	if err != nil {
		return // the caller parses it again, and says what is wrong
	}
	if initial := initialOf(spec); initial == nil || !slices.Contains(s.attachments.MissingBlobs(spec), *initial) {
		return
	}

	if bundle, err := trainer.ParseBundle(files[spec.External.File]); err == nil {
		bundle.Initial = nil
		files[spec.External.File] = bundle.Encode()
	}
}
