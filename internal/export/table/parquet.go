package table

import (
	"encoding/binary"
	"fmt"
	"io"
	"math/big"
	"math/bits"
	"slices"
	"strings"

	"exchange/internal/fixedpoint"

	"github.com/parquet-go/parquet-go"
)

// A Parquet writer holds one group of rows in memory: groupRows, or fewer if their text is longer
// than groupText bytes. The library gets the rows in batches.
const (
	groupRows = 1 << 17
	groupText = 32 << 20
	batchRows = 256
	pageBytes = 64 << 10
)

// Readers take the types of the first file for all files that they read together. So each kind of
// decimal has the most digits that any instrument may have, in every file.
const (
	decimalDigits = 38
	decimalBytes  = 16
)

var decimalPlaces = [...]int{Price: 10, Amount: 18, Quantity: 8}

// tooLarge is the first number that has more than decimalDigits.
var tooLarge = new(big.Int).Exp(big.NewInt(10), big.NewInt(decimalDigits), nil)

type parquetWriter struct {
	file    *parquet.GenericWriter[any]
	columns []Column
	batch   [][]parquet.Value // by column
	bytes   []byte            // what the batch's values point to
	// rows and text are the size of the group so far.
	rows, text int
}

func newParquet(out io.Writer, columns []Column) *parquetWriter {
	group := orderedGroup{Group: parquet.Group{}}
	for _, c := range columns {
		group.Group[c.Name] = parquet.Optional(parquetType(c.Kind))
	}
	byName := group.Group.Fields()
	for _, c := range columns {
		at := slices.IndexFunc(byName, func(f parquet.Field) bool { return f.Name() == c.Name })
		group.fields = append(group.fields, byName[at])
	}
	// Snappy, the first version of pages and the plain encodings are what every reader knows.
	file := parquet.NewGenericWriter[any](out, parquet.NewSchema("row", group), parquet.Compression(&parquet.Snappy),
		parquet.DataPageVersion(1), parquet.PageBufferSize(pageBytes))
	return &parquetWriter{file: file, columns: columns, batch: make([][]parquet.Value, len(columns))}
}

// orderedGroup keeps the order of the columns: a Group sorts them by name.
type orderedGroup struct {
	parquet.Group
	fields []parquet.Field
}

func (g orderedGroup) Fields() []parquet.Field { return g.fields }

func parquetType(kind Kind) parquet.Node {
	switch kind {
	case Text:
		return parquet.Encoded(parquet.String(), &parquet.Plain)
	case Name:
		return parquet.Encoded(parquet.String(), &parquet.RLEDictionary)
	case Price, Amount, Quantity:
		return parquet.Decimal(decimalPlaces[kind], decimalDigits, parquet.FixedLenByteArrayType(decimalBytes))
	case Time:
		return parquet.Timestamp(parquet.Nanosecond)
	}
	return parquet.Int(64)
}

func (w *parquetWriter) Write(row []Value) error {
	for i, c := range w.columns {
		value := parquet.NullValue().Level(0, 0, i)
		if row[i].set {
			set, fits := w.value(c.Kind, &row[i])
			if !fits {
				return fmt.Errorf("%s %s has more digits than a decimal of Parquet; use CSV or JSON Lines", c.Name,
					appendNumber(nil, c.Kind, &row[i]))
			}
			value = set.Level(0, 1, i)
		}
		w.batch[i] = append(w.batch[i], value)
	}
	w.rows++
	if w.rows%batchRows != 0 {
		return nil
	}
	if err := w.writeBatch(); err != nil || w.rows < groupRows && w.text < groupText {
		return err
	}
	w.rows, w.text = 0, 0
	return w.file.Flush()
}

func (w *parquetWriter) value(kind Kind, v *Value) (_ parquet.Value, fits bool) {
	from := len(w.bytes)
	switch kind {
	case Text, Name:
		w.bytes = append(w.bytes, v.text...)
		return parquet.ByteArrayValue(w.bytes[from:]), true
	case Price, Amount, Quantity:
		w.bytes, fits = appendDecimalBytes(w.bytes, kind, v)
		return parquet.FixedLenByteArrayValue(w.bytes[from:]), fits
	}
	return parquet.Int64Value(v.number), true
}

// appendDecimalBytes appends a decimal in the units of its column: two's complement, big-endian.
func appendDecimalBytes(b []byte, kind Kind, v *Value) (_ []byte, fits bool) {
	if more := decimalPlaces[kind] - v.placesIn(kind); v.text == "" && more >= 0 && more <= fixedpoint.MaxPlaces {
		factor := uint64(fixedpoint.One(more))
		high, low := bits.Mul64(uint64(v.number), factor)
		high -= uint64(v.number>>63) & factor
		return binary.BigEndian.AppendUint64(binary.BigEndian.AppendUint64(b, high), low), true
	}
	whole, fraction, _ := strings.Cut(string(appendNumber(nil, kind, v)), ".")
	zeros := decimalPlaces[kind] - len(fraction)
	n, valid := new(big.Int).SetString(whole+fraction+strings.Repeat("0", max(zeros, 0)), 10)
	if !valid || zeros < 0 || n.CmpAbs(tooLarge) >= 0 {
		return b, false
	}
	if n.Sign() < 0 {
		n.Add(n, new(big.Int).Lsh(big.NewInt(1), 8*decimalBytes))
	}
	return append(b, n.FillBytes(make([]byte, decimalBytes))...), true
}

func (w *parquetWriter) writeBatch() error {
	for i, column := range w.file.ColumnWriters() {
		if _, err := column.WriteRowValues(w.batch[i]); err != nil {
			return err
		}
		w.batch[i] = w.batch[i][:0]
	}
	w.text, w.bytes = w.text+len(w.bytes), w.bytes[:0]
	return nil
}

func (w *parquetWriter) Close() error {
	if err := w.writeBatch(); err != nil {
		return err
	}
	return w.file.Close()
}
