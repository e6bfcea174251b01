// Package cdn forwards to consilium/testnet/poster/cdn, to which it has moved, for programs that import this path.
//
// This package is a part of hospital-node. Its exported names are stable and are not extended. To repeat the poster's experiments, use
// `hospital-node reproduce`.
//
// Deprecated: import consilium/testnet/poster/cdn.
package cdn

import "consilium/testnet/poster/cdn"

// DefaultHiding is [cdn.DefaultHiding].
const DefaultHiding = cdn.DefaultHiding

// The functions of [cdn].
var (
	Fixed  = cdn.Fixed
	Float  = cdn.Float
	Floats = cdn.Floats
	Clear  = cdn.Clear
	New    = cdn.New
)

// The types of [cdn].
type (
	Bilinear     = cdn.Bilinear
	Config       = cdn.Config
	Engine       = cdn.Engine
	GarbledError = cdn.GarbledError
	Need         = cdn.Need
	Network      = cdn.Network
	Opening      = cdn.Opening
	Pair         = cdn.Pair
	RangeError   = cdn.RangeError
	Truncated    = cdn.Truncated
	Vector       = cdn.Vector
)
