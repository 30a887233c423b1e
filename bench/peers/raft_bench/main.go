// One of three members of a Go Raft library, which does what those of bench/embedded_bench do.
package main

import (
	"encoding/binary"
	"fmt"
	"hash/crc32"
	"io"
	"log"
	"math/rand/v2"
	"os"
	"strconv"
	"sync"
	"time"
)

// Quorate's time-outs. Both libraries wait for between one and two election time-outs.
const (
	heartbeat       = 50 * time.Millisecond
	electionTimeout = 250 * time.Millisecond
	callTimeout     = 10 * time.Second
)

// The first byte of a command. So the log says where the measurement begins and ends, and all
// members measure the same commands, whoever leads.
const (
	election byte = iota
	warmUp
	measured
	over
)

type options struct {
	number, inFlight, bytes int
	dir                     string
	warmUp, measured        time.Duration
	addresses               []string
	reads                   bool
}

// A lane has one command in flight: it returns when that is applied here, or has failed.
type lane func(command []byte) error

// Each starts a member, and returns what makes a lane once that member leads.
var libraries = map[string]func(*member) func() lane{
	"dragonboat":          func(m *member) func() lane { return startDragonboat(m, false) },
	"dragonboat-sessions": func(m *member) func() lane { return startDragonboat(m, true) },
	"hashicorp":           startHashicorp,
}

// The replicated state, and so a snapshot.
type tally struct {
	Commands, Digest uint64
	Phase            byte
}

func (t tally) save(w io.Writer) error { return binary.Write(w, binary.LittleEndian, t) }

type member struct {
	options
	read                 func() error // linearizable; the library sets it when it starts
	mutex                sync.Mutex   // for all below
	leadChanged          sync.Cond
	leading              bool
	tally                tally
	phaseBegin, phaseEnd time.Time
	cpuBefore            float64
	writtenBefore        float64
	latencies            histogram
	errors               int
}

var castagnoli = crc32.MakeTable(crc32.Castagnoli)

func (m *member) apply(command []byte) {
	hash := uint64(crc32.Checksum(command, castagnoli))
	m.mutex.Lock()
	defer m.mutex.Unlock()
	m.enter(command[0])
	if m.tally.Phase == measured {
		m.tally.Commands++
	}
	if m.tally.Phase != over {
		m.tally.Digest = (m.tally.Digest ^ hash) * 0x9e3779b97f4a7c15
	}
}

func (m *member) snapshot() tally {
	m.mutex.Lock()
	defer m.mutex.Unlock()
	return m.tally
}

func (m *member) restore(r io.Reader) error {
	var t tally
	if err := binary.Read(r, binary.LittleEndian, &t); err != nil {
		return err
	}
	m.mutex.Lock()
	defer m.mutex.Unlock()
	m.tally.Commands, m.tally.Digest = t.Commands, t.Digest
	m.enter(t.Phase)
	return nil
}

// The caller holds the mutex.
func (m *member) enter(phase byte) {
	if phase <= m.tally.Phase {
		return
	}
	m.tally.Phase = phase
	now, cpu := time.Now(), cpuSeconds()
	switch phase {
	case warmUp:
		m.phaseEnd = now.Add(m.warmUp)
	case measured:
		m.phaseEnd = now.Add(m.measured)
	case over:
		m.report(now.Sub(m.phaseBegin), cpu-m.cpuBefore)
	}
	m.phaseBegin, m.cpuBefore, m.writtenBefore = now, cpu, writtenBytes()
}

func (m *member) report(wall time.Duration, cpu float64) {
	fmt.Printf(`{"commands":%d,"digest":%d,"wall_s":%.6f,"cpu_s":%.6f,"answered":%d,"errors":%d,`+
		`"p50_us":%.1f,"p99_us":%.1f,"max_us":%d,"written":%.0f,"peak_mib":%.1f}`+"\n",
		m.tally.Commands, m.tally.Digest, wall.Seconds(), cpu, m.latencies.count, m.errors,
		m.latencies.micros(0.5), m.latencies.micros(0.99), m.latencies.slowest.Microseconds(),
		writtenBytes()-m.writtenBefore, peakMiB())
}

