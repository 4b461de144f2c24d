package table

import (
	"encoding/binary"
	"fmt"
	"io"
	"math/bits"
	"slices"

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

// An Amount has up to 19 digits, one more than a decimal of 64 bits.
const (
	priceDigits  = 18
	amountDigits = 28
	amountBytes  = 12
	// A wide decimal holds 19 digits with up to 18 more behind them.
	wideDigits = 38
)

type parquetWriter struct {
	file    *parquet.GenericWriter[any]
	columns []Column
	places  Places
	batch   [][]parquet.Value // by column
	bytes   []byte            // what the batch's values point to
	// rows and text are the size of the group so far.
	rows, text int
}

func newParquet(out io.Writer, columns []Column, places Places) *parquetWriter {
	group := orderedGroup{Group: parquet.Group{}}
	for _, c := range columns {
		group.Group[c.Name] = parquet.Optional(parquetType(c.Kind, places))
	}
	byName := group.Group.Fields()
	for _, c := range columns {
		at := slices.IndexFunc(byName, func(f parquet.Field) bool { return f.Name() == c.Name })
		group.fields = append(group.fields, byName[at])
	}
	// Snappy, the first version of pages and the plain encodings are what every reader knows.
	file := parquet.NewGenericWriter[any](out, parquet.NewSchema("row", group), parquet.Compression(&parquet.Snappy),
		parquet.DataPageVersion(1), parquet.PageBufferSize(pageBytes))
	return &parquetWriter{file: file, columns: columns, places: places, batch: make([][]parquet.Value, len(columns))}
}

// orderedGroup keeps the order of the columns: a Group sorts them by name.
type orderedGroup struct {
	parquet.Group
	fields []parquet.Field
}

func (g orderedGroup) Fields() []parquet.Field { return g.fields }

// wide tells whether a kind of column needs decimals of 128 bits.
func (p Places) wide(kind Kind) bool {
	return p != Places{} && (kind == Price || kind == Amount) || kind == Quantity && p.Quantity > 0
}

func parquetType(kind Kind, places Places) parquet.Node {
	if places.wide(kind) {
		return parquet.Decimal(places.of(kind), wideDigits, parquet.FixedLenByteArrayType(16))
	}
	switch kind {
	case Text:
		return parquet.Encoded(parquet.String(), &parquet.Plain)
	case Name:
		return parquet.Encoded(parquet.String(), &parquet.RLEDictionary)
	case Price:
		return parquet.Decimal(Decimals, priceDigits, parquet.Int64Type)
	case Amount:
		return parquet.Decimal(Decimals, amountDigits, parquet.FixedLenByteArrayType(amountBytes))
	case Time:
		return parquet.Timestamp(parquet.Nanosecond)
	}
	return parquet.Int(64)
}

func (w *parquetWriter) Write(row []Value) error {
	for i, c := range w.columns {
		value := parquet.NullValue().Level(0, 0, i)
		if row[i].set {
			if has, room := int(row[i].places), w.places.of(c.Kind); row[i].scaled && has != room &&
				(has > room || !w.places.wide(c.Kind)) {
				return fmt.Errorf("a value of %s has %d decimals, and its column %d; use CSV or JSON Lines", c.Name, has, room)
			}
			value = w.value(c.Kind, &row[i]).Level(0, 1, i)
		}
		w.batch[i] = append(w.batch[i], value)
	}
	if w.rows++; w.rows%batchRows != 0 {
		return nil
	}
	if err := w.writeBatch(); err != nil || w.rows < groupRows && w.text < groupText {
		return err
	}
	w.rows, w.text = 0, 0
	return w.file.Flush()
}

func (w *parquetWriter) value(kind Kind, v *Value) parquet.Value {
	from := len(w.bytes)
	if w.places.wide(kind) { // two's complement, big-endian
		factor := uint64(fixedpoint.One(w.places.of(kind) - v.placesIn(kind)))
		high, low := bits.Mul64(uint64(v.number), factor)
		high -= uint64(v.number>>63) & factor
		w.bytes = binary.BigEndian.AppendUint64(binary.BigEndian.AppendUint64(w.bytes, high), low)
		return parquet.FixedLenByteArrayValue(w.bytes[from:])
	}
	switch kind {
	case Text, Name:
		w.bytes = append(w.bytes, v.text...)
		return parquet.ByteArrayValue(w.bytes[from:])
	case Amount: // two's complement, big-endian
		w.bytes = binary.BigEndian.AppendUint32(w.bytes, uint32(v.number>>63))
		w.bytes = binary.BigEndian.AppendUint64(w.bytes, uint64(v.number))
		return parquet.FixedLenByteArrayValue(w.bytes[from:])
	}
	return parquet.Int64Value(v.number)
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
