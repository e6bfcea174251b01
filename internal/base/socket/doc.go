// Package socket connects commands with a process on the same machine, through a file in a folder that both know.
package socket
