package table

import (
	"bytes"
	"encoding/csv"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"math"
	"strings"
	"syscall"
	"testing"
	"unicode/utf8"

	"github.com/parquet-go/parquet-go"
)

var everyKind = []Column{{"time", Time}, {"symbol", Name}, {"id", Text}, {"n", Integer}, {"price", Price}, {"value", Amount}}

var twoRows = [][]Value{
	{Number(1_800_000_000_000_000_050), String("ABC"), String(`a,"b"`), Number(0), Number(100500), Number(math.MaxInt64)},
	{{}, String(""), String("=1+1"), NonZero(0), Number(-1), Number(-120)},
}

func written(t *testing.T, format Format, columns []Column, rows [][]Value) []byte {
	t.Helper()
	var out bytes.Buffer
	w, err := NewWriter(format, &out, columns)
	for i := 0; i < len(rows) && err == nil; i++ {
		err = w.Write(rows[i])
	}
	if err := errors.Join(err, w.Close()); err != nil {
		t.Fatal(err)
	}
	return out.Bytes()
}

// parquetRows reads a file's rows, and describes its columns.
func parquetRows(t *testing.T, b []byte) (rows []parquet.Row, schema string) {
	t.Helper()
	f, err := parquet.OpenFile(bytes.NewReader(b), int64(len(b)))
	if err != nil {
		t.Fatal(err)
	}
	r := parquet.NewReader(f)
	for {
		row := make([]parquet.Row, 1)
		n, err := r.ReadRows(row)
		if n == 1 {
			rows = append(rows, row[0].Clone())
		}
		if err == io.EOF {
			return rows, strings.Join(strings.Fields(f.Schema().String()), " ")
		} else if err != nil {
			t.Fatal(err)
		}
	}
}

func TestLines(t *testing.T) {
	for format, want := range map[Format]string{
		CSV: `time,symbol,id,n,price,value
2027-01-15T08:00:00.000000050Z,ABC,"a,""b""",0,10.05,922337203685477.5807
,,'=1+1,,-0.0001,-0.012
`,
		JSONLines: `{"time":"2027-01-15T08:00:00.000000050Z","symbol":"ABC","id":"a,\"b\"","n":0,"price":"10.05","value":"922337203685477.5807"}
{"time":null,"symbol":null,"id":"=1+1","n":null,"price":"-0.0001","value":"-0.012"}
`} {
		if got := string(written(t, format, everyKind, twoRows)); got != want {
			t.Errorf("%s:\n%swant\n%s", format, got, want)
		}
	}
}

func TestParquetHasExactTypesInTheOrderOfTheColumns(t *testing.T) {
	rows, schema := parquetRows(t, written(t, Parquet, everyKind, twoRows))
	if want := "message row { optional int64 time (TIMESTAMP(isAdjustedToUTC=true,unit=NANOS)); " +
		"optional binary symbol (STRING); optional binary id (STRING); optional int64 n (INT(64,true)); " +
		"optional fixed_len_byte_array(16) price (DECIMAL(38,10)); " +
		"optional fixed_len_byte_array(16) value (DECIMAL(38,18)); }"; schema != want {
		t.Errorf("%s\nwant %s", schema, want)
	}
	var got string
	for _, row := range rows {
		got += fmt.Sprintf("%v %x %x\n", []parquet.Value(row[:4]), row[4].ByteArray(), row[5].ByteArray())
	}
	if want := "[1800000000000000050 ABC a,\"b\" 0] 00000000000000000000001766444d00 00002d79883d1fffffffa50cef85c000\n" +
		"[<null> <null> =1+1 <null>] fffffffffffffffffffffffffff0bdc0 ffffffffffffffffffd55e1046b20000\n"; got != want {
		t.Errorf("%swant\n%s", got, want)
	}
	if rows, _ := parquetRows(t, written(t, Parquet, everyKind, nil)); len(rows) != 0 {
		t.Errorf("an empty table has %d rows", len(rows))
	}
}

func TestParquetKeepsEveryRowAcrossGroups(t *testing.T) {
	all := make([][]Value, groupRows+batchRows+1)
	for i := range all {
		all[i] = []Value{NonZero(int64(i % 3)), String(fmt.Sprint(i / 1000)), String(fmt.Sprint(i))}
	}
	rows, _ := parquetRows(t, written(t, Parquet, []Column{{"n", Integer}, {"name", Name}, {"id", Text}}, all))
	if len(rows) != len(all) {
		t.Fatalf("%d rows of %d", len(rows), len(all))
	}
	for i, row := range rows {
		if row[0].IsNull() != (i%3 == 0) || row[1].String() != all[i][1].text || row[2].String() != all[i][2].text {
			t.Fatalf("row %d is %v", i, row)
		}
	}
}

