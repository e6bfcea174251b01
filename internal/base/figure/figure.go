package figure

import (
	"bytes"
	"fmt"
	"image/color"
	"math"
	"slices"

	"gonum.org/v1/plot"
	"gonum.org/v1/plot/font"
	"gonum.org/v1/plot/plotter"
	"gonum.org/v1/plot/vg"
	"gonum.org/v1/plot/vg/draw"
	"gonum.org/v1/plot/vg/vgimg"
	"gonum.org/v1/plot/vg/vgsvg"
)

// Width and Height of a figure.
const (
	Width  = 21 * vg.Centimeter
	Height = 10 * vg.Centimeter
)

// Figure is a set of curves over one pair of axes.
type Figure struct {
	Title  string
	X      string
	Y      string
	LogX   bool
	LogY   bool // decades; points that are not positive are left out
	Curves []Curve
	// YMin and YMax bound what is shown, where they differ; so does XMin, where it
	// is not 0.
	YMin float64
	YMax float64
	XMin float64
	// Levels are dashed horizontal lines.
	Levels []Level
	// XTicks are where the horizontal axis has labels; nil: at round numbers.
	XTicks []float64
	// Below is a table under the axis instead of a legend, with a row for each of the first curves.
	Below *Below
	// OnPage is for a page that is read on a phone, too: narrower, in the colours of the text around it,
	// which says what a legend would.
	OnPage bool
}

// Curve is a line through points. Points that are not finite are left out.
type Curve struct {
	Name string
	X    []float64
	Y    []float64
	// Low and High bound a band around the curve, if they are there.
	Low    []float64
	High   []float64
	Dots   bool // at the points, and no line
	Colour int  // of the palette, from 1; 0: its place among the curves
	Style  Style
	Ended  bool // mark the last point with a cross: the run ended there
}

// Style is how a line is drawn.
type Style int

// Styles.
const (
	Solid Style = iota
	Dashed
	Dotted
	DashDotted
)

var dashes = map[Style][]vg.Length{Dashed: {5, 3}, Dotted: {1.5, 2}, DashDotted: {6, 2, 1.5, 2}}

// Level is a horizontal line with a name.
type Level struct {
	Name string
	Y    float64
}

// palette is Okabe and Ito's, told apart by colour-blind readers, too, and a dark
// red.
var palette = []color.RGBA{
	{0, 114, 178, 255}, {213, 94, 0, 255}, {0, 158, 115, 255}, {204, 121, 167, 255},
	{86, 180, 233, 255}, {230, 159, 0, 255}, {0, 0, 0, 255}, {120, 120, 120, 255}, {136, 0, 21, 255},
}

// SVG is the figure as a document that stands inside HTML.
func (f Figure) SVG() ([]byte, error) { return Row(f) }

// Row is SVG for one or more figures side by side. Each further one adds half the width of the first.
func Row(panels ...Figure) ([]byte, error) {
	f := panels[0]
	width, height := f.size()
	c := vgsvg.New(width*vg.Length(1+len(panels))/2, height)
	for i, panel := range panels {
		if err := panel.draw(draw.Tiles{Rows: 1, Cols: len(panels)}.At(draw.New(c), i, 0)); err != nil {
			return nil, err
		}
	}

	var b bytes.Buffer
	if _, err := c.WriteTo(&b); err != nil {
		return nil, fmt.Errorf("draw %q: %w", f.Title, err)
	}
	// Name fallback fonts with the same widths, for browsers that lack Liberation Sans.
	fallback := bytes.ReplaceAll(b.Bytes(), []byte("font-family:Liberation Sans;"),
		[]byte("font-family:Liberation Sans,Arial,Helvetica,sans-serif;"))
	if f.OnPage {
		return onPage(withoutProlog(fallback)), nil
	}
	return withoutProlog(fallback), nil
}

// withoutProlog drops the XML prolog before the svg element, which has no place inside HTML.
func withoutProlog(svg []byte) []byte {
	if at := bytes.Index(svg, []byte("<svg")); at >= 0 {
		return svg[at:]
	}
	return svg
}

// PNG is the figure as an image, 192 dots to the inch.
func (f Figure) PNG() ([]byte, error) {
	c := vgimg.PngCanvas{Canvas: vgimg.NewWith(vgimg.UseWH(f.size()), vgimg.UseDPI(192), vgimg.UseBackgroundColor(color.White))}
	if err := f.draw(draw.New(c)); err != nil {
		return nil, err
	}
	var b bytes.Buffer
	if _, err := c.WriteTo(&b); err != nil {
		return nil, fmt.Errorf("draw %q: %w", f.Title, err)
	}
	return b.Bytes(), nil
}

// draw puts the legend beside the axes, where it hides nothing.
func (f Figure) draw(c draw.Canvas) error {
	legend := plot.NewLegend()
	legend.Top = true
	legend.Left = true
	legend.Padding = 3
	legend.TextStyle.Font = face(9)
	p, err := f.plot(&legend)
	if err != nil {
		return err
	}

	room := vg.Length(0)
	below := vg.Length(0)
	top := vg.Length(4)
	if f.OnPage {
		top = 8 // there is no title above the uppermost label
	}
	switch {
	case f.Below != nil:
		below = f.Below.height()
	case len(f.Curves)+len(f.Levels) > 1 && !f.OnPage:
		room = legend.Rectangle(c).Size().X + 12
		legend.Draw(draw.Crop(c, c.Size().X-room, 0, 0, -28))
	}
	axes := draw.Crop(c, 4+axisLabel, -room-10, 4+below, -top)
	p.Draw(axes)
	// The vertical axis's label is drawn here, because gonum reserves its room in the wrong place on a logarithmic axis.
	style := p.Y.Label.TextStyle
	style.Rotation = math.Pi / 2
	style.XAlign = draw.XCenter
	style.YAlign = draw.YTop
	style.Handler = p.TextHandler
	c.FillText(style, vg.Point{X: c.Min.X + 4, Y: axes.Center().Y}, f.Y)
	if f.Below != nil {
		f.drawBelow(c, p, p.DataCanvas(axes))
	}
	return nil
}

