package main

import (
	"context"
	"errors"
	"io"
	"log"
	"time"

	"github.com/lni/dragonboat/v4"
	"github.com/lni/dragonboat/v4/client"
	"github.com/lni/dragonboat/v4/config"
	"github.com/lni/dragonboat/v4/logger"
	"github.com/lni/dragonboat/v4/plugin/tan"
	"github.com/lni/dragonboat/v4/raftio"
	"github.com/lni/dragonboat/v4/statemachine"
)

const (
	shard = 1
	// Short, so that the members seldom draw the same election time-out.
	tick = 10 * time.Millisecond
	// Beyond this many, dragonboat evicts sessions.
	mostSessions = 4096
)

func startDragonboat(m *member, withSessions bool) func() lane {
	logger.SetLoggerFactory(func(string) logger.ILogger { return errorLogger{} })
	machine := dragonboatMachine{m}
	expert := config.GetDefaultExpertConfig()
	// A plain log file, which the change log calls significantly faster than the default, Pebble.
	expert.LogDBFactory = tan.Factory
	// One group uses one worker of each kind; more would only wake on timers.
	expert.Engine = config.EngineConfig{
		ExecShards: 1, CommitShards: 1, ApplyShards: 1, SnapshotShards: 1, CloseShards: 1,
	}
	host, err := dragonboat.NewNodeHost(config.NodeHostConfig{
		NodeHostDir:       m.dir,
		RTTMillisecond:    uint64(tick.Milliseconds()),
		RaftAddress:       m.addresses[m.number-1],
		RaftEventListener: machine,
		Expert:            expert,
	})
	check(err)
	members := map[uint64]dragonboat.Target{}
	for i, address := range m.addresses {
		members[uint64(i+1)] = address
	}
	create := func(_, _ uint64) statemachine.IStateMachine { return machine }
	check(host.StartReplica(members, false, create, replicaConfig(shard, m.number, tick)))

	m.read = func() error { return retry(func() error { return read(host) }) }
	return func() lane {
		if withSessions {
			return sessionLane(host, shard, callTimeout)
		}
		session := host.GetNoOPSession(shard)
		// Its queue takes 2,048 proposals, and refuses more with an error that asks for a retry.
		return func(command []byte) error {
			for {
				if err := propose(host, session, command, callTimeout); !errors.Is(err, dragonboat.ErrSystemBusy) {
					return err
				}
				time.Sleep(tick)
			}
		}
	}
}

func replicaConfig(shard uint64, number int, tick time.Duration) config.Config {
	return config.Config{
		ShardID:      shard,
		ReplicaID:    uint64(number),
		HeartbeatRTT: uint64(heartbeat / tick),
		ElectionRTT:  uint64(electionTimeout / tick),
		// As in hashicorp/raft, a leader without a majority steps down, and a laggard deposes none.
		CheckQuorum: true,
		PreVote:     true,
		// By default the log is never cut; this is seldom enough to cost little.
		SnapshotEntries: 100_000,
		// So that a follower a little behind gets entries, not a snapshot.
		CompactionOverhead: 50_000,
	}
}

// A command that has no answer after the patience is proposed again.
func sessionLane(host *dragonboat.NodeHost, shard uint64, patience time.Duration) lane {
	var session *client.Session
	check(retry(func() (err error) {
		ctx, cancel := context.WithTimeout(context.Background(), callTimeout)
		defer cancel()
		session, err = host.SyncGetSession(ctx, shard)
		return err
	}))
	return func(command []byte) error {
		// Exactly-once needs the same command repeated until it is answered.
		check(retry(func() error { return propose(host, session, command, patience) }))
		session.ProposalCompleted()
		return nil
	}
}

func retry(try func() error) error {
	for {
		if err := try(); !dragonboat.IsTempError(err) {
			return err
		}
		time.Sleep(tick)
	}
}

// Not SyncPropose, which costs a context and a timer for each command.
func propose(
	host *dragonboat.NodeHost, session *client.Session, command []byte, patience time.Duration) error {
	request, err := host.Propose(session, command, patience)
	if err != nil {
		return err
	}
	defer request.Release()
	return await(request)
}

// Not SyncRead, which also costs a context and a timer.
func read(host *dragonboat.NodeHost) error {
	request, err := host.ReadIndex(shard, callTimeout)
	if err != nil {
		return err
	}
	defer request.Release()
	if err = await(request); err == nil {
		_, err = host.ReadLocalNode(request, nil)
	}
	return err
}

func await(request *dragonboat.RequestState) error {
	switch result := <-request.ResultC(); {
	case result.Completed():
		return nil
	case result.Timeout():
		return dragonboat.ErrTimeout
	case result.Dropped():
		return dragonboat.ErrShardNotReady
	default:
		return errors.New("the command was rejected or aborted")
	}
}

type dragonboatMachine struct{ *member }

func (d dragonboatMachine) LeaderUpdated(info raftio.LeaderInfo) {
	d.setLeading(info.LeaderID == info.ReplicaID)
}

func (d dragonboatMachine) Update(entry statemachine.Entry) (statemachine.Result, error) {
	d.apply(entry.Cmd)
	return statemachine.Result{}, nil
}

func (d dragonboatMachine) SaveSnapshot(
	w io.Writer, _ statemachine.ISnapshotFileCollection, _ <-chan struct{}) error {
	return d.snapshot().save(w)
}

func (d dragonboatMachine) RecoverFromSnapshot(
	r io.Reader, _ []statemachine.SnapshotFile, _ <-chan struct{}) error {
	return d.restore(r)
}

func (dragonboatMachine) Lookup(any) (any, error) { return nil, nil }
func (dragonboatMachine) Close() error            { return nil }

type errorLogger struct{}

func (errorLogger) SetLevel(logger.LogLevel)          {}
func (errorLogger) Debugf(string, ...any)             {}
func (errorLogger) Infof(string, ...any)              {}
func (errorLogger) Warningf(string, ...any)           {}
func (errorLogger) Errorf(format string, args ...any) { log.Printf(format, args...) }
func (errorLogger) Panicf(format string, args ...any) { log.Panicf(format, args...) }
