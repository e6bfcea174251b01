package results

import (
	"path/filepath"

	"consilium/node/results/modelfile"
	"consilium/node/study"
	"consilium/node/trainer"
)

// Program writes the shared tensors that a program trained, and the program. Fixed tensors and a hospital's own are left out.
//
// Deprecated: use [Course], which also writes the other kept model.
func Program(folder string, s *study.Study, state []byte) error {
	// Without a study's folder and a hospital's number, WriteProgram copies no tensors of a hospital's own.
	return modelfile.WriteProgram(folder, s, state, "", 0)
}

// Tensors writes the model that a program has trained, as safetensors.
//
// Deprecated: use [Course].
func Tensors(folder string, b *trainer.Bundle, r *trainer.Result) error {
	return modelfile.Write(filepath.Join(folder, TensorsFile), b, r.Model)
}
