// Package planted switches on deliberate bugs, to show that the tests and the simulations can fail.
//
// The product's files contain no such bug. The file testdata/planted.patch of a package adds the
// package's bugs, each behind a call such as planted.Bug("promise not synced"). The script
// patches.sh applies the patches to copies of the files, and builds with these copies and the tag
// planted. Without that tag, this package is empty.
//
// Plant switches on one bug for the whole process. A name that occurs in two packages is one bug
// that needs a change in both. CONTRIBUTING.md says how to plant a bug.
package planted
