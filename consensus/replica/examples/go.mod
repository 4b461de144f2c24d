module replicated

go 1.27.0

require exchange v0.0.0

require golang.org/x/sys v0.51.0 // indirect

replace exchange => ../../..
