package ringlink

import (
	"bytes"
	"encoding/binary"
	"errors"
	"math/rand/v2"
	"testing"
	"unsafe"

	"exchange/internal/testnet"
)

// pair returns both ends of a link with small rings, without a socket.
func pair() (client, replica *Link, memory []byte) {
	words := make([]uint64, memoryBytes(maxFrame)/8)
	memory = unsafe.Slice((*byte)(unsafe.Pointer(&words[0])), 8*len(words))
	return newLink(memory, nil, false), newLink(memory, nil, true), memory
}

func readAll(l *Link) (all []byte, err error) {
	b := make([]byte, maxFrame)
	for {
		n, err := l.Read(b)
		all = append(all, b[:n]...)
		if n == 0 || err != nil {
			return all, err
		}
	}
}

// The bytes of a frame are a promise to clients in other languages.
func TestLayoutOfAFrame(t *testing.T) {
	client, _, memory := pair()
	for range 2 {
		if _, err := client.Write([]byte("123456789"), false); err != nil {
			t.Fatal(err)
		}
	}
	// 0xE3069283 is the check value of CRC32C.
	if want := []byte("\x09\x00\x00\x80\x83\x92\x06\xe3123456789"); !bytes.HasPrefix(memory[4096:], want) {
		t.Errorf("the first frame is % x, want % x", memory[4096:][:len(want)], want)
	}
	if second := memory[4096+64:]; !bytes.HasPrefix(second, []byte("\x09\x00\x00\x80")) || second[4] == 0x83 {
		t.Errorf("the second frame is % x: it must begin a line, and have another checksum", second[:17])
	}
}

// The stream's data are full of words that pass for headers of the next laps.
func TestAStreamArrivesWholeInPiecesOfAnySize(t *testing.T) {
	for seed := range uint64(testnet.Share(200)) {
		random := rand.New(rand.NewPCG(seed, 0))
		client, replica, _ := pair()
		var sent, got []byte
		for len(sent) < 20*maxFrame {
			lap := uint64(len(sent)/maxFrame + random.IntN(3))
			sent = binary.LittleEndian.AppendUint64(sent, 8|(lap|0x8000)<<16|random.Uint64()<<32)
		}
		b, most := make([]byte, 2*maxFrame), 1+random.IntN(2*maxFrame)
		for written, idle := 0, 0; len(got) < len(sent); idle++ {
			n, err := client.Write(sent[written:min(written+8*random.IntN(most/8+2), len(sent))], false)
			written += n
			for reads := random.IntN(4); reads > 0 && err == nil; reads-- {
				n, err = replica.Read(b[:1+random.IntN(most)])
				got = append(got, b[:n]...)
			}
			if err != nil || idle > 1_000_000 {
				t.Fatalf("seed %d: %d bytes written and %d read: %v", seed, written, len(got), err)
			}
		}
		if !bytes.Equal(got, sent) {
			t.Fatalf("seed %d: other bytes have arrived", seed)
		}
	}
}

func TestEachFaultOfAFrameBreaksTheRing(t *testing.T) {
	for name, harm := range map[string]func(frame []byte){
		"no data":             func(frame []byte) { frame[0], frame[1] = 0, 0 },
		"too long":            func(frame []byte) { frame[0], frame[1] = 0xff, 0xff },
		"past the ring's end": func(frame []byte) { binary.LittleEndian.PutUint16(frame, maxData) },
		"another length":      func(frame []byte) { frame[0]-- },
		"other data":          func(frame []byte) { frame[headerBytes]++ },
	} {
		client, replica, memory := pair()
		_, _ = client.Write([]byte("good"), false)
		_, _ = client.Write([]byte("harmed"), false)
		harm(memory[controlBytes+lineBytes:])
		if got, err := readAll(replica); string(got) != "good" || !errors.Is(err, ErrBroken) {
			t.Errorf("%s: read %q, then %v", name, got, err)
		}
	}
}

func TestAFrameThatIsCopiedToAnotherPlaceIsNotTaken(t *testing.T) {
	client, replica, memory := pair()
	_, _ = client.Write([]byte("an order"), false)
	copy(memory[controlBytes+lineBytes:], memory[controlBytes:][:lineBytes])
	if got, err := readAll(replica); string(got) != "an order" || !errors.Is(err, ErrBroken) {
		t.Errorf("read %q, then %v", got, err)
	}
}

func TestAReaderCannotClaimWhatItHasNotGot(t *testing.T) {
	for _, claim := range []uint64{1, 3 * lineBytes, 1 << 63} {
		_, replica, memory := pair()
		_, _ = replica.Write([]byte("a report"), false)
		binary.LittleEndian.PutUint64(memory[answerWords+wordTaken:], claim)
		if _, err := replica.Write(make([]byte, 2*maxFrame), false); !errors.Is(err, ErrBroken) {
			t.Errorf("after a claim of position %d: %v", claim, err)
		}
	}
}

func TestABellIsRungOnceForEachQuestion(t *testing.T) {
	client, replica, _ := pair()
	var toReplica, toClient int
	client.out.bell, replica.in.bell = func() { toReplica++ }, func() { toClient++ }
	if !replica.Watch().AskForBell() {
		t.Error("an empty ring has a frame")
	}
	for range 2 {
		_, _ = client.Write(make([]byte, 2*maxFrame), true)
	}
	if replica.Watch().AskForBell() {
		t.Error("a reader may sleep beside a frame")
	}
	if _, err := readAll(replica); err != nil || toReplica != 1 || toClient != 1 {
		t.Errorf("%d bells for the frames, %d for the room: %v", toReplica, toClient, err)
	}
}

// FuzzReader lets a client write anything anywhere, between the replica's reads and writes. The
// replica must stay inside its memory, and take only frames with the right checksum.
func FuzzReader(f *testing.F) {
	client, _, memory := pair()
	_, _ = client.Write([]byte("an order"), false)
	f.Add(bytes.Clone(memory[controlBytes:][:lineBytes]), []byte{0, 0, 7})
	f.Add([]byte("\xf8\x0f\x00\x80"), []byte{1, 63, 200, 2, 1, 0})
	f.Fuzz(func(t *testing.T, rubbish, steps []byte) {
		client, replica, memory := pair()
		b := make([]byte, 2*maxFrame)
		for ; len(steps) >= 3; steps = steps[3:] {
			switch place := int(steps[1]) * lineBytes; steps[0] % 4 {
			case 0:
				copy(memory[controlBytes+place%maxFrame:], rubbish)
			case 1:
				copy(memory[place%controlBytes:], rubbish)
			case 2:
				_, _ = client.Write(b[:place%len(b)], true)
			case 3:
				_, _ = replica.Write(b[:place%len(b)], true)
			}
			before, hadRest := replica.in.ring, len(replica.in.rest) > 0
			header := before.next().header.Load()
			n, err := replica.Read(b[:int(steps[2])*32])
			data := append(b[:n:n], replica.in.rest...)
			if n > 0 && !hadRest && (len(data) != int(uint16(header)) || before.checksum(data) != uint32(header>>32)) {
				t.Fatalf("%d bytes were taken for the header %x", len(data), header)
			}
			if moved := replica.in.at - before.at; moved > maxFrame || err != nil && moved+uint64(n) > 0 {
				t.Fatalf("a read of %d bytes has moved the position by %d: %v", n, moved, err)
			}
		}
	})
}
