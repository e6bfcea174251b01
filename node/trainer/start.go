package trainer

import (
	"fmt"
	"os"
)

// ReadStart reads the model from which a training starts, from a safetensors file. The file has to have every shared tensor in its
// shape. Frozen tensors are the program's, so a file that has other values for them is refused: the result would mix two models.
func (b *Bundle) ReadStart(path string) ([]byte, error) {
	file, err := os.ReadFile(path)
	if err != nil {
		return nil, fmt.Errorf("start: %w", err)
	}
	values, err := b.ReadModel(file)
	if err != nil {
		return nil, fmt.Errorf("start: %w", err)
	}

	if err := b.checkFixed(file); err != nil {
		return nil, fmt.Errorf("start: %w", err)
	}
	return values, nil
}
