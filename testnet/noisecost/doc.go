// Package noisecost measures how much accuracy differential privacy costs a task, by training it in the clear.
package noisecost
