// Package ipc coordinates a command with the running node of the same home, which is another process. A command can wake the node
// ([WakeNode]), find out whether one will answer ([IsServing]), and keep a program's trial apart from its training ([LockForTrial]).
package ipc
