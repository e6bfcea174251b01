package sweep

import (
	"errors"
	"html/template"
	"slices"

	"consilium/internal/base/figure"
)

// section is a part of the page whose drawings share one caption.
type section struct {
	Heading  string
	Caption  string
	Drawings []drawing

	err error // of the figures that could not be drawn
}

// drawing is a figure of the page, which is also a file of its own.
type drawing struct {
	File string
	SVG  template.HTML

	// The page shows the panels one by one, and their legend as text, since the file's letters would be tiny on a phone.
	Panels []template.HTML
	Legend []figure.Sample
}

// draw adds a row of panels, unless one of them is blank.
func (s *section) draw(file string, panels ...figure.Figure) {
	if len(panels) == 0 || slices.ContainsFunc(panels, isBlank) {
		return
	}

	svg, err := figure.Row(panels...)
	s.err = errors.Join(s.err, err)
	d := drawing{File: file, SVG: template.HTML(svg)}
	for _, panel := range panels {
		panel.OnPage = true
		svg, err := panel.SVG()
		s.err = errors.Join(s.err, err)
		d.Panels = append(d.Panels, template.HTML(svg))
	}
	if legend := panels[0].Legend(); len(legend) > 1 {
		d.Legend = legend
	}
	s.Drawings = append(s.Drawings, d)
}

// sections returns the sections that have a drawing, in the order of the page.
func (r *Report) sections() (all []section, err error) {
	if len(r.runs) == 0 {
		return nil, nil
	}

	for _, s := range []section{r.overviewSection(), r.qualitySection(), r.learningSection(), r.durationSection(), r.absencesSection()} {
		if s.err != nil {
			return nil, s.err
		}
		if len(s.Drawings) > 0 {
			all = append(all, s)
		}
	}
	return all, nil
}

func (r *Report) overviewSection() section {
	s := section{
		Heading: "Overview",
		Caption: "What absence does to the model and to the duration." +
			r.ifBands(" The bands are one standard deviation of the model's score, and the range of the duration."),
	}
	if metrics := r.metrics(); len(metrics) > 0 && len(r.sweptRates()) > 1 {
		s.draw("overview.svg", r.qualityFigure(metrics[0]), r.durationFigure())
	}
	return s
}

func (r *Report) qualitySection() section {
	s := section{
		Heading: "Quality",
		Caption: "The model that each run has kept." + r.ifBands(" Bands are one standard deviation over the seeds."),
	}
	if r.runs[0].Setting.IsProgram && len(r.baselines) > 0 {
		s.Caption += " Where a program draws batches, pooled training draws them from all rows, and the federation takes a fixed share from " +
			"each hospital. The two then differ by chance, and the federation's steadier batches can do better where hospitals are unlike."
	}

	for _, m := range r.plottedMetrics() {
		s.draw(m.filePrefix+".svg", r.withBaselines(r.qualityFigure(m.name), m.name))
	}
	return s
}

func (r *Report) learningSection() section {
	s := section{
		Heading: "Learning curves",
		Caption: "The latest model of each run: the mean over the seeds" + r.ifBands(", with a band of one standard deviation") +
			". A run counts with its first model until that is trained, and keeps its last one when it has ended.",
	}
	for _, m := range r.plottedMetrics() {
		s.draw(m.filePrefix+"-by-round.svg", r.roundsFigures(m.name)...)
		s.draw(m.filePrefix+"-by-time.svg", r.timeFigures(m.name)...)
	}
	return s
}

func (r *Report) durationSection() section {
	s := section{Heading: "Duration"}
	if len(r.sweptRates()) == 1 {
		s.Caption = "The distribution of the finished runs' durations."
		s.draw("duration.svg", r.distributionFigure())
	} else {
		s.Caption = "The duration of the finished runs." + r.ifBands(" The band runs from the shortest to the longest.")
		s.draw("duration.svg", r.durationFigure())
	}
	return s
}

func (r *Report) absencesSection() section {
	svg := r.timelines()
	return section{
		Heading:  "Absences",
		Caption:  "Who was away when, in the first run of each rate. Red marks the pauses.",
		Drawings: []drawing{{File: "absences.svg", SVG: svg, Panels: []template.HTML{svg}}},
	}
}

// ifBands returns a part of a caption, or "" if the lines have no bands.
func (r *Report) ifBands(text string) string {
	if r.compares() {
		return ""
	}
	return text
}

// plottedMetric is a metric that gets figures of its own.
type plottedMetric struct {
	name       string
	filePrefix string
}

// plottedMetrics returns the leading metric, and the accuracy if that is another one.
func (r *Report) plottedMetrics() (plotted []plottedMetric) {
	metrics := r.metrics()
	if len(metrics) > 0 {
		plotted = append(plotted, plottedMetric{metrics[0], "quality"})
	}
	if slices.Index(metrics, accuracyMetric) > 0 {
		plotted = append(plotted, plottedMetric{accuracyMetric, accuracyMetric})
	}
	return plotted
}
