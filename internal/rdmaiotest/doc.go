// Package rdmaiotest has the contract of package rdmaio as tests, which every transport must pass.
//
// A transport's test describes its environment in a Fabric, and calls Run. The suite normally uses
// one goroutine. If Fabric.Concurrent is set, it uses more, so that writers really race with
// revocations and readers.
//
// All simulated processes share one address space, so the suite cannot stop, kill or restart a real
// process. The transports' own tests cover those cases.
package rdmaiotest
