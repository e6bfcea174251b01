// Package modelfile writes trained models into a folder of results: the tensors of a program or a network as safetensors, and
// what `hospital-node predict` needs beside them. Package results reads them back.
package modelfile
