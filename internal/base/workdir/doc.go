// Package workdir gives each copy of a training program on one machine a working folder of its own, as it has at a real hospital.
//
// [Scan] lists the user's folder, and [Source.Clone] makes a private likeness of it, in which the program finds its files by the same
// relative paths. [Folder.Substitute] exchanges the table in it for one hospital's part, and [Folder.Save] keeps what the program has
// written there. [Digest] tells whether a program has been edited.
//
// A clone prevents accidents, such as a cache that several hospitals share. It is not a sandbox.
//
// Symbolic links stand in for files over 4 MiB, for data beyond 16 MiB in total, for folders that would take the copy beyond 10,000
// entries, and for virtual environments. The hospitals share whatever is linked, and the results warn if a linked file changes, or if
// an entry is added or removed at the top level of a linked folder other than a virtual environment.
//
// [Source.AddNeighbours] extends the copies and the warnings to the files near a table that lies outside the folder.
//
// If the command names a script outside the user's folder, each hospital also gets a copy of the script's folder, and what it writes
// there is kept in program-files/beside-script. Every run of a sweep has a study name of its own, so scratch files elsewhere do not
// collide if their paths contain the names of the study and the hospital.
package workdir
