package glimpse

import (
	"sync/atomic"
	"time"

	"exchange/internal/marketdata/bulk"
	"exchange/marketdata/depth"
	"exchange/marketdata/itch"
	"exchange/ouch/soupbin"
)

// Image is a snapshot of the books at one feed number, encoded as SoupBinTCP packets. It never
// changes, so several connections can send it at once. Each caller of Keeper.Image must call
// Release when it no longer needs the image.
type Image struct {
	// Next is the first feed number to apply after the snapshot.
	Next uint64
	// Messages is the number of messages in the image, including End of Snapshot. Orders is the
	// number of Add Order messages among them.
	Messages, Orders int

	made    time.Time
	packets []byte // one SoupBinTCP Sequenced Data packet for each message
	holders atomic.Int32
	alive   *atomic.Int32 // points to the Keeper's count of images in use
}

// hold adds a reference to the image, and returns the image.
func (i *Image) hold() *Image {
	if i.holders.Add(1) == 1 {
		i.alive.Add(1)
	}
	return i
}

// Release drops the caller's reference to the image.
func (i *Image) Release() {
	switch n := i.holders.Add(-1); {
	case n == 0:
		i.alive.Add(-1)
	case n < 0:
		panic("glimpse: an image was released more often than it was given out")
	}
}

// makeImage encodes the books as an image. next is the first feed number that the books have not
// applied.
func makeImage(books *depth.Builder, next uint64) *Image {
	const roomPerOrder = soupbin.HeaderLen + itch.AddOrderMPIDLen
	image := &Image{Next: next, Orders: books.Orders()}
	image.packets = make([]byte, 0, books.Orders()*roomPerOrder+1<<12)
	var message [itch.MaxLen]byte
	var work bulk.Work
	for m := range books.Messages {
		work.Step()
		image.append(itch.Append(message[:0], m))
	}
	image.append(AppendEnd(message[:0], next))
	image.made = time.Now()
	return image
}

func (i *Image) append(message []byte) {
	i.packets = soupbin.AppendPacket(i.packets, soupbin.Sequenced, message)
	i.Messages++
}

// Bytes returns the size of the image on the wire.
func (i *Image) Bytes() int { return len(i.packets) }
