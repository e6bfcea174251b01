package rig

// This file finds free TCP ports on the loopback interface, for testnets and tests whose nodes must know each other's addresses
// before they listen.
