package fix

import "exchange/internal/optional"

// The event loop finds this method by a type assertion, so only this line makes the compiler
// check it.
var _ optional.Resender = (*Adapter)(nil)
