package filekind

import (
	"bytes"
	"io"
	"os"
	"slices"
	"sync"
)

// Verdict is the outcome of inspecting a file.
type Verdict uint8

const (
	// Sound means that no fault was found. The pixels may still be corrupt.
	Sound Verdict = iota
	// Renamed is a sound picture with the extension of another picture format. Picture libraries go by the content, and read it.
	Renamed
	// Compressed is a sound DICOM file whose pixels pydicom reads only with a decoder beside it.
	Compressed
	// NoPixels is a sound DICOM object that is no image, such as a report or a presentation state.
	NoPixels
	Empty
	CutOff
	OtherKind
	Unreadable
)

// format recognises a file by its first bytes, and finds out whether its end is missing.
type format struct {
	extensions []string
	matches    func(head []byte) bool
	isCutOff   func(f *file) bool // nil for DICOM, of which inspectDICOM finds out more
}

var formats = []format{
	{[]string{"png"}, hasPrefix("\x89PNG\r\n\x1a\n"), cutPNG},
	{[]string{"jpg", "jpeg"}, hasPrefix("\xff\xd8\xff"), cutJPEG},
	{[]string{"tif", "tiff", "svs"}, hasPrefix("II*\x00", "MM\x00*", "II+\x00", "MM\x00+"), cutTIFF},
	{[]string{"bmp"}, hasPrefix("BM"), cutBMP},
	{[]string{"gif"}, hasPrefix("GIF87a", "GIF89a"), cutGIF},
	{[]string{"webp"}, isWebP, cutWebP},
	{[]string{"pgm", "ppm"}, hasPrefix("P1", "P2", "P3", "P4", "P5", "P6"), cutNetpbm},
	{[]string{DICOM, "dicom"}, isDICOM, nil},
	{[]string{"nii"}, isNIfTI, cutNIfTI},
	{[]string{"nii.gz"}, isCompressedNIfTI, cutCompressedNIfTI},
	{[]string{"npy"}, hasPrefix("\x93NUMPY"), cutNumPy},
}

func hasPrefix(signatures ...string) func([]byte) bool {
	return func(head []byte) bool {
		return slices.ContainsFunc(signatures, func(s string) bool { return bytes.HasPrefix(head, []byte(s)) })
	}
}

// Inspect checks a regular file against the format that an extension stands for. It usually reads only the first and the last few
// kilobytes. A file of an unknown format is sound unless it is empty.
func Inspect(path, extension string) Verdict {
	f, err := open(path)
	if err != nil {
		return Unreadable
	}
	defer f.close()

	verdict := f.inspect(extension)
	if f.failed {
		return Unreadable
	}
	return verdict
}

// IsDICOM reports whether a regular file has the preamble of DICOM part 10.
func IsDICOM(path string) (bool, error) {
	f, err := open(path)
	if err != nil {
		return false, err
	}
	defer f.close()
	return hasPreamble(f.head()), nil
}

func (f *file) inspect(extension string) Verdict {
	if f.size == 0 {
		return Empty
	}
	at := slices.IndexFunc(formats, func(one format) bool { return slices.Contains(one.extensions, extension) })
	if at < 0 {
		return Sound
	}

	verdict := Sound
	head := f.head()
	if !formats[at].matches(head) {
		// The content is not what the extension says. Only a picture in another picture format can still be read.
		at = slices.IndexFunc(formats, func(one format) bool { return slices.Contains(pictures, one.extensions[0]) && one.matches(head) })
		if at < 0 || !slices.Contains(pictures, extension) {
			return OtherKind
		}
		verdict = Renamed
	}

	if formats[at].isCutOff == nil {
		return inspectDICOM(f)
	}
	if formats[at].isCutOff(f) {
		return CutOff
	}
	return verdict
}

const windowSize = 4096

var windows = sync.Pool{New: func() any { return new([windowSize]byte) }}

// file reads a file through a window, so that the small reads of a parser cost few system calls.
type file struct {
	handle *os.File
	size   int64
	failed bool // a read has failed

	buffer *[windowSize]byte
	window []byte
	start  int64 // offset of the window
}

func open(path string) (*file, error) {
	handle, err := os.Open(path)
	if err != nil {
		return nil, err
	}
	info, err := handle.Stat()
	if err != nil {
		handle.Close()
		return nil, err
	}
	return &file{handle: handle, size: info.Size(), buffer: windows.Get().(*[windowSize]byte)}, nil
}

func (f *file) close() {
	windows.Put(f.buffer)
	f.handle.Close()
}

// at returns n bytes from an offset, or fewer at the end of the file. They are valid until the next read. n is at most windowSize.
func (f *file) at(offset int64, n int) []byte {
	if offset < 0 || offset >= f.size {
		return nil
	}

	end := min(offset+int64(n), f.size)
	if offset < f.start || end > f.start+int64(len(f.window)) {
		read, err := f.handle.ReadAt(f.buffer[:min(windowSize, f.size-offset)], offset)
		f.start = offset
		f.window = f.buffer[:read]
		f.failed = f.failed || err != nil
	}
	return f.window[offset-f.start : min(end-f.start, int64(len(f.window)))]
}

func (f *file) head() []byte { return f.at(0, windowSize) }

// endsWith reports whether a marker is the end of the file, apart from zeros that pad it.
func (f *file) endsWith(marker string) bool {
	return bytes.HasSuffix(bytes.TrimRight(f.at(max(0, f.size-512), 512), "\x00"), []byte(marker))
}

// contains reports whether a marker occurs at or after an offset.
func (f *file) contains(offset int64, marker string) bool {
	for ; offset < f.size && !f.failed; offset += int64(windowSize - len(marker)) { // windows overlap, so that none cuts the marker
		if bytes.Contains(f.at(offset, windowSize), []byte(marker)) {
			return true
		}
	}
	return false
}

func (f *file) reader() io.Reader { return io.NewSectionReader(f.handle, 0, f.size) }
