package filekind

import (
	"bytes"
	"compress/gzip"
	"encoding/binary"
	"io"
	"math"
	"regexp"
	"slices"
	"strings"
)

// This file has the checks that [Inspect] makes of DICOM, NIfTI and NumPy files. Each compares the length that the header promises with
// the size of the file.

// preambleSize covers the 128 free bytes with which a DICOM file begins, and the signature DICM.
const preambleSize = 132

func hasPreamble(head []byte) bool {
	return len(head) >= preambleSize && string(head[128:preambleSize]) == "DICM"
}

// isDICOM also accepts a bare data set, which begins with an element of group 2 or 8.
func isDICOM(head []byte) bool { return hasPreamble(head) || hasPrefix("\x02\x00", "\x08\x00")(head) }

// longVRs are the value representations whose length takes four bytes (DICOM PS3.5, 7.1.2).
var longVRs = strings.Fields("OB OD OF OL OV OW SQ SV UC UN UR UT UV")

// jpegSyntaxes begins the transfer syntaxes of JPEG, JPEG-LS, JPEG 2000 and video. pydicom decodes the only other compression, RLE, itself.
const jpegSyntaxes = "1.2.840.10008.1.2.4."

// The pixels of an image are in one of three elements: as float32, as float64 or as integers.
const pixelGroup = 0x7fe0

var pixelElements = []uint16{0x0008, 0x0009, 0x0010}

// inspectDICOM skips from data element to data element by their lengths until it has passed the pixels. It returns Sound for a file that
// it cannot parse: one without a preamble, a big-endian or deflated data set, or a sequence of unknown value representation.
func inspectDICOM(f *file) Verdict {
	const metaGroup, transferSyntax, itemGroup, item, undefined = 0x0002, 0x0010, 0xfffe, 0xe000, math.MaxUint32
	if !hasPreamble(f.head()) {
		return Sound
	}

	offset := int64(preambleSize)
	nesting := 0
	syntax := ""
	hasPixels := false
	for offset < f.size {
		header := f.at(offset, 12)
		if len(header) < 8 {
			if syntax == "" {
				return Sound
			}
			return CutOff
		}
		group := binary.LittleEndian.Uint16(header)
		element := binary.LittleEndian.Uint16(header[2:])
		vr := string(header[4:6])

		// These two transfer syntaxes are explicit big-endian and deflated.
		if group != metaGroup && (syntax == "" || syntax == "1.2.840.10008.1.2.2" || syntax == "1.2.840.10008.1.2.1.99") {
			return Sound
		}

		// Items, and all elements in the syntax "implicit VR little-endian", have a four-byte length and no value representation (VR).
		var length uint32
		switch implicit := group == itemGroup || group != metaGroup && syntax == "1.2.840.10008.1.2"; {
		case implicit:
			length = binary.LittleEndian.Uint32(header[4:])
			offset += 8
			vr = ""
		case min(vr[0], vr[1]) < 'A' || max(vr[0], vr[1]) > 'Z':
			return Sound
		case !slices.Contains(longVRs, vr):
			length = uint32(binary.LittleEndian.Uint16(header[6:]))
			offset += 8
		case len(header) < 12:
			return CutOff
		default:
			length = binary.LittleEndian.Uint32(header[8:])
			offset += 12
		}

		// nesting counts the open sequences and items of undefined length, each of which a delimiter closes. Pixels within one, such as
		// an icon, are not the image.
		hasPixels = hasPixels || nesting == 0 && group == pixelGroup && slices.Contains(pixelElements, element)

		switch {
		case length == undefined && vr == "UN":
			return Sound
		case length == undefined:
			nesting++
			continue
		case group == itemGroup && element != item: // a delimiter
			nesting--
		case group == metaGroup && element == transferSyntax:
			syntax = string(bytes.TrimRight(f.at(offset, int(min(length, 64))), "\x00 "))
		}
		offset += int64(length)
		if hasPixels && nesting == 0 { // what follows the pixels does not matter
			break
		}
	}

	switch {
	case offset > f.size || nesting > 0:
		return CutOff
	case !hasPixels:
		return NoPixels
	case strings.HasPrefix(syntax, jpegSyntaxes):
		return Compressed
	}
	return Sound
}

