// Package blocking makes system calls that are expected to wait.
//
// A goroutine in an ordinary system call keeps its processor (P) of the Go scheduler until the
// runtime's monitor takes it away, which can take 20 ms. A few such goroutines leave none for the
// clients. More processors would hide that, but then the scheduler wakes more threads than there
// are cores. The calls here give the processor back before they wait.
//
// That also saves processor time. Whenever the monitor has taken a processor away, it wakes about
// sixty times in short intervals.
package blocking
