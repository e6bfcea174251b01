package testnet

import (
	"html/template"
	"path/filepath"
	"strings"

	"consilium/model/curve"
)

var demoPreface = template.Must(template.New("preface").Parse(`
<p>{{.Caveat}}</p>
{{- with .Rows}}
<section class="card answer"><h2>Each hospital alone, and all together</h2>
<div class="scroll" tabindex="0" role="region" aria-label="{{$.Caption}}"><table><caption>{{$.Caption}}</caption>
<thead><tr><td></td>{{range slice (index . 0) 1}}<th scope="col">{{.}}</th>{{end}}</tr></thead>
<tbody>{{range slice . 1}}<tr><th scope="row">{{index . 0}}</th>{{range slice . 1}}<td>{{.}}</td>{{end}}</tr>{{end}}</tbody>
</table></div></section>
{{- end}}`))

// WritePage writes report.html into a folder, with each hospital alone against all together, the learning curves and who was in
// which round, and the curves as CSV files. It writes nothing for a run that ended without a model.
func (r *DemoReport) WritePage(folder string) error {
	if r.training == nil {
		return nil
	}

	// The page is what gets passed on, so it repeats the caveat of the text, which names a test key.
	text := &demoText{DemoReport: r}
	caption, rows := text.comparisonTable()
	var preface strings.Builder
	err := demoPreface.Execute(&preface, map[string]any{"Caveat": text.caveat(), "Caption": caption, "Rows": rows})
	if err == nil {
		err = curve.WriteWithPreface(folder, "demo", template.HTML(preface.String()), r.training)
	}
	if err == nil {
		r.page = filepath.Join(folder, curve.PageFile)
	}
	return err
}
