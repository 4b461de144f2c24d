// Package endtoend has the tests that run the program exchange as its users do: with real
// processes, real sockets and kill -9. The tests of the program's own functions are beside them, in
// cmd/exchange.
//
// Tests that start replicas have the build tag long, except the few in main_job_test.go. They start
// a demo (demo_test.go), or replicas with configuration files (served_test.go).
//
// Tests that spend most of their time waiting for the program's own timeouts call t.Parallel. A
// test must not if it gives the program a deadline of a few seconds, or if it looks at what all
// processes share, such as the network's devices.
package endtoend
