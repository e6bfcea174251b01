package htmlpage

import (
	_ "embed"
	"html/template"
	"math"
	"strings"
)

// Graph is a drawing of hospitals on a circle, with their connections.
type Graph struct {
	Says  string // what it shows, for screen readers
	Peers []Peer // clockwise from the top
	Links []Link
}

// Condition says how a peer is drawn.
type Condition string

// The conditions of a peer.
const (
	Online   Condition = "online"
	Impaired Condition = "impaired" // it runs, and its line is bad
	Offline  Condition = "offline"
)

// Peer is a hospital in a [Graph].
type Peer struct {
	Name, Note string // the note stands below the name where there is room
	Condition  Condition
	Progress   float64 // the share of its ring that is filled, from 0 to 1
	Selected   bool
	Href       string // where a click leads, or empty

	// Post identifies a message that it has just sent, or is empty. A browser that updates the drawing in place shows each new
	// one travelling along the peer's links, once.
	Post string
}

// Link connects two peers, by their indices.
type Link struct {
	A, B    int
	Relayed bool
}

// The drawing has no inline styles, which the pages forbid. Sizes are in the units of its viewBox.
const (
	graphWidth, graphHeight = 400.0, 360.0

	maxPeerRadius = 25.0
	maxNotes      = 8  // peers whose notes fit
	maxNames      = 24 // peers whose names fit; more have only a tooltip
	maxNameLength = 12
)

//go:embed graph.html.tmpl
var graphText string

var graphTemplate = template.Must(template.New("graph").Parse(graphText))

type point struct{ X, Y float64 }

type placedPeer struct {
	Peer
	point
	Label, Anchor string
	LabelAt       point // from the centre of the peer
	Percent       int
	Reaches       []point // the other ends of its links, along which its posts travel
}

type placedLink struct {
	From, To point
	Relayed  bool
}

// HTML returns the drawing as SVG, for a page with the style sheet [Style].
func (g Graph) HTML() (template.HTML, error) {
	n := len(g.Peers)
	// orbit is the radius of the circle. Without names around it, it can fill the drawing.
	orbit := 118.0
	if n > maxNames {
		orbit = 165
	}

	// A peer's diameter is at most 60 % of its share of the orbit, so that neighbours do not touch.
	radius := min(maxPeerRadius, 0.3*2*math.Pi*orbit/float64(max(n, 1)))

	peers := make([]placedPeer, n)
	for i, p := range g.Peers {
		sin, cos := math.Sincos(2 * math.Pi * float64(i) / float64(n))
		peers[i] = placedPeer{
			Peer:    p,
			point:   point{tenths(graphWidth/2 + orbit*sin), tenths(graphHeight/2 - orbit*cos)},
			Percent: int(101 * p.Progress), // a full ring overlaps, or it would show a seam
		}
		if n <= maxNames {
			peers[i].placeLabel(point{sin, -cos}, radius, n <= maxNotes)
		}
	}

	var links []placedLink
	for _, l := range g.Links {
		a, b := &peers[l.A], &peers[l.B]
		links = append(links, placedLink{a.point, b.point, l.Relayed})
		a.Reaches, b.Reaches = append(a.Reaches, b.point), append(b.Reaches, a.point)
	}

	var svg strings.Builder
	err := graphTemplate.Execute(&svg, map[string]any{
		"Says": g.Says, "Peers": peers, "Links": links, "Dense": n > maxNotes,
		"Radius": tenths(radius), "Halo": tenths(radius * 1.3), "Scale": tenths(10*radius/maxPeerRadius) / 10,
	})
	return template.HTML(svg.String()), err // the template has escaped it
}

// placeLabel puts the name outside the circle, where no link crosses it. outward is the unit vector from the circle's centre.
func (p *placedPeer) placeLabel(outward point, radius float64, withNote bool) {
	p.Label = p.Name
	p.Anchor = "middle"
	if len([]rune(p.Name)) > maxNameLength {
		p.Label = string([]rune(p.Name)[:maxNameLength-1]) + "…"
	}

	if withNote { // two centred lines, above or below
		p.LabelAt = point{tenths(12 * outward.X), radius + 21}
		if outward.Y < -0.4 {
			p.LabelAt.Y = -radius - 26
		}
		return
	}

	p.LabelAt = point{tenths((radius + 8) * outward.X), tenths((radius+13)*outward.Y + 4)}
	if outward.X > 0.2 {
		p.Anchor = "start"
	} else if outward.X < -0.2 {
		p.Anchor = "end"
	}
}

func tenths(x float64) float64 { return math.Round(10*x) / 10 }
