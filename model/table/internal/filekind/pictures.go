package filekind

import (
	"encoding/binary"
	"regexp"
	"strconv"
)

// This file has the checks that [Inspect] makes of picture formats. Each cut… function reports whether a file is truncated, as by an
// interrupted copy: its end marker is missing, or it is shorter than its header says.

func cutPNG(f *file) bool {
	const end = "IEND\xae\x42\x60\x82" // the last chunk and its checksum
	return !f.endsWith(end) && !f.contains(0, end)
}

// cutJPEG looks for the marker that ends the image. Cameras append data after that marker, and embed a thumbnail with a marker of its
// own in a segment before the first scan.
func cutJPEG(f *file) bool {
	const endOfImage, startOfScan = "\xff\xd9", 0xda
	if f.endsWith(endOfImage) {
		return false
	}

	// Skip the segments before the first scan by their lengths, and with them any thumbnail.
	offset := int64(2)
	for {
		segment := f.at(offset, 4)
		if len(segment) < 4 || segment[0] != 0xff || segment[1] == 0xff || segment[1] == startOfScan {
			return !f.contains(offset, endOfImage)
		}
		offset += 2 + int64(binary.BigEndian.Uint16(segment[2:]))
	}
}

func cutGIF(f *file) bool {
	const trailer = "\x00;"
	return !f.endsWith(trailer) && !f.contains(max(0, f.size-512), trailer)
}

func cutBMP(f *file) bool {
	head := f.head()
	// The smallest headers of a BMP file take 26 bytes. The file's size follows the two letters of its signature.
	return len(head) < 26 || int64(binary.LittleEndian.Uint32(head[2:])) > f.size
}

func isWebP(head []byte) bool {
	return len(head) >= 12 && string(head[:4]) == "RIFF" && string(head[8:12]) == "WEBP"
}

func cutWebP(f *file) bool {
	head := f.head()
	// RIFF gives the size of what follows its first 8 bytes.
	return len(head) < 12 || 8+int64(binary.LittleEndian.Uint32(head[4:])) > f.size
}

// netpbmHeader matches the header of a binary PGM or PPM file: width, height and largest value, with comments between them.
var netpbmHeader = regexp.MustCompile(`^P[56](?:\s|#.*\n)+(\d{1,6})(?:\s|#.*\n)+(\d{1,6})(?:\s|#.*\n)+(\d{1,5})\s`)

func cutNetpbm(f *file) bool {
	header := netpbmHeader.FindSubmatch(f.at(0, 512))
	if header == nil {
		return false
	}

	length := number(header[1]) * number(header[2])
	if header[0][1] == '6' { // P6 has three colour channels
		length *= 3
	}
	if number(header[3]) > 255 { // two bytes for each sample
		length *= 2
	}
	return int64(len(header[0]))+length > f.size
}

// number converts digits that a pattern has matched.
func number(digits []byte) int64 {
	n, _ := strconv.ParseInt(string(digits), 10, 64)
	return n
}

// cutTIFF checks that the first directory and its last strip or tile lie within the file. It does not examine BigTIFF.
func cutTIFF(f *file) bool {
	const stripOffsets, stripByteCounts, tileOffsets, tileByteCounts, entrySize, typeShort = 273, 279, 324, 325, 12, 3

	var order binary.ByteOrder = binary.LittleEndian
	if string(f.at(0, 2)) == "MM" {
		order = binary.BigEndian
	}
	beyond := false
	integer := func(offset, size int64) int64 {
		switch b := f.at(offset, int(size)); {
		case len(b) < int(size):
			beyond = true
			return 0
		case size == 2:
			return int64(order.Uint16(b))
		default:
			return int64(order.Uint32(b))
		}
	}
	if integer(2, 2) != 42 { // BigTIFF has 43
		return false
	}

	// end becomes the last offset plus the last byte count. An entry has a tag, a type, a count, and its values or, if they take more
	// than four bytes, their offset.
	var end int64
	directory := integer(4, 4)
	for i := range integer(directory, 2) {
		entry := directory + 2 + i*entrySize
		if tag := integer(entry, 2); tag != stripOffsets && tag != stripByteCounts && tag != tileOffsets && tag != tileByteCounts {
			continue
		}

		size := int64(4)
		count := integer(entry+4, 4)
		values := entry + 8
		if integer(entry+2, 2) == typeShort {
			size = 2
		}
		if count*size > 4 {
			values = integer(values, 4)
		}
		end += integer(values+(count-1)*size, size)
	}
	return beyond || end > f.size
}