// Sizes of the headers of NIfTI-1 and NIfTI-2, which are also their first field.
const nifti1, nifti2 = 348, 540

// niftiOrder returns the byte order of a NIfTI header, or nil for other data.
func niftiOrder(head []byte) binary.ByteOrder {
	for _, order := range []binary.ByteOrder{binary.LittleEndian, binary.BigEndian} {
		if len(head) >= 4 && (order.Uint32(head) == nifti1 || order.Uint32(head) == nifti2) {
			return order
		}
	}
	return nil
}

func isNIfTI(head []byte) bool { return niftiOrder(head) != nil }

// niftiSize returns the size that a NIfTI file needs at least. For NIfTI-2 that is only its header.
func niftiSize(head []byte) float64 {
	order := niftiOrder(head)
	if order == nil || len(head) < nifti1 {
		return nifti1
	}
	if order.Uint32(head) == nifti2 {
		return nifti2
	}

	// These are offsets of the header's fields. dim holds the number of dimensions, and then their lengths.
	const dim, bitpix, voxOffset = 40, 72, 108
	size := float64(order.Uint16(head[bitpix:])) / 8
	for i := range min(7, int(order.Uint16(head[dim:]))) {
		size *= float64(order.Uint16(head[dim+2+2*i:]))
	}
	return size + float64(math.Float32frombits(order.Uint32(head[voxOffset:])))
}

func cutNIfTI(f *file) bool { return niftiSize(f.head()) > float64(f.size) }

// gunzipHeader returns the start of compressed data, as far as a NIfTI-1 header goes.
func gunzipHeader(compressed []byte) []byte {
	r, err := gzip.NewReader(bytes.NewReader(compressed))
	if err != nil {
		return nil
	}
	header := make([]byte, nifti1)
	n, _ := io.ReadFull(r, header) // a short header is the caller's finding
	return header[:n]
}

func isCompressedNIfTI(head []byte) bool {
	header := gunzipHeader(head)
	// A gzip file of which too little can be unpacked passes, so that it is reported as cut off and not as another kind.
	return isNIfTI(header) || len(header) < 4 && bytes.HasPrefix(head, []byte("\x1f\x8b"))
}

// cutCompressedNIfTI compares the length in gzip's trailer with the header's. It decompresses the file only if they differ, as they
// also do when it has several members.
func cutCompressedNIfTI(f *file) bool {
	size := niftiSize(gunzipHeader(f.head()))
	if trailer := f.at(f.size-4, 4); len(trailer) == 4 && float64(binary.LittleEndian.Uint32(trailer)) == size {
		return false
	}

	r, err := gzip.NewReader(f.reader())
	if err != nil {
		return true
	}
	_, err = io.CopyN(io.Discard, r, int64(min(size, 1<<40)))
	return err != nil
}

var (
	numpyHeader = regexp.MustCompile(`'descr': '[<>|=][biufc](\d+)'.*'shape': \(([\d, ]*)\)`)
	digits      = regexp.MustCompile(`\d+`)
)

// cutNumPy compares the file's size with that of the header plus the item size times the product of the shape.
func cutNumPy(f *file) bool {
	head := f.head()
	if len(head) < 12 {
		return true
	}

	// The length of the header follows the signature and the version: two bytes in version 1, and four later.
	start := 10 + int64(binary.LittleEndian.Uint16(head[8:]))
	if version := head[6]; version > 1 {
		start = 12 + int64(binary.LittleEndian.Uint32(head[8:]))
	}

	var size float64
	if header := numpyHeader.FindSubmatch(head[:min(start, int64(len(head)))]); header != nil {
		size = float64(number(header[1]))
		for _, length := range digits.FindAll(header[2], -1) {
			size *= float64(number(length))
		}
	}
	return float64(start)+size > float64(f.size)
}
