package play

import (
	"errors"
	"fmt"
	"slices"
	"strings"
)

// symbolChoice says which lines of a vendor's file go to which instrument.
type symbolChoice struct {
	// wanted has the file's symbol for each instrument, and seen whether a line had it.
	wanted []string
	seen   []bool
	// adopted is set if the user has named no symbol of the file, because it seems to have only
	// one.
	adopted bool
	others  []string // the first symbols that are not wanted
	notify  func(string)
}

// chooseSymbols looks at the symbols in a table's first lines. A file with one symbol goes to the
// one instrument, whatever its name is.
func (f *File) chooseSymbols(t *table, column int) (*symbolChoice, error) {
	c := &symbolChoice{seen: make([]bool, len(f.Instruments)), notify: f.notify}
	c.wanted = f.recorded(func(i int) string { return f.Instruments[i].Symbol })
	if column < 0 && (f.Recorded != nil || len(f.Instruments) > 1) {
		return nil, errNoSymbols
	}
	first := t.preview()
	if f.Recorded != nil || len(f.Instruments) > 1 || len(first) == 0 {
		return c, nil
	}
	symbol := first[0].at(column)
	mixed := slices.ContainsFunc(first, func(r record) bool { return r.at(column) != symbol })
	if !mixed && !strings.EqualFold(symbol, c.wanted[0]) {
		c.wanted, c.adopted = []string{symbol}, true
	}
	return c, nil
}

var errNoSymbols = errors.New("it has no column symbol; name one symbol, and no recorded one")

func (c *symbolChoice) index(symbol string) int {
	return slices.IndexFunc(c.wanted, func(wanted string) bool { return strings.EqualFold(wanted, symbol) })
}

// instrument returns the instrument that gets a line, or -1. A vendor's number for the symbol is
// its alias.
func (c *symbolChoice) instrument(symbol, alias string) (int, error) {
	index := c.index(symbol)
	if index < 0 && alias != "" && !c.adopted {
		index = c.index(alias)
	}
	switch {
	case index >= 0:
		c.seen[index] = true
	case c.adopted:
		return 0, fmt.Errorf("the file has the symbol %q besides %q; name the recorded symbol", symbol, c.wanted[0])
	case len(c.others) < othersShown && !slices.Contains(c.others, symbol):
		c.others = append(c.others, symbol)
	}
	return index, nil
}

// finish returns an error if no line had one of the wanted symbols. Otherwise it names the symbols
// that were left out.
func (c *symbolChoice) finish() error {
	err := missingSymbol(c.wanted, c.seen, c.others)
	if err == nil && len(c.others) > 0 {
		c.notify(fmt.Sprintf("the lines of other symbols were left out, such as %q", c.others))
	}
	return err
}

const othersShown = 8

func missingSymbol(wanted []string, seen []bool, others []string) error {
	missing := slices.Index(seen, false)
	if missing < 0 {
		return nil
	}
	hint := ""
	if len(others) > 0 {
		hint = "; name the recorded symbol, such as " + strings.Join(others, ", ")
	}
	return fmt.Errorf("%w in %s%s", errNoOrders, wanted[missing], hint)
}
