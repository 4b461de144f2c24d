package itch

import (
	"fmt"
	"go/token"
	"go/types"
	"os"
	"regexp"
	"strconv"
	"strings"
	"testing"

	"exchange/book"
	"exchange/internal/fixedpoint"
)

func readManual(t *testing.T) string {
	page, err := os.ReadFile("../../docs/reference/itch.md")
	if err != nil {
		t.Fatal(err)
	}
	return string(page)
}

// sentField returns the ETP Leverage Factor that the feed has for these decimals.
func sentField(price, quantity int) string {
	var d Directory
	d.SetDecimals(book.MakeDecimals(price, quantity))
	return fmt.Sprint(d.ETPLeverage)
}

// The test evaluates the formulas as the page prints them, for all decimals that can be listed.
func TestTheManualsFormulasDecodeAllDecimals(t *testing.T) {
	formulas := regexp.MustCompile(`\nprice decimals += (.*)\nquantity decimals += (.*)\n`).FindStringSubmatch(readManual(t))
	if formulas == nil {
		t.Fatal("the page has no formulas")
	}
	for price := book.MinDecimals; price <= book.MaxPriceDecimals; price++ {
		for quantity := book.MinDecimals; quantity <= book.MaxQuantityDecimals; quantity++ {
			if price == 4 && quantity == 0 {
				continue // The default decimals need no formula, and are among the examples.
			}
			for i, want := range []int{price, quantity} {
				expression := strings.ReplaceAll(formulas[1+i], "field", sentField(price, quantity))
				got, err := types.Eval(token.NewFileSet(), nil, token.NoPos, expression)
				if err != nil || got.Value.String() != strconv.Itoa(want) {
					t.Fatalf("decimals %d and %d: %s gives %v, %v", price, quantity, expression, got.Value, err)
				}
			}
		}
	}
}

func TestTheManualsExamplesOfDecimalsAreRight(t *testing.T) {
	_, table, _ := strings.Cut(readManual(t), "| the price 1234 means | the quantity 150 means |")
	rows := regexp.MustCompile(`(?m)^\| \d+ \| (-?\d+) \| (-?\d+) \|.*`).FindAllStringSubmatch(table, -1)
	var lowestPrice, lowestQuantity int
	for _, row := range rows {
		price, _ := strconv.Atoi(row[1])
		quantity, _ := strconv.Atoi(row[2])
		want := fmt.Sprintf("| %s | %d | %d | %s | %s |", sentField(price, quantity), price, quantity,
			fixedpoint.Format(1234, price, 0), fixedpoint.Format(150, quantity, 0))
		if strings.ReplaceAll(row[0], ",", "") != want {
			t.Errorf("the page has %s, want %s", row[0], want)
		}
		lowestPrice, lowestQuantity = min(lowestPrice, price), min(lowestQuantity, quantity)
	}
	if lowestPrice == 0 || lowestQuantity == 0 {
		t.Error("the page needs examples with negative decimals, for prices and for quantities")
	}
}
