package table

import (
	"bytes"
	"slices"
	"strings"

	"golang.org/x/text/encoding/unicode"
)

// This file reads snapshots by the rules under which they were taken, or under which their study began.

// decodeUnchecked is [decode] for a snapshot of a release up to 0.17.0, in which a byte order mark overrides nothing, and damaged UTF-8
// becomes U+FFFD. Patients are known by a hash of their cells, so these must not change.
func decodeUnchecked(data []byte, name string) (text []byte, err error) {
	named, err := LookupEncoding(name)
	if named == unicode.UTF8 {
		text = bytes.ToValidUTF8(data, []byte("\ufffd"))
	} else if err == nil {
		text, err = named.NewDecoder().Bytes(data)
	}
	return bytes.TrimPrefix(text, []byte("\ufeff")), err
}

// TextOf returns the undecoded text in a file, which may be compressed. It returns nil for a workbook, and for a damaged archive.
func TextOf(data []byte) []byte {
	data, err := unpack(data, &Mapping{})
	if err != nil || isWorkbook(data) {
		return nil
	}
	return data
}

// columnsByName pairs columns by the rules before [ByCloseness]. It returns those with a target's name in any letter case, or else
// those from which its variable was drafted.
func (o *loader) columnsByName(t *target) []int {
	named := o.sheet.columns[t.name]
	if named == nil {
		named = o.sheet.columnsWhere(func(header string) bool { return FoldCase(header) == FoldCase(t.name) })
	}
	if t.variable == nil {
		return named
	}

	isNamed := func(at int) bool { return slices.Contains(named, at) }
	ownsNamed := func(twin Variable) bool {
		return twin.Name != t.name && slices.ContainsFunc(o.sheet.originsOf(&twin), isNamed)
	}
	origins := o.sheet.originsOf(t.variable)
	if origins != nil && !slices.Equal(origins, named) && (named == nil || slices.ContainsFunc(o.dictionary.Variables, ownsNamed)) {
		return origins
	}
	return named
}

func (s *sheet) originsOf(v *Variable) []int {
	name := VariableName(v.Name)
	firstWord, _, _ := strings.Cut(v.Label, " ")
	where := func(fits func(Heading) bool) []int {
		return s.columnsWhere(func(header string) bool {
			if v.Label == "" || !strings.Contains(header, firstWord) { // which saves parsing it
				return false
			}
			h := ParseHeading(header)
			return (h.Label == v.Label || header == v.Label) && fits(h)
		})
	}

	exact := where(func(h Heading) bool {
		return (h.Name == name || h.Name == WithoutTwinNumber(name)) && (h.Unit == v.Unit || v.File != nil)
	})
	if exact != nil {
		return exact
	}
	return where(func(h Heading) bool { return h.Name == name && h.Unit == "" })
}

func (s *sheet) columnsWhere(is func(header string) bool) (columns []int) {
	for at, header := range s.names {
		if is(header) {
			columns = append(columns, at)
		}
	}
	return columns
}