func (m *member) setLeading(leading bool) {
	m.mutex.Lock()
	defer m.mutex.Unlock()
	m.leading = leading
	m.leadChanged.Broadcast()
}

// Waits until this member leads, and returns the phase of a command made then.
func (m *member) awaitTurn() (phase byte, isNew bool, now time.Time) {
	m.mutex.Lock()
	defer m.mutex.Unlock()
	for !m.leading || m.tally.Phase == over {
		m.leadChanged.Wait()
	}
	if now = time.Now(); now.Before(m.phaseEnd) {
		return m.tally.Phase, false, now
	}
	return m.tally.Phase + 1, true, now
}

func (m *member) record(latency time.Duration, err error) {
	m.mutex.Lock()
	defer m.mutex.Unlock()
	if m.tally.Phase != measured {
		return
	}
	if err != nil {
		m.errors++
	} else {
		m.latencies.add(latency)
	}
}

func (m *member) drive(call lane) {
	for {
		phase, isNew, begin := m.awaitTurn()
		var err error
		isRead := m.reads && !isNew
		if isRead {
			err = m.read()
		} else {
			err = call(commandOf(phase, m.bytes))
		}
		if isRead || !m.reads {
			m.record(time.Since(begin), err)
		}
		if err != nil {
			time.Sleep(time.Millisecond) // a refusal is immediate, and must not make the lane spin
		}
	}
}

// Nothing that the disk could compress.
func commandOf(phase byte, bytes int) []byte {
	command := append(make([]byte, 0, bytes+7), phase)
	for len(command) < bytes {
		command = binary.LittleEndian.AppendUint64(command, rand.Uint64())
	}
	return command[:bytes]
}

func check(err error) {
	if err != nil {
		log.Fatal(err)
	}
}

func usage() {
	fmt.Fprintln(os.Stderr, "usage: raft_bench dragonboat|dragonboat-sessions|hashicorp "+
		"NUMBER DIR IN_FLIGHT BYTES WARM_S MEASURED_S PORT1 PORT2 PORT3 commit|read")
	os.Exit(64)
}

func parseCount(text string, most int) int {
	n, err := strconv.Atoi(text)
	if err != nil || n < 1 || n > most {
		usage()
	}
	return n
}

func parseSeconds(text string) time.Duration {
	s, err := strconv.ParseFloat(text, 64)
	if err != nil || !(s >= 0 && s <= 1e6) {
		usage()
	}
	return time.Duration(s * float64(time.Second))
}

func main() {
	args := os.Args[1:]
	if len(args) == 10 && args[0] == "dragonboat-groups" {
		serveGroups(args[1:])
		return
	}
	if len(args) != 11 || libraries[args[0]] == nil {
		usage()
	}
	mostLanes := 1 << 16
	if args[0] == "dragonboat-sessions" {
		mostLanes = mostSessions
	}
	m := &member{options: options{
		number:   parseCount(args[1], 3),
		dir:      args[2],
		inFlight: parseCount(args[3], mostLanes),
		bytes:    parseCount(args[4], 1<<24),
		warmUp:   parseSeconds(args[5]),
		measured: parseSeconds(args[6]),
		reads:    args[10] == "read",
	}}
	m.leadChanged.L = &m.mutex
	for _, port := range args[7:10] {
		m.addresses = append(m.addresses, fmt.Sprint("127.0.0.1:", parseCount(port, 65535)))
	}
	if info, err := os.Stat(m.dir); err != nil || !info.IsDir() {
		usage()
	}

	newLane := libraries[args[0]](m)
	m.awaitTurn()
	// No lane begins until all are made, so that sessions are registered before the warm-up.
	var made sync.WaitGroup
	made.Add(m.inFlight)
	for range m.inFlight {
		go func() {
			call := newLane()
			made.Done()
			made.Wait()
			m.drive(call)
		}()
	}
	select {}
}
