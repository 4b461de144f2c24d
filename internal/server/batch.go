package server

import "exchange/internal/gateway/eventloop"

// firmCounts counts the commands that each firm has in one batch, so that the batch can end when a
// firm has reached config.Batch.OfFirm. The zero value is an empty batch.
type firmCounts struct {
	of    [eventloop.MaxFirms]int32
	firms []uint16 // the firms whose count is not 0
	most  int      // the highest count
}

// add counts one command of a firm.
func (c *firmCounts) add(firm uint16) {
	count := &c.of[firm]
	if *count == 0 {
		c.firms = append(c.firms, firm)
	}
	*count++
	c.most = max(c.most, int(*count))
}

// reset begins the next batch.
func (c *firmCounts) reset() {
	if c.most == 0 {
		return
	}
	for _, firm := range c.firms {
		c.of[firm] = 0
	}
	c.firms, c.most = c.firms[:0], 0
}
