module exchange/consensus/peers/aeron

go 1.27.0

require (
	exchange v0.0.0
	golang.org/x/sys v0.51.0
)

replace exchange => ../../..
