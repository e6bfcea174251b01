// Package realdata finds the public patient tables for tests, which the repository does not contain. `hospital-node data get NAME`
// fetches one to data/NAME, and tests look there, below the checkout's root, unless CONSILIUM_DATA names another folder.
//
// A test skips without its table, so the test of a claim uses synthetic patients, such as those of [InventedHeart].
package realdata
