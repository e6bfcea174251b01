package datacmd

import (
	"context"
	"crypto/sha256"
	"encoding/hex"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"net/http"
	"os"
	"path/filepath"

	"consilium/internal/base/durable"
)

// This file downloads public data sets into files. A download is converted to the form that the project's tasks describe,
// checked against a SHA-256 that is part of the program, and put in place atomically: a file is there and right, or it is not
// there.

// maxBytes bounds a published file; the largest data set has 23 KB.
const maxBytes = 1 << 20

// fetched is a file that is in its place.
type fetched struct {
	File   string `json:"file"` // path
	Bytes  int64  `json:"bytes"`
	SHA256 string `json:"sha256"`
	Source string `json:"source"`
	Cached bool   `json:"already_there"` // it was here before, and right
}

// fetchSet downloads a file into a folder, which it creates if necessary. An existing file with the right checksum stays. One with another
// checksum is an [fs.ErrExist].
func fetchSet(ctx context.Context, f publicFile, dir string) (fetched, error) {
	result := fetched{File: filepath.Join(dir, f.Name), SHA256: f.SHA256, Source: f.URL}
	content, err := os.ReadFile(result.File)
	switch {
	case err == nil:
		if got := hash(content); got != f.SHA256 {
			return fetched{}, fmt.Errorf("%s: %w, but has different content: SHA-256 %s, expected %s; move it away, or name another folder",
				result.File, fs.ErrExist, got, f.SHA256)
		}
		result.Cached = true
	case errors.Is(err, fs.ErrNotExist):
		if content, err = download(ctx, f); err != nil {
			return fetched{}, err
		}
		if err := os.MkdirAll(dir, 0o755); err != nil {
			return fetched{}, err
		}
		if err := durable.WriteFile(result.File, content, 0o644); err != nil {
			return fetched{}, err
		}
	default:
		return fetched{}, err
	}
	result.Bytes = int64(len(content))
	return result, nil
}

// download gets a file's canonical form.
func download(ctx context.Context, f publicFile) ([]byte, error) {
	request, err := http.NewRequestWithContext(ctx, http.MethodGet, f.URL, nil)
	if err != nil {
		return nil, err
	}
	answer, err := http.DefaultClient.Do(request)
	if err != nil {
		return nil, err // names the address
	}
	defer answer.Body.Close()
	address := request.URL.Redacted()
	if answer.StatusCode != http.StatusOK {
		return nil, fmt.Errorf("get %s: the server answers %s", address, answer.Status)
	}

	content, err := io.ReadAll(io.LimitReader(answer.Body, maxBytes+1))
	if err != nil {
		return nil, fmt.Errorf("get %s: after %d bytes: %w", address, len(content), err)
	}
	if len(content) > maxBytes {
		return nil, fmt.Errorf("get %s: the file has more than %d bytes", address, maxBytes)
	}
	if hash(content) != f.SHA256 && f.Canonical != nil {
		content = f.Canonical(content)
	}
	if got := hash(content); got != f.SHA256 {
		return nil, fmt.Errorf("%s is not the file that the task was written for: SHA-256 %s, expected %s; nothing was kept", address,
			got, f.SHA256)
	}
	return content, nil
}

func hash(content []byte) string {
	sum := sha256.Sum256(content)
	return hex.EncodeToString(sum[:])
}
