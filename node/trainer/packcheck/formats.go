package packcheck

import (
	"archive/tar"
	"archive/zip"
	"compress/gzip"
	"io"
	"iter"
	"path"
	"strings"
)

type format int

const (
	plainText format = iota
	workbook
	zipArchive
	gzipArchive
	tarArchive
	otherBinary
)

const tarMagicOffset = 257

func formatOf(name string, file *io.SectionReader) format {
	head := string(readUpTo(fromStart(file), 4096))
	isUTF16 := strings.HasPrefix(head, "\xff\xfe") || strings.HasPrefix(head, "\xfe\xff")

	switch {
	case isUTF16 || !strings.Contains(head, "\x00"):
		return plainText
	case strings.EqualFold(path.Ext(name), ".xlsx"):
		return workbook
	case strings.HasPrefix(head, "PK\x03\x04"):
		return zipArchive
	case strings.HasPrefix(head, "\x1f\x8b"):
		return gzipArchive
	case len(head) > tarMagicOffset && strings.HasPrefix(head[tarMagicOffset:], "ustar"):
		return tarArchive
	}
	return otherBinary
}

// members yields the name and content of each file in an archive, as far as the archive is intact.
func members(f format, name string, file *io.SectionReader) iter.Seq2[string, io.Reader] {
	return func(yield func(string, io.Reader) bool) {
		switch f {
		case zipArchive:
			walkZip(file, yield)
		case tarArchive:
			walkTar(file, yield)
		case gzipArchive:
			if r, err := gzip.NewReader(fromStart(file)); err == nil {
				yield(strings.TrimSuffix(name, ".gz"), r)
			}
		}
	}
}

func walkZip(file *io.SectionReader, yield func(string, io.Reader) bool) {
	archive, err := zip.NewReader(file, file.Size())
	if err != nil {
		return
	}

	for _, member := range archive.File {
		r, err := member.Open()
		if err != nil {
			continue
		}
		more := yield(member.Name, r)
		r.Close()
		if !more {
			return
		}
	}
}

func walkTar(file *io.SectionReader, yield func(string, io.Reader) bool) {
	archive := tar.NewReader(fromStart(file))
	for {
		header, err := archive.Next()
		if err != nil || !yield(header.Name, archive) {
			return
		}
	}
}

func fromStart(file *io.SectionReader) io.Reader { return io.NewSectionReader(file, 0, file.Size()) }

// readUpTo ignores errors, because the part of a damaged archive that can be read still has to be searched.
func readUpTo(r io.Reader, limit int64) []byte {
	data, _ := io.ReadAll(io.LimitReader(r, limit))
	return data
}
