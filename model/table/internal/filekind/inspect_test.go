package filekind

import (
	"bytes"
	"compress/gzip"
	"encoding/binary"
	"image"
	"image/gif"
	"image/jpeg"
	"image/png"
	"math"
	"math/rand/v2"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"consilium/internal/test/require"
)

// pack concatenates texts, and integers in little-endian order.
func pack(parts ...any) (data []byte) {
	for _, part := range parts {
		if text, ok := part.(string); ok {
			part = []byte(text)
		}
		data, _ = binary.Append(data, binary.LittleEndian, part)
	}
	return data
}

// samples returns a sound file of each format, by a name with its extension. Each has about 10,000 bytes of pixels.
func samples(t testing.TB) map[string][]byte {
	grey := image.NewGray(image.Rect(0, 0, 100, 100))
	_, _ = rand.NewChaCha8([32]byte{}).Read(grey.Pix)
	pixels := grey.Pix
	size := uint32(len(grey.Pix))

	var asPNG, asJPEG, asGIF, compressed bytes.Buffer
	require.NoError(t, png.Encode(&asPNG, grey))
	require.NoError(t, jpeg.Encode(&asJPEG, grey, nil))
	require.NoError(t, gif.Encode(&asGIF, grey, nil))

	nifti := make([]byte, 352)
	copy(nifti, pack(uint32(348)))
	copy(nifti[40:], pack([]uint16{2, 100, 100}))
	copy(nifti[72:], pack(uint16(8)))
	copy(nifti[108:], pack(float32(352)))
	nifti = append(nifti, pixels...)
	w := gzip.NewWriter(&compressed)
	_, _ = w.Write(nifti) // a buffer takes everything
	require.NoError(t, w.Close())

	tag := func(group, element uint16) []uint16 { return []uint16{group, element} }
	dicom := func(syntax string, elements ...any) []byte {
		return pack(make([]byte, 128), "DICM", tag(2, 0x10), "UI", uint16(len(syntax)), syntax, pack(elements...))
	}
	const undefined, array = uint32(math.MaxUint32), "{'descr': '<u2', 'fortran_order': False, 'shape': (50, 100), }\n"

	return map[string][]byte{
		"a.png":         asPNG.Bytes(),
		"a.jpg":         asJPEG.Bytes(),
		"thumbnail.jpg": pack("\xff\xd8\xff\xe1\x00\x04\xff\xd9", asJPEG.Bytes()[2:], strings.Repeat("video", 200)),
		"a.gif":         asGIF.Bytes(),
		"a.bmp":         pack("BM", 54+size, make([]byte, 48), pixels),
		"a.webp":        pack("RIFF", 4+size, "WEBP", pixels),
		"a.pgm":         pack("P5\n# comment\n100 50\n65535\n", pixels),
		"a.tif": pack("II*\x00", uint32(8), uint16(2), []uint16{273, 4}, []uint32{1, 38}, []uint16{279, 4}, []uint32{1, size, 0},
			pixels),
		"a.npy":        pack("\x93NUMPY\x01\x00", uint16(len(array)), array, pixels),
		"a.nii":        nifti,
		"a.nii.gz":     compressed.Bytes(),
		"implicit.dcm": dicom("1.2.840.10008.1.2\x00", tag(0x7fe0, 0x10), size, pixels),
		"explicit.dcm": dicom("1.2.840.10008.1.2.1\x00", tag(8, 0x1140), "SQ\x00\x00", undefined, tag(0xfffe, 0xe0dd), uint32(0),
			tag(0x7fe0, 0x10), "OB\x00\x00", size, pixels),
		"fragments.dcm": dicom("1.2.840.10008.1.2.5\x00", tag(0x7fe0, 0x10), "OB\x00\x00", undefined, tag(0xfffe, 0xe000), size, pixels,
			tag(0xfffe, 0xe0dd), uint32(0)),
	}
}

func inspected(t testing.TB, path string, data []byte, extension string) Verdict {
	require.NoError(t, os.WriteFile(path, data, 0o600))
	return Inspect(path, extension)
}

func TestEveryFormat(t *testing.T) {
	path := filepath.Join(t.TempDir(), "file")
	for name, data := range samples(t) {
		for _, c := range []struct {
			data []byte
			want Verdict
		}{
			{data, Sound}, {pack(data, make([]byte, 100)), Sound}, {nil, Empty}, {data[:len(data)/2], CutOff}, {data[:200], CutOff},
			{[]byte("<html>Please log in</html>"), OtherKind},
		} {
			if got := inspected(t, path, c.data, Of(name)); got != c.want {
				t.Errorf("%s with %d of %d bytes: verdict %d, want %d", name, len(c.data), len(data), got, c.want)
			}
		}
	}
}

func TestContentOfAnotherFormat(t *testing.T) {
	path := filepath.Join(t.TempDir(), "file")
	all := samples(t)
	for _, c := range []struct {
		content, extension string
		want               Verdict
	}{{"a.jpg", "png", Renamed}, {"a.png", "dcm", OtherKind}, {"explicit.dcm", "png", OtherKind}, {"a.nii", "nii.gz", OtherKind}} {
		if got := inspected(t, path, all[c.content], c.extension); got != c.want {
			t.Errorf("%s as %s: verdict %d, want %d", c.content, c.extension, got, c.want)
		}
	}
}

func TestDICOMThatNeedsADecoderOrHasNoPixels(t *testing.T) {
	path := filepath.Join(t.TempDir(), "file")
	all := samples(t)
	jpeg := bytes.Replace(all["fragments.dcm"], pack(uint16(20), "1.2.840.10008.1.2.5\x00"), pack(uint16(22), "1.2.840.10008.1.2.4.70"), 1)
	report := bytes.Replace(all["explicit.dcm"], pack([]uint16{0x7fe0, 0x10}), pack([]uint16{0x42, 0x11}), 1)

	for want, data := range map[Verdict][]byte{Compressed: jpeg, NoPixels: report, CutOff: jpeg[:1000]} {
		if got := inspected(t, path, data, DICOM); got != want {
			t.Errorf("verdict %d, want %d", got, want)
		}
	}
}

func FuzzInspect(f *testing.F) {
	for name, data := range samples(f) {
		f.Add(data[:400], Of(name))
	}
	f.Fuzz(func(t *testing.T, data []byte, extension string) {
		got := inspected(t, filepath.Join(t.TempDir(), "file"), data, extension)
		if got == Unreadable || (got == Empty) != (len(data) == 0) {
			t.Errorf("verdict %d", got)
		}
	})
}
