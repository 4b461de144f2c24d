package records

import "slices"

// An archive is inherited if a release up to 1.1.0 has moved days there. With those releases, an
// operator could empty an archive, or let root move days that the replica could then not read.
// Such routines must keep working, so an inherited archive has these rules:
//
//   - Lists do not wait for days that are out of reach there. They say from when they are complete.
//   - Days can be moved there although all earlier days have left. The move warns of that.
//   - If the archive has no days and is no longer in use, its days count as deleted on purpose.

func isInherited(left []tombstone, archive string) bool {
	return slices.ContainsFunc(left, func(g tombstone) bool { return !g.Guarded && g.MovedTo != "" && g.archive() == archive })
}

// awaitedArchives returns the missing archives whose days still belong to the records. The
// tombstones must be sorted by their first entries.
func awaitedArchives(left []tombstone) []string {
	return slices.DeleteFunc(missingArchives(left), func(archive string) bool {
		return isInherited(left, archive) && left[len(left)-1].archive() != archive
	})
}

// isOutOfReach reports whether a gap's entries are in an inherited archive that is missing, or that
// the replica has no permission to read.
func (s *inventory) isOutOfReach(g *gapDetails) bool {
	return isInherited(s.tombstones, g.tombstone.archive()) && (s.isUnmounted(g) || isForbidden(g.tombstone.MovedTo))
}
