// Package planted switches on deliberate bugs, to show that the tests and the simulations can fail.
//
// The code marks the place of each bug with a call such as planted.Bug("promise not synced"). In an
// ordinary build the call is the constant false, and the compiler removes the bug. A build with the
// tag planted also has Plant, which switches on one bug for the whole process. A name that occurs
// in two packages is one bug that needs a change in both.
package planted
