package ws

import (
	"encoding/json"
	"strconv"
)

// object appends a JSON object to a buffer. Each field ends with a comma, and the method close
// replaces the last comma with a brace. Keys and text values are not escaped, except by anyText.
type object struct {
	buf   []byte
	frame int // offset of the WebSocket frame in buf, if the object is a message
}

func openObject(dst []byte) object { return object{buf: append(dst, '{')} }

// close ends the object, which must have at least one field, and returns the buffer.
func (o *object) close() []byte {
	o.buf[len(o.buf)-1] = '}'
	return o.buf
}

// openMessage begins a text frame that contains a JSON object, and writes the object's type field.
func openMessage(dst []byte, messageType string) object {
	dst, start := openFrame(dst)
	o := openObject(dst)
	o.frame = start
	o.text("type", messageType)
	return o
}

func (o *object) closeMessage() []byte { return closeText(o.close(), o.frame) }

// key begins a field. The caller appends the value to the result, and passes that to o.end.
func (o *object) key(key string) []byte { return append(append(append(o.buf, '"'), key...), '"', ':') }
func (o *object) end(dst []byte)        { o.buf = append(dst, ',') }

// textKey and endText are like o.key and o.end, but put the value in quotes.
func (o *object) textKey(key string) []byte { return append(o.key(key), '"') }
func (o *object) endText(dst []byte)        { o.buf = append(dst, '"', ',') }

func (o *object) text(key, value string)      { o.endText(append(o.textKey(key), value...)) }
func (o *object) number(key string, n uint64) { o.end(strconv.AppendUint(o.key(key), n, 10)) }
func (o *object) flag(key string, on bool)    { o.end(strconv.AppendBool(o.key(key), on)) }
func (o *object) raw(key, json string)        { o.end(append(o.key(key), json...)) }

// anyText is like o.text, but escapes the value.
func (o *object) anyText(key, value string) {
	quoted, _ := json.Marshal(value) // encoding a string never fails
	o.end(append(o.key(key), quoted...))
}

func (o *object) time(key string, c *clock, t int64) { o.endText(c.append(o.textKey(key), t)) }

func (o *object) id(key string, kind idKind, number uint64) {
	o.endText(appendID(o.textKey(key), kind, number))
}

func (o *object) price(key string, price uint32, f format) {
	o.endText(f.appendPrice(o.textKey(key), price))
}

// priceOrNull writes null for the price 0.
func (o *object) priceOrNull(key string, price uint32, f format) {
	if price == 0 {
		o.raw(key, "null")
		return
	}
	o.price(key, price, f)
}

func (o *object) size(key string, size uint64, f format) {
	o.endText(f.appendSize(o.textKey(key), size))
}

// appendArray appends a JSON array.
func appendArray[T any](dst []byte, all []T, appendOne func(dst []byte, one T) []byte) []byte {
	dst = append(dst, '[')
	for i, one := range all {
		if i > 0 {
			dst = append(dst, ',')
		}
		dst = appendOne(dst, one)
	}
	return append(dst, ']')
}

// appendPriceAndSize appends a price and a size as two JSON strings, separated by a comma.
func appendPriceAndSize(dst []byte, price uint32, f format, shares uint64) []byte {
	dst = f.appendPrice(append(dst, '"'), price)
	return append(f.appendSize(append(dst, `","`...), shares), '"')
}
