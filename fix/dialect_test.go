package fix

import (
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"exchange/book"
)

// TestDialectIsWrittenDown checks docs/reference/fix against the code. The pages must have the text
// of every session reject, and of the order and business rejects that the test lists. Their example
// messages must not be garbled.
func TestDialectIsWrittenDown(t *testing.T) {
	doc := readReference(t)
	for reason := 0; reason <= rejectGroupCount; reason++ {
		if text := sessionRejectText(uint8(reason)); text != "Other" && !strings.Contains(doc, fmt.Sprintf("| %d | %s |", reason, text)) {
			t.Errorf("reject %d %q is not in the table", reason, text)
		}
	}
	for _, r := range []book.Reason{book.UnknownInstrument, book.PriceOffTick, book.PriceOutOfRange, book.QuantityOutOfRange, book.QuantityOffLot,
		book.DuplicateClientID, book.MarketClosed, book.InstrumentHalted, book.BookFull, book.ClientIDsFull, book.ShareOfIDsFull, book.UnsupportedOrder, book.MissingPrice,
		book.NotAuthorized, book.WouldTrade, book.ExpireTimePast, book.StopPriceOutOfRange, book.NoReferencePrice,
		book.BudgetOutOfRange, book.BudgetInexact, book.BudgetNeedsFillOrKill} {
		row := fmt.Sprintf("\n| %d | ", ordRejReason(r))
		_, texts, _ := strings.Cut(doc, "\n| 103 | Text |")
		_, texts, _ = strings.Cut(texts, row)
		texts, _, _ = strings.Cut(texts, "\n")
		if !strings.Contains(texts, r.String()) {
			t.Errorf("%q is not in the row of OrdRejReason %d", r, ordRejReason(r))
		}
	}
	for reason, texts := range map[int][]string{
		businessOther: {"Message rate exceeded", "SecurityStatusReqID is in use", "too many subscriptions"}, businessUnknownSecurity: {"unknown instrument"},
		businessUnsupportedMsgType: {businessRejectText(businessUnsupportedMsgType)}, businessNotAuthorized: {"a drop-copy session may not enter orders"},
	} {
		_, rows, _ := strings.Cut(doc, "\n| 380 | Text |")
		_, row, _ := strings.Cut(rows, fmt.Sprintf("\n| %d | ", reason))
		row, _, _ = strings.Cut(row, "\n")
		for _, text := range texts {
			if !strings.Contains(row, text) {
				t.Errorf("%q is not in the row of BusinessRejectReason %d", text, reason)
			}
		}
	}
	examples := 0
	for _, line := range strings.Split(doc, "\n") {
		if !strings.HasPrefix(line, "8=FIX") {
			continue
		}
		examples++
		var m Message
		frame := []byte(strings.ReplaceAll(line, "|", "\x01"))
		if why := m.parse(frame); why != notGarbled {
			t.Errorf("%s: %s; right is\n%s", line, why, Readable(seal(strings.NewReplacer("|10="+line[len(line)-4:len(line)-1], "|10=?", "|9="+string(declaredLength(line))+"|", "|9=?|").Replace(line))))
		}
	}
	if examples < 5 {
		t.Errorf("only %d examples", examples)
	}
}

// readReference returns the text of all pages in docs/reference/fix.
func readReference(t *testing.T) string {
	files, err := filepath.Glob("../docs/reference/fix/*.md")
	if err != nil {
		t.Fatal(err)
	}
	var text strings.Builder
	for _, file := range files {
		page, err := os.ReadFile(file)
		if err != nil {
			t.Fatal(err)
		}
		text.Write(page)
	}
	return text.String()
}

func declaredLength(line string) string {
	_, rest, _ := strings.Cut(line, "|9=")
	length, _, _ := strings.Cut(rest, "|")
	return length
}
