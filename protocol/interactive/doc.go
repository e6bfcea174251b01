// Package interactive runs multiparty protocols with many rounds of communication, such as computation on secret shares and
// distributed key generation. A party's [Program] is sequential code that sends and receives on a [Channel]. A [Machine] runs it as
// a coroutine and presents it as a deterministic state machine, with messages in and effects out, and without a network or clock.
// Every delay, crash and attack can therefore be replayed from a seed (protocoltest/interactivetest).
//
// The caller must provide private, authenticated FIFO channels between each pair of parties. [Channel.Broadcast] detects
// equivocation.
package interactive
