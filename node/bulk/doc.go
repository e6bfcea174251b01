// Package bulk transfers content that is too large for a pubsub message, such as updates and models, between hospitals. Such a part
// is named by the Merkle root of its chunks (protocol.Ref), and comes from any hospital that has it. Each chunk is verified on its
// own and never requested again, even after a broken connection or a restart.
//
// Content above 200 KiB is a part, with chunks of 64 KiB; smaller content travels inside its message and stays in the round's log.
// A part is written to disk once and served from there, unless it is transient. One that is larger than its scheme allows is refused.
//
// A part of 4 MiB or more comes from up to four peers at once in no fixed order, so that peers have different chunks to trade. Four
// downloads run at a time, and one gives up its slot when it receives fewer than 8 chunks per second, so a stalling peer cannot
// block the others. Content of at most one chunk needs no slot. A slow source is bypassed after 5 s, and the source of a wrong
// chunk is dropped. Such a large part comes over TCP where that is possible.
package bulk
