package bench

// startsCallgrindLate says that instrument works. Until then a program runs several times as fast.
const startsCallgrindLate = true

// instrument has callgrind begin or end its instrumentation. Without valgrind it does nothing.
func instrument(on bool) {
	const start, stop = 'C'<<24 | 'T'<<16 | 4, 'C'<<24 | 'T'<<16 | 5 // of valgrind's callgrind.h
	request := [6]uint64{stop}
	if on {
		request[0] = start
	}
	askValgrind(&request)
}

//go:noescape
func askValgrind(request *[6]uint64)
