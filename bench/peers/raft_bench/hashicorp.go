package main

import (
	"io"
	"os"
	"path/filepath"
	"strconv"

	"github.com/hashicorp/go-hclog"
	"github.com/hashicorp/raft"
	raftboltdb "github.com/hashicorp/raft-boltdb/v2"
	"go.etcd.io/bbolt"
)

func startHashicorp(m *member) func() lane {
	logger := hclog.New(&hclog.LoggerOptions{Level: hclog.Error, Output: os.Stderr})
	config := raft.DefaultConfig()
	config.LocalID = raft.ServerID(strconv.Itoa(m.number))
	config.Logger = logger
	// The heartbeat has no setting of its own: it comes every 25 to 50 ms with this time-out.
	config.HeartbeatTimeout = electionTimeout
	config.ElectionTimeout = electionTimeout
	config.LeaderLeaseTimeout = electionTimeout
	// Commands queue while the leader syncs, and then share one sync.
	config.BatchApplyCh = true
	// The most allowed; it bounds the leader's batches as well as its messages.
	config.MaxAppendEntries = 1024

	store, err := raftboltdb.New(raftboltdb.Options{
		Path: filepath.Join(m.dir, "raft.db"),
		// The list of free pages is rebuilt on opening, not written; every commit is still synced.
		BoltOptions: &bbolt.Options{NoFreelistSync: true, FreelistType: bbolt.FreelistMapType},
		// The more compact encoding of each entry's time.
		MsgpackUseNewTimeFormat: true,
	})
	check(err)
	// Replicating and applying read recent entries from memory, not from the store.
	cache, err := raft.NewLogCache(max(16384, 2*m.inFlight), store)
	check(err)
	snapshots, err := raft.NewFileSnapshotStoreWithLogger(m.dir, 1, logger)
	check(err)
	transport, err := raft.NewTCPTransportWithConfig(m.addresses[m.number-1], nil,
		&raft.NetworkTransportConfig{
			Logger: logger, MaxPool: 3, Timeout: callTimeout, MsgpackUseNewTimeFormat: true,
		})
	check(err)

	var members raft.Configuration
	for i, address := range m.addresses {
		members.Servers = append(members.Servers,
			raft.Server{ID: raft.ServerID(strconv.Itoa(i + 1)), Address: raft.ServerAddress(address)})
	}
	check(raft.BootstrapCluster(config, cache, store, snapshots, transport, members))
	node, err := raft.NewRaft(config, hashicorpMachine{m}, cache, store, snapshots, transport)
	check(err)
	go func() {
		for leading := range node.LeaderCh() {
			m.setLeading(leading)
		}
	}()

	// The leader has applied a command of its own before it reads, so it needs no barrier.
	m.read = func() error { return node.VerifyLeader().Error() }
	// No time-out, which would cost a timer for each command and only bounds the queueing.
	return func() lane {
		return func(command []byte) error { return node.Apply(command, 0).Error() }
	}
}

type hashicorpMachine struct{ *member }

func (h hashicorpMachine) Apply(entry *raft.Log) any {
	h.apply(entry.Data)
	return nil
}

func (h hashicorpMachine) Snapshot() (raft.FSMSnapshot, error) {
	return hashicorpSnapshot{h.snapshot()}, nil
}

func (h hashicorpMachine) Restore(r io.ReadCloser) error { return h.restore(r) }

type hashicorpSnapshot struct{ tally }

func (s hashicorpSnapshot) Persist(sink raft.SnapshotSink) error {
	if err := s.save(sink); err != nil {
		sink.Cancel()
		return err
	}
	return sink.Close()
}

func (hashicorpSnapshot) Release() {}
