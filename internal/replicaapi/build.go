package replicaapi

import (
	"runtime"
	"sync"

	"exchange/book"
	"exchange/internal/cli/release"
)

// Version is that of the program; builds from a checkout add the revision.
const Version = release.Version

// Build says which program runs.
type Build struct {
	Version  string `json:"version"`
	Revision string `json:"revision"` // empty: not built from a checkout
	Go       string `json:"go"`
	Platform string `json:"platform"`
	// Behaviour is the newest rules version that the program knows.
	Behaviour int `json:"behaviour"`
}

// ThisBuild returns the Build of this process.
func ThisBuild() Build { return thisBuild() }

var thisBuild = sync.OnceValue(func() Build {
	return Build{
		Version: Version, Revision: release.Built().Revision,
		Go: runtime.Version(), Platform: runtime.GOOS + "/" + runtime.GOARCH, Behaviour: int(book.KnownBehaviour()),
	}
})
