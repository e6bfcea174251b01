// Package policy holds a hospital's disclosure rules, which apply whatever a study says and which only the home's owner can lift,
// in a file. It also keeps the secret that determines the hospital's test set. It does not use the network.
package policy