// axisLabel is the room for the vertical axis's label.
const axisLabel = 16

func face(size vg.Length) font.Font {
	return font.From(font.Font{Typeface: "Liberation", Variant: "Sans"}, size)
}

func (f Figure) plot(legend *plot.Legend) (*plot.Plot, error) {
	p := plot.New()
	p.Title.Text = f.Title
	p.X.Label.Text = f.X
	for _, style := range []*draw.TextStyle{&p.Title.TextStyle, &p.X.Label.TextStyle, &p.Y.Label.TextStyle, &p.X.Tick.Label,
		&p.Y.Tick.Label} {
		style.Font = face(style.Font.Size)
	}

	p.Title.TextStyle.Font.Size = 12
	p.Title.Padding = 6
	if f.OnPage {
		p.BackgroundColor = nil // the SVG writer would divide a transparent colour by its opacity
		p.X.Tick.Label.Font.Size = 11
		p.Y.Tick.Label.Font.Size = 11
	}
	p.Add(grid())
	scale(&p.X, f.LogX)
	scale(&p.Y, f.LogY)
	if len(f.XTicks) > 0 {
		p.X.Tick.Marker = plot.TickerFunc(func(float64, float64) []plot.Tick { return labelled(f.XTicks) })
		p.X.Min = slices.Min(f.XTicks)
		p.X.Max = slices.Max(f.XTicks)
	}

	for i, c := range f.Curves {
		if err := f.add(p, legend, c, c.colour(i)); err != nil {
			return nil, fmt.Errorf("draw %q, curve %q: %w", f.Title, c.Name, err)
		}
	}
	if f.hasYRange() {
		p.Y.Min, p.Y.Max = f.YMin, f.YMax
	}
	if f.XMin != 0 {
		p.X.Min = f.XMin
	}

	widen(&p.X)
	for _, l := range f.Levels {
		if !isDrawable(l.Y, f.LogY) {
			continue
		}
		line, err := plotter.NewLine(plotter.XYs{{X: p.X.Min, Y: l.Y}, {X: p.X.Max, Y: l.Y}})
		if err != nil {
			return nil, fmt.Errorf("draw %q, level %q: %w", f.Title, l.Name, err)
		}
		line.Color = color.Gray{90}
		line.Dashes = levelDashes
		p.Add(line)
		legend.Add(l.Name, line)
	}
	widen(&p.Y)
	return p, nil
}

func (f Figure) hasYRange() bool {
	return f.YMin < f.YMax && f.YMax <= maxMagnitude && isDrawable(f.YMin, f.LogY)
}

// isDrawable reports whether a point has a place on both axes.
func (f Figure) isDrawable(x, y float64) bool { return isDrawable(x, f.LogX) && isDrawable(y, f.LogY) }

func grid() *plotter.Grid {
	g := plotter.NewGrid()
	g.Horizontal.Color = color.Gray{225}
	g.Vertical.Color = color.Gray{225}
	return g
}

func (f Figure) add(p *plot.Plot, legend *plot.Legend, c Curve, colour color.RGBA) error {
	var last plotter.XYs
	if c.Low != nil {
		band, err := f.band(c, colour)
		if err != nil {
			return err
		}
		p.Add(band)
	}

	for i, points := range f.visible(c) {
		if c.Dots {
			dots, err := plotter.NewScatter(points)
			if err != nil {
				return err
			}
			dots.GlyphStyle = draw.GlyphStyle{Color: colour, Radius: 3.5, Shape: draw.CircleGlyph{}}
			p.Add(dots)
			if i == 0 {
				legend.Add(c.Name, dots)
			}
			continue
		}
		line, err := plotter.NewLine(points)
		if err != nil {
			return err
		}
		line.Color = colour
		line.Width = vg.Points(1.4)
		line.Dashes = dashes[c.Style]
		p.Add(line)
		if last == nil {
			legend.Add(c.Name, line)
		}
		last = points
	}

	if !c.Ended || last == nil {
		return nil
	}
	end, err := plotter.NewScatter(last[len(last)-1:])
	if err != nil {
		return err
	}
	end.GlyphStyle = draw.GlyphStyle{Color: colour, Radius: 4, Shape: draw.CrossGlyph{}}
	p.Add(end)
	return nil
}

// visible splits a curve into the runs of points that are finite and lie within the axes.
func (f Figure) visible(c Curve) []plotter.XYs {
	var stretches []plotter.XYs
	broken := true
	for i := range c.X {
		x, y := c.X[i], c.Y[i]
		outside := f.XMin != 0 && x < f.XMin || f.hasYRange() && (y < f.YMin || y > f.YMax)
		if !f.isDrawable(x, y) || outside {
			broken = true
			continue
		}
		if broken {
			stretches = append(stretches, nil)
			broken = false
		}
		at := &stretches[len(stretches)-1]
		*at = append(*at, plotter.XY{X: x, Y: y})
	}
	return stretches
}
