// Package waitset lets a replica's loop sleep in one system call until anything arrives: data from
// a peer or a client, or a call of Wake from another goroutine, such as the journal's writer. The
// loop then serves the sockets itself, so no other thread has to wake up first.
//
// The loop repeats these steps:
//
//  1. It calls Set.Begin, and does its work.
//  2. It calls Set.Wait, which sleeps unless something has arrived since Begin. Wait then calls the
//     function of each descriptor that is ready.
//
// A loop may be busy with one task for a long time. Set.Absent then tells other goroutines to serve
// the sockets that cannot wait.
//
// A Set needs Linux. The functions for sockets work on all systems.
package waitset
