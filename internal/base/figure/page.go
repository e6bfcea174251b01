package figure

import (
	"fmt"
	"image/color"
	"regexp"
	"slices"
	"strconv"
	"strings"

	"gonum.org/v1/plot"
	"gonum.org/v1/plot/plotter"
	"gonum.org/v1/plot/vg"
	"gonum.org/v1/plot/vg/draw"
)

// This file adapts a figure to a web page (Figure.OnPage), and draws the table under its axis and the bands around its curves.

// A figure on a page has the width of a phone's screen, so that its letters can be read there.
const (
	pageWidth  = 380
	pageHeight = 260
)

func (f Figure) size() (width, height vg.Length) {
	if !f.OnPage {
		return Width, Height
	}
	height = pageHeight
	if f.Below != nil {
		height += f.Below.height()
	}
	return pageWidth, height
}

// These patterns turn inline styles, which a page may forbid, into attributes.
var (
	styles   = regexp.MustCompile(`\s*style="([^"]*)"`)
	property = regexp.MustCompile(`\s*([a-z-]+):([^;]+);?`)
)

// onPage adapts an SVG to a page. Black and grey become the colour of the surrounding text, inline styles become attributes, and the
// fixed size is dropped, so that the figure scales to its container.
func onPage(svg []byte) []byte {
	// #E1E1E1 is the grey of the grid, and #5A5A5A that of a Level.
	const gridLine = "stroke:#E1E1E1"
	text := strings.NewReplacer("stroke:#000000", "stroke:currentColor", gridLine, "stroke:currentColor;stroke-opacity:0.15",
		"stroke:#5A5A5A", "stroke:currentColor;stroke-opacity:0.7").Replace(string(svg))
	text = styles.ReplaceAllStringFunc(text, func(style string) string {
		return property.ReplaceAllString(styles.FindStringSubmatch(style)[1], ` $1="$2"`)
	})
	start, rest, _ := strings.Cut(text, ">")
	_, box, _ := strings.Cut(start, "viewBox=")
	return []byte(`<svg fill="currentColor" aria-hidden="true" viewBox=` + box + ">" + rest)
}

// Sample is a line of a legend that stands beside a figure as text, where it breaks on a phone.
type Sample struct{ Name, Colour, Dashes string }

// Legend is what the lines of a figure on a page mean.
func (f Figure) Legend() (list []Sample) {
	add := func(name string, c color.Color, dashes []vg.Length) {
		s := Sample{Name: name, Colour: "currentColor"}
		// Black takes the colour of the text, as in onPage. RGBA returns 16 bits for each channel.
		if r, g, b, _ := c.RGBA(); r+g+b > 0 {
			s.Colour = fmt.Sprintf("#%02x%02x%02x", r>>8, g>>8, b>>8)
		}
		for _, d := range dashes {
			s.Dashes += fmt.Sprintf("%g ", float64(d))
		}
		list = append(list, s)
	}
	for i, c := range f.Curves {
		add(c.Name, c.colour(i), dashes[c.Style])
	}
	for _, l := range f.Levels {
		add(l.Name, color.Black, levelDashes)
	}
	return list
}

// levelDashes are those of a level.
var levelDashes = []vg.Length{2, 3}

// Below is a table under the horizontal axis, such as the numbers at risk of a Kaplan–Meier plot.
type Below struct {
	Title string
	Rows  [][]string // a cell for each of XTicks, with the names and colours of the curves
}

const lineHeight = 15

func (b *Below) height() vg.Length { return vg.Length(lineHeight * (2*len(b.Rows) + 1)) }

// drawBelow writes the name of a row above its cells, where a phone has room for it.
func (f Figure) drawBelow(c draw.Canvas, p *plot.Plot, axes draw.Canvas) {
	style := p.X.Tick.Label
	style.XAlign = draw.XLeft
	style.YAlign = draw.YCenter
	y := c.Min.Y + f.Below.height() - lineHeight/2
	c.FillText(style, vg.Point{X: axes.Min.X, Y: y}, f.Below.Title)
	for i, row := range f.Below.Rows {
		y -= lineHeight
		curve := f.Curves[i]
		sample := draw.LineStyle{Color: curve.colour(i), Width: 2, Dashes: dashes[curve.Style]}
		c.StrokeLine2(sample, axes.Min.X, y, axes.Min.X+20, y)
		c.FillText(style, vg.Point{X: axes.Min.X + 26, Y: y}, curve.Name)
		y -= lineHeight
		centred := style
		centred.XAlign = draw.XCenter
		for j, cell := range row {
			c.FillText(centred, vg.Point{X: axes.X(p.X.Norm(f.XTicks[j])), Y: y}, cell)
		}
	}
}

func labelled(at []float64) (ticks []plot.Tick) {
	for _, x := range at {
		ticks = append(ticks, plot.Tick{Value: x, Label: strconv.FormatFloat(x, 'g', 6, 64)})
	}
	return ticks
}

// colour returns the curve's chosen colour or, without one, the palette's colour for its place among the curves.
func (c Curve) colour(place int) color.RGBA {
	if c.Colour > 0 {
		place = c.Colour - 1
	}
	return palette[place%len(palette)]
}

// band returns the area between Low and High. It leaves out the points at which an end does not exist or has no place on the axis.
func (f Figure) band(c Curve, colour color.RGBA) (*plotter.Polygon, error) {
	var rings []plotter.XYer
	var low, high plotter.XYs
	closeRing := func() {
		slices.Reverse(high)
		if len(low) > 0 {
			rings = append(rings, append(low, high...))
		}
		low, high = nil, nil
	}

	for i, x := range c.X {
		if !f.isDrawable(x, c.Low[i]) || !f.isDrawable(x, c.High[i]) {
			closeRing()
			continue
		}
		low = append(low, plotter.XY{X: x, Y: c.Low[i]})
		high = append(high, plotter.XY{X: x, Y: c.High[i]})
	}
	closeRing()

	band, err := plotter.NewPolygon(rings...)
	if err != nil {
		return nil, err
	}
	band.Width = 0
	band.Color = color.NRGBA{colour.R, colour.G, colour.B, 45}
	return band, nil
}
