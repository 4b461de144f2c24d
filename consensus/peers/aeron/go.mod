module exchange/consensus/peers/aeron

go 1.26.0

require (
	exchange v0.0.0
	golang.org/x/sys v0.49.0
)

replace exchange => ../../..
