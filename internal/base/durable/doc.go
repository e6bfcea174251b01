// Package durable replaces files atomically and makes them survive a crash.
package durable
