// Package processor measures the CPU time of this process. Experiments report it, because it depends on the machine's load less than
// wall-clock time does. The package also sets the slack of timers, which saves some of it.
package processor
