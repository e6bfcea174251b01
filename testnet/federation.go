package testnet

import (
	"context"

	"consilium/testnet/live"
	"consilium/testnet/standing"
)

// This file exports the long-running testnet of `hospital-node testnet up`, which internal/standing and internal/live implement.

// Federation is a set of long-running hospitals on this machine. Each is a process with a home, a table and a log in one folder,
// and ends with this process. Start starts the nodes, Live runs a study on them, Part partitions the network, and Close ends them.
type Federation = standing.Federation

// Resident is a hospital of a [Federation]. Strike injects a fault, which lasts until Heal.
type Resident = standing.Resident

// Table is a hospital of a federation: its name, and the source of its rows. A member without patients has no file.
type Table = standing.Table

// Standing describes the state of a hospital.
type Standing = standing.Status

// Playground describes a federation that keeps running on this machine. Its method Found creates or reopens that federation.
type Playground = standing.Playground

// Tables returns hospitals named by their files.
func Tables(files []string) (tables []Table) { return standing.Tables(files, "") }

// InventTables writes synthetic patients for each hospital, and the dictionary that describes them.
func InventTables(dir string, hospitals int, seed uint64) (tables []Table, err error) {
	return standing.InventTables(dir, hospitals, seed)
}

// Found creates a federation in a folder: keys, a signed roster and a copy of each table. It tolerates that many Byzantine members
// (liars) and dropouts; dropouts < 0 stands for the maximum.
func Found(ctx context.Context, dir, program string, tables []Table, liars, dropouts int) (*Federation, error) {
	return standing.Found(ctx, dir, program, tables, liars, dropouts)
}

// Reopen returns the federation that is already in a folder, or nil.
func Reopen(dir, program string) (*Federation, error) { return standing.Reopen(dir, program) }

// FreshDir makes a folder, and refuses one that is not empty.
func FreshDir(dir string) error { return standing.FreshDir(dir) }

// ErrNotUp says that no federation runs in a folder.
var ErrNotUp = standing.ErrNotUp

// AskUp sends an order to the process that manages a federation. action is "" for none, "down", or start, stop, heal or strike
// with a hospital's name. strike also needs a kind of fault, and a partition has several names. It returns the state of all
// hospitals afterwards.
func AskUp(ctx context.Context, dir, action, name, kind string) ([]Standing, error) {
	return standing.Send(ctx, dir, action, name, kind)
}

// ServeLivePage serves the page that shows a whole federation and injects its faults, until stop is called. Call it before Start.
// The page listens on the loopback interface, and url holds the secret that admits a browser. tell gets a sentence for each fault,
// return and pause, as it happens.
func ServeLivePage(f *Federation, tell func(sentence string)) (url string, stop func(), err error) {
	return live.Serve(f, tell)
}
