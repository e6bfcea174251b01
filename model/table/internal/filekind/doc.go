// Package filekind knows the formats of images, volumes and arrays by their extensions, and checks a file's structure against its
// extension without decoding any pixel.
package filekind
