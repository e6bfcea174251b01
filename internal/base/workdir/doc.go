// Package workdir gives each copy of a training program on one machine a working folder of its own, as it has at a real hospital.
//
// [Scan] lists the user's folder, and [Source.Clone] makes a private likeness of it, in which the program finds its files by the same
// relative paths. [Folder.Save] keeps what the program has written there. [Digest] tells whether a program has been edited.
//
// A clone prevents accidents, such as a cache that several hospitals share. It is not a sandbox.
package workdir
