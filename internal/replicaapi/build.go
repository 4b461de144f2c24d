package replicaapi

import (
	"runtime"
	"sync"

	"exchange/book"
	"exchange/internal/cli/release"
)

// Version is that of the program.
const Version = release.Version

// Build says which program runs.
type Build struct {
	Version  string `json:"version"`
	Revision string `json:"revision"`           // the commit; empty: unknown
	Modified bool   `json:"modified,omitempty"` // the source had changes that were not committed
	Go       string `json:"go"`
	Platform string `json:"platform"`
	// ClusterVersion is the newest rules version that the program knows.
	ClusterVersion int `json:"behaviour"`
}

// String names the version and the commit.
func (b Build) String() string { return release.Describe(b.Version, b.Revision, b.Modified) }

// ThisBuild returns the Build of this process.
func ThisBuild() Build { return thisBuild() }

var thisBuild = sync.OnceValue(func() Build {
	return Build{
		Version: Version, Revision: release.Built().Revision, Modified: release.Built().Changed,
		Go: runtime.Version(), Platform: runtime.GOOS + "/" + runtime.GOARCH, ClusterVersion: book.NewestVersion,
	}
})
