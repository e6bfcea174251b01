package filekind

import (
	"path"
	"slices"
	"strings"
)

// DICOM is the extension that stands for DICOM files that have none.
const DICOM = "dcm"

var (
	pictures = []string{"png", "jpg", "jpeg", "tif", "tiff", "bmp", "gif", "webp", "pgm", "ppm"}
	// builtIn are the extensions that the reader of consilium.fit opens.
	builtIn = slices.Concat(pictures, []string{DICOM, "dicom", "nii.gz", "nii", "npy"})
	known   = slices.Concat(builtIn, []string{"nrrd", "mha", "svs", "npz", "pt", "h5", "wav", "edf"})

	// familiar are further extensions that may be printed. Any other text after a dot could be part of a patient's name.
	familiar = strings.Fields(`heic heif avif jp2 jxl jfif dng cr2 cr3 nef arw raw psd svg mhd hdr img ndpi mrxs czi mat mp4 mov avi
		pdf txt csv tsv xls xlsx doc docx xml json yaml toml html md log py zip gz tar 7z rar exe dll lnk bak tmp part`)
)

// Among returns the first of the extensions with which a file's name ends, in any letter case, or "".
func Among(name string, extensions []string) string {
	for _, extension := range extensions {
		if dot := len(name) - len(extension) - 1; dot >= 0 && name[dot] == '.' && strings.EqualFold(name[dot+1:], extension) {
			return extension
		}
	}
	return ""
}

// Of returns the extension of an image, a volume, an array or a signal in lower case, and "" for any other file.
func Of(name string) string { return Among(name, known) }

// Known returns all extensions that Of recognises.
func Known() []string { return slices.Clone(known) }

// Printable returns a file's extension if that is a well-known one, and therefore reveals nothing about a patient. Otherwise it
// returns "".
func Printable(name string) string {
	if extension := Of(name); extension != "" {
		return extension
	}
	return Among(name, familiar)
}

// IsBuiltIn reports whether consilium.fit reads files with an extension by itself.
func IsBuiltIn(extension string) bool { return slices.Contains(builtIn, extension) }

// HasDICOMName reports whether a file is named as archives and scanners name DICOM files: IM0001, 1.2.840.10008.1 or 0001.IMA.
func HasDICOMName(name string) bool {
	extension := strings.ToLower(path.Ext(name))
	return len(extension) < 2 || extension[1] >= '0' && extension[1] <= '9' || extension == ".ima" || extension == ".dic"
}
