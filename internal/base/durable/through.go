package durable

import (
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"syscall"
)

const maxLinks = 40 // as in Linux

// WriteThrough writes to a path that a user has named, and never changes what kind of file is there. It follows symbolic links,
// writes into pipes, character devices and the process's own output, and replaces a regular file as [WriteFile] does. Folders,
// sockets and block devices are refused.
func WriteThrough(name string, data []byte, mode fs.FileMode) error {
	return File{Name: name, Data: data}.WriteThrough(mode)
}

// WriteThrough is the function [WriteThrough] for content that may come in pieces.
func (file File) WriteThrough(mode fs.FileMode) error {
	name := file.Name
	info, err := os.Stat(name)
	if err != nil && !errors.Is(err, fs.ErrNotExist) {
		return err
	}

	switch own := ownOutput(info); {
	case own != nil:
		return file.writeTo(own)
	case info == nil || info.Mode().IsRegular():
		if file.Name, err = Target(name); err != nil {
			return err
		}
		return WriteFiles(mode, file)
	case info.Mode()&(fs.ModeNamedPipe|fs.ModeCharDevice) == 0:
		return fmt.Errorf("write %s: it is a folder, a socket or a disk: name a file", name)
	}

	f, err := os.OpenFile(name, os.O_WRONLY|syscall.O_NOCTTY, 0)
	if err != nil {
		return err
	}
	return errors.Join(file.writeTo(f), f.Close())
}

// ownOutput returns standard output or standard error if that is the file, and otherwise nil. A shell may have redirected it to a
// regular file, which /dev/stdout then names and which must not be replaced under the shell's descriptor.
func ownOutput(info fs.FileInfo) *os.File {
	for _, f := range []*os.File{os.Stdout, os.Stderr} {
		if open, err := f.Stat(); err == nil && info != nil && os.SameFile(info, open) {
			return f
		}
	}
	return nil
}

// Target returns the name at which a chain of symbolic links ends. Unlike with [filepath.EvalSymlinks], no file need be there.
func Target(name string) (string, error) {
	if _, err := os.Stat(name); err != nil && !errors.Is(err, fs.ErrNotExist) {
		return "", err // such as a stranger's link in /tmp, which the kernel refuses to follow
	}

	for range maxLinks {
		// Readlink fails where the chain ends: at a file that is no link, or does not exist yet.
		next, err := os.Readlink(name)
		folder, base := filepath.Split(name)
		if err != nil && folder == "" {
			return name, nil
		}

		// The folder is resolved before any ".." is removed, which would otherwise skip a link.
		folder, errFolder := filepath.EvalSymlinks(folder + ".")
		switch {
		case errFolder != nil:
			return "", fmt.Errorf("write %s: %w", name, errFolder)
		case err != nil:
			return filepath.Join(folder, base), nil
		case filepath.IsAbs(next):
			name = next
		default:
			name = folder + string(filepath.Separator) + next
		}
	}
	return "", &fs.PathError{Op: "write", Path: name, Err: syscall.ELOOP}
}

// Resolve returns an absolute path without symbolic links.
func Resolve(name string) (string, error) {
	absolute, err := filepath.Abs(name)
	if err != nil {
		return "", err
	}
	return filepath.EvalSymlinks(absolute)
}
