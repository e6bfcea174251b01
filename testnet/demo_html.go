package testnet

import (
	"html/template"
	"path/filepath"
	"strings"

	"consilium/model/curve"
	"consilium/testnet/comparison"
)

var demoPreface = template.Must(template.New("preface").Parse(`
{{- with .Table}}
<section class="card answer"><h2>Each hospital alone, and all together</h2>
<div class="scroll" tabindex="0" role="region" aria-label="{{.Caption}}"><table><caption>{{.Caption}}</caption>
<thead><tr><td></td>{{range slice (index .Rows 0) 1}}<th scope="col">{{.}}</th>{{end}}</tr></thead>
<tbody>{{range slice .Rows 1}}<tr><th scope="row">{{index . 0}}</th>{{range slice . 1}}<td>{{.}}</td>{{end}}</tr>{{end}}</tbody>
</table></div>{{with .Note}}<p class="hint">{{.}}</p>{{end}}
{{- with $.Headline}}<p class="hint">This table needs all patients in one place. Real hospitals would see only the figures below: {{.}}</p>{{end}}</section>
{{- end}}
<p>{{.Caveat}}</p>`))

// prefaceOf renders a table, which may be nil, for the top of a page. A page is what gets passed on, so it repeats the caveat, which names
// a test key. headline has the hospitals' own figures.
func prefaceOf(t *comparison.Table, caveat, headline string) (template.HTML, error) {
	var b strings.Builder
	err := demoPreface.Execute(&b, map[string]any{"Table": t, "Caveat": caveat, "Headline": headline})
	return template.HTML(b.String()), err // the template has escaped it
}

// WritePage writes report.html into a folder, with each hospital alone against all together, the learning curves and who was in
// which round, and the curves as CSV files. It writes nothing for a run that ended without a model.
func (r *DemoReport) WritePage(folder string) error {
	if r.training == nil {
		return nil
	}

	text := &demoText{DemoReport: r}
	preface, err := prefaceOf(text.comparisonTable(), text.caveat(), "")
	if err == nil {
		err = curve.WriteWithPreface(folder, "demo", preface, r.training)
	}
	if err == nil {
		r.page = filepath.Join(folder, curve.PageFile)
	}
	return err
}
