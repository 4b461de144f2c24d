package drill

import (
	"context"
	"encoding/json"
	"fmt"
	"io"
	"math/rand/v2"
	"os"
	"os/exec"
	"strings"
	"sync"
	"time"

	"exchange/internal/cluster"
	"exchange/internal/ringlink"
	"exchange/internal/wait"
)

// Bad clients that come through shared memory. They do nothing where the replicas offer no rings.

// The accounts of these clients, among those of the sample market.
const (
	rubbishAccount = cluster.OUCHTraders + 2
	unreadAccount  = cluster.OUCHTraders + 3
)

// rubbishInRings logs in, so that the leader polls the ring, and then overwrites the memory.
func rubbishInRings(ctx context.Context, s *badScene) {
	account := s.file.OUCH[rubbishAccount]
	for _, path := range s.ofLeader(cluster.Replica.OUCHRingAddress) {
		for ; ctx.Err() == nil; wait.Sleep(ctx, badPause) {
			c, err := ringlink.Dial(ctx, path)
			if err != nil {
				continue
			}
			_, _ = c.Write([]byte(loginPacket(account.Username, account.Password, 0)), false)
			wait.Sleep(ctx, badPause)
			scribble(ctx, c)
			c.Socket.Close()
			c.Unmap()
		}
	}
}

// scribble writes random bytes between real orders. Half of the words get the mark of the first
// lap, so that they pass for headers.
func scribble(ctx context.Context, c *ringlink.Client) {
	memory := c.Memory()
	for turn := 0; turn < 10 && ctx.Err() == nil; turn++ {
		_ = enterOrders(linkWriter{c}, nextRingOrder(), nextRingOrder())
		for range 1000 {
			word := memory[rand.IntN(len(memory)/64)*64:][:8]
			for i := range word {
				word[i] = byte(rand.Uint32())
			}
			if rand.IntN(2) == 0 {
				word[2], word[3] = 0, 0x80
			}
		}
		wait.Sleep(ctx, time.Millisecond)
	}
	_ = c.Socket.SetWriteDeadline(time.Now().Add(badPause))
	_, _ = c.Socket.Write(make([]byte, 100<<10)) // bells that nobody has asked for
}

// linkWriter drops what the ring has no room for.
type linkWriter struct{ *ringlink.Client }

func (w linkWriter) Write(b []byte) (int, error) { return w.Client.Write(b, false) }

// nextRingOrder is a UserRefNum above those of earlier turns and processes.
func nextRingOrder() uint32 { return uint32(cluster.Monotonic()/100_000)%(1<<31) + 1 }

// unreadRings sends orders and reads none of the answers, beside rings that only hold memory.
func unreadRings(ctx context.Context, s *badScene) {
	var holding sync.WaitGroup
	defer holding.Wait()
	holding.Go(func() { hold(ctx, s.ofLeader(cluster.Replica.FIXRingAddress), 60, "") })
	account := s.file.OUCH[unreadAccount]
	for _, path := range s.ofLeader(cluster.Replica.OUCHRingAddress) {
		conn := dial(ctx, path)
		if conn == nil {
			return
		}
		_, err := io.WriteString(conn, loginPacket(account.Username, account.Password, 0))
		for ; err == nil; wait.Sleep(ctx, badPause) {
			first := nextRingOrder()
			err = enterOrders(conn, first, first+19)
		}
	}
}

// unreadRingsKind is the place of unreadRings in badKinds.
const unreadRingsKind = 11

// livesFor is how long a client of dyingRings runs.
const livesFor = 200 * time.Millisecond

// dyingRings starts one process with unreadRings after another, and kills each.
func dyingRings(ctx context.Context, s *badScene) {
	own, _ := os.Executable() // without it no process starts
	turn, _ := json.Marshal(badTurn{Cluster: s.file, Kind: unreadRingsKind, For: time.Minute})
	for ctx.Err() == nil {
		life, kill := context.WithTimeout(ctx, livesFor)
		process := exec.CommandContext(life, own, BadClientsCommand)
		process.Stdin = strings.NewReader(string(turn))
		_ = process.Run()
		<-life.Done()
		kill()
	}
}

// ringsKept waits until no replica has a bad client's memory any more, and returns how many they
// still have when the time is over.
func (s *badScene) ringsKept(ctx context.Context) (kept int) {
	ctx, cancel := context.WithTimeout(ctx, s.o.Patience)
	defer cancel()
	for ; ; wait.Sleep(ctx, 10*time.Millisecond) {
		kept = 0
		for _, r := range s.file.Replicas {
			maps, _ := os.ReadFile(fmt.Sprintf("/proc/%d/maps", r.PID)) // other systems have no rings
			kept += strings.Count(string(maps), ringlink.MemoryName)
		}
		if kept == 0 || ctx.Err() != nil {
			return kept
		}
	}
}
