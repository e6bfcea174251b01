package durable

import "regexp"

// temporaryName matches the names that writeTemporary gets from os.CreateTemp, whose random part is a 32-bit number.
var temporaryName = regexp.MustCompile(`^\.(.+)\.[0-9]{1,10}$`)

// TargetOf reports whether a base name has the form of a temporary file of [WriteFiles], and returns the name that the file was to
// get. A crash leaves such files behind. People name files so, too: the caller has to know that the target is its own.
func TargetOf(temporary string) (target string, ok bool) {
	if match := temporaryName.FindStringSubmatch(temporary); match != nil {
		return match[1], true
	}
	return "", false
}
