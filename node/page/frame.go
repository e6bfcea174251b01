package page

import (
	"bytes"
	"cmp"
	"embed"
	"fmt"
	"html/template"
	"net/http"
	"slices"
	"strings"
	"unicode"

	"consilium/internal/base/htmlpage"
	"consilium/internal/base/words"
	"consilium/node"
	"consilium/node/service"
	"consilium/node/store"
)

//go:embed views/*.html.tmpl
var viewFiles embed.FS

var views = template.Must(template.New("").Funcs(htmlpage.Functions).ParseFS(viewFiles, "views/*.html.tmpl"))

// frame is the data of the layout that surrounds every view.
type frame struct {
	Status     int    // of the response; 0: 200
	Title      string // the first sentence of the page
	Kicker     *place // a small line above it, often a link back
	Tab        string // now, studies, hospitals or record
	Alone      bool   // nothing stands beside the text
	Hospital   string
	Federation string
	Who        visitor
	Version    string // of what the page shows
	Waiting    int    // studies that wait for this hospital's decision
	Warning    string // about the disk or about evidence, or empty
	Main       template.HTML
}

// place is a link, or a text where Href is empty.
type place struct{ Text, Href string }

// Live reports whether the page reloads itself periodically in a browser without scripts. Only pages without a form do.
func (f frame) Live() bool { return f.Tab == "now" || f.Tab == "hospitals" }

// ownName returns this hospital's name, as people write it.
func (p *Server) ownName() string { return words.Name(p.hospital.Name(p.hospital.Self)) }

// write writes a view in its frame.
func (p *Server) write(w http.ResponseWriter, view string, f frame, body any) error {
	f.Hospital = p.ownName()
	f.Federation = p.hospital.Roster.Federation
	if f.Who.Name != "" {
		all, err := p.service.List(p.hospital.Life())
		if err != nil {
			return err
		}
		f.Version = p.version(all)
		f.Warning = describeHome(p.hospital.Home)
		f.Waiting = len(slices.DeleteFunc(all, func(l service.Listed) bool { return !l.AwaitsDecision() }))
	}

	// Both templates are rendered into memory, so that an error leaves no half-written page.
	var main, all bytes.Buffer
	if err := views.ExecuteTemplate(&main, view, body); err != nil {
		return fmt.Errorf("write the page: %w", err)
	}
	f.Main = template.HTML(main.String()) // its texts are escaped
	if err := views.ExecuteTemplate(&all, "frame.html.tmpl", f); err != nil {
		return fmt.Errorf("write the page: %w", err)
	}

	w.Header().Set("Content-Type", "text/html; charset=utf-8")
	w.WriteHeader(cmp.Or(f.Status, http.StatusOK))
	_, err := w.Write(replaceControls(all.Bytes()))
	return err
}

// describeHome returns the warning that every tab shows, or "".
func describeHome(home string) string {
	return strings.TrimSpace(describeDisk(home) + " " + describeEvidence(home))
}

// describeEvidence names the hospitals against which a home has proof, or returns "".
func describeEvidence(home string) string {
	var names []string
	for _, f := range store.EvidencePerHospital(home) {
		names = append(names, words.Name(f.Hospital))
	}
	if names == nil {
		return ""
	}

	return fmt.Sprintf("There is evidence that messages from %s broke the rules of a study. "+
		"The cause may be cheating, a stolen key, or a computer that was copied or restored.", words.And(names))
}

// describeDisk returns the warning of a full disk, or "". Unlike the operator's warning it has no figure, so it rarely changes.
func describeDisk(home string) string {
	switch {
	case node.IsDiskFull(home):
		return "The disk of this program is full. Until there is room, decisions and studies may fail here."
	case node.DiskWarning(home) != "":
		return "The disk of this program is nearly full."
	}
	return ""
}

// replaceControls replaces control and bidirectional characters, with which another hospital's text could disguise what an approver reads.
func replaceControls(html []byte) []byte {
	return bytes.Map(func(r rune) rune {
		if r != '\n' && r != '\t' && (unicode.Is(unicode.Cc, r) || unicode.Is(unicode.Bidi_Control, r)) {
			return unicode.ReplacementChar
		}
		return r
	}, html)
}

// sentence ends a text with a full stop.
func sentence(text string) string {
	if text = strings.TrimSpace(text); text == "" || strings.ContainsAny(text[len(text)-1:], ".!?") {
		return text
	}
	return words.Capital(text) + "."
}
