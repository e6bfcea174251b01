package figure

import (
	"errors"
	"path/filepath"

	"consilium/internal/base/durable"
)

// Write writes the figure to NAME.svg and NAME.png in dir, and returns both paths.
func (f Figure) Write(dir, name string) ([]string, error) {
	svg, err := f.SVG()
	png, pngErr := f.PNG()
	if err = errors.Join(err, pngErr); err != nil {
		return nil, err
	}
	files := []string{filepath.Join(dir, name+".svg"), filepath.Join(dir, name+".png")}
	for i, data := range [][]byte{svg, png} {
		if err := durable.WriteFile(files[i], data, 0o644); err != nil {
			return nil, err
		}
	}
	return files, nil
}
