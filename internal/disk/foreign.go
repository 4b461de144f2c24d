package disk

import "strings"

// IsForeign reports whether a folder has a name that file managers, archivers and file servers give
// to their own folders, such as .AppleDouble, __MACOSX, @eaDir, #recycle or $RECYCLE.BIN. Such a
// folder may repeat the names of the files beside it, or may not be readable.
func IsForeign(folder string) bool {
	return folder == "__MACOSX" || strings.IndexAny(folder, ".@#$") == 0
}