func TestFormulasStayText(t *testing.T) {
	for text, want := range map[string]string{
		"=A1": "'=A1", "+1": "'+1", "-1": "'-1", "@SUM(A1)": "'@SUM(A1)", "  =A1": "'  =A1", "＝A1": "'＝A1",
		"\t=A1": `\x09=A1`, "\r=A1": `\x0d=A1`, "'a": "''a", `=F("a")`: `"'=F(""a"")"`, "a=b": "a=b", "a;b": `"a;b"`,
		"x;=1+1;x": `"x\x3b=1+1;x"`, `x; "-1`: `"x\x3b ""-1"`, "x,=1": `"x,=1"`,
	} {
		if got := string(appendCSVText(nil, String(text).text)); got != want {
			t.Errorf("%q is written as %s, want %s", text, got, want)
		}
	}
}

// The test writes all short texts of the characters that matter, in the first and in the last
// column.
func TestNoCellIsAFormulaAtEitherSeparator(t *testing.T) {
	texts := []string{""}
	for i := 0; len(texts[i]) < 4; i++ {
		for _, c := range "a=;,\"' \t\n\\" {
			texts = append(texts, texts[i]+string(c))
		}
	}
	undo := strings.NewReplacer(`\x3b`, ";", `\x09`, "\t", `\x0a`, "\n")
	for _, text := range texts {
		line := appendCSVRow(nil, []Column{{"a", Text}, {"b", Integer}, {"c", Text}}, []Value{String(text), Number(1), String(text)})
		for _, separator := range ";\t," {
			in := csv.NewReader(bytes.NewReader(line))
			in.Comma, in.LazyQuotes = separator, true
			cells, err := in.Read()
			if err != nil {
				t.Fatalf("%s: %v", line, err)
			}
			for _, cell := range cells {
				if strings.HasPrefix(strings.TrimLeft(cell, `" `), "=") {
					t.Fatalf("split at %q, %s has the cell %s", separator, line, cell)
				}
			}
			if separator == ',' && undo.Replace(strings.TrimPrefix(cells[2], "'")) != text {
				t.Fatalf("%q is read back from %s", text, line)
			}
		}
	}
}

func TestOddBytesAreTheSameTextInEveryFormat(t *testing.T) {
	texts := []string{"\\x00", "a\\b", "é€", "\u202e", "\u2028", "\xe2\x82", "\ufffd"}
	for b := range 256 {
		texts = append(texts, string([]byte{byte(b)}))
	}
	var rows [][]Value
	seen := map[string]bool{}
	for _, text := range texts {
		v := String("a" + text)
		if seen[v.text] || !utf8.ValidString(v.text) {
			t.Errorf("%q becomes %q, which is invalid or another text's", text, v.text)
		}
		seen[v.text], rows = true, append(rows, []Value{v})
	}
	columns := []Column{{"id", Text}}
	inCSV, err := csv.NewReader(bytes.NewReader(written(t, CSV, columns, rows))).ReadAll()
	if err != nil {
		t.Fatal(err)
	}
	inJSON := bytes.Split(written(t, JSONLines, columns, rows), []byte("\n"))
	inParquet, _ := parquetRows(t, written(t, Parquet, columns, rows))
	for i, row := range rows {
		var object struct{ ID string }
		err := json.Unmarshal(inJSON[i], &object)
		if want := row[0].text; err != nil || object.ID != want || inCSV[i+1][0] != want || inParquet[i][0].String() != want {
			t.Errorf("%q: JSON %q (%v), CSV %q, Parquet %q", want, object.ID, err, inCSV[i+1][0], inParquet[i][0])
		}
	}
}

type fullDisk struct{}

func (fullDisk) Write([]byte) (int, error) { return 0, syscall.ENOSPC }

func TestAFullDiskIsAnError(t *testing.T) {
	for _, format := range Formats {
		w, _ := NewWriter(format, fullDisk{}, everyKind)
		if err := errors.Join(w.Write(twoRows[0]), w.Close()); !errors.Is(err, syscall.ENOSPC) {
			t.Errorf("%s: %v", format, err)
		}
	}
}
