package table

import (
	"os"
	"path/filepath"
	"strings"
	"testing"
)

// TestDocumentedFiles checks that both files of docs/reference/table-files.md can be read, and fit together.
func TestDocumentedFiles(t *testing.T) {
	text, err := os.ReadFile(filepath.Join("..", "..", "docs", "reference", "table-files.md"))
	if err != nil {
		t.Fatal(err)
	}
	var files []string
	for _, part := range strings.Split(string(text), "```toml\n")[1:] {
		file, _, _ := strings.Cut(part, "```")
		files = append(files, file)
	}
	d, m := parse(t, files[0], files[1])
	delete(m.Column, "bmi")
	table, report, err := Read([]byte("Alter;sex;hba1c;admitted;type;weight;Größe (m)\n40;w;99,90;2024-02-29;Typ 2;80;2,0\n"), m, d)
	if err != nil || report.Err() != nil {
		t.Fatal(err, report.Err())
	}
	if bmi := table.Columns["bmi"][0]; bmi != 20 {
		t.Errorf("BMI %v\n%s", bmi, report.Text(true))
	}
}
