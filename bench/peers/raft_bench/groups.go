// One of dragonboat's three hosts for bench/groups, which describes its arguments and its orders.
package main

import (
	"context"
	"encoding/binary"
	"fmt"
	"io"
	"sync"
	"sync/atomic"
	"time"

	"github.com/lni/dragonboat/v4"
	"github.com/lni/dragonboat/v4/config"
	"github.com/lni/dragonboat/v4/logger"
	"github.com/lni/dragonboat/v4/plugin/tan"
	"github.com/lni/dragonboat/v4/statemachine"
)

const groupCommandBytes = 104

type group struct {
	host           *dragonboat.NodeHost
	shard, replica uint64
	patience       time.Duration // only this time-out finds a call that went to a dead leader
	loaded         atomic.Bool
	lanes          sync.WaitGroup
	mutex          sync.Mutex // for all below
	answered       int
	slowest        time.Duration
}

func (g *group) leads() bool {
	leader, _, known, _ := g.host.GetLeaderID(g.shard)
	return known && leader == g.replica
}

func (g *group) drive() {
	defer g.lanes.Done()
	call := sessionLane(g.host, g.shard, g.patience)
	for g.loaded.Load() {
		begin := time.Now()
		check(call(commandOf(measured, groupCommandBytes)))
		g.mutex.Lock()
		g.answered++
		g.slowest = max(g.slowest, time.Since(begin))
		g.mutex.Unlock()
	}
}

func (g *group) obey(order string, lanes int) (number any) {
	switch order {
	case "answered", "slowest":
		g.mutex.Lock()
		defer g.mutex.Unlock()
		if order == "answered" {
			return g.answered
		}
		number, g.slowest = g.slowest.Seconds(), 0
		return number
	case "applied":
		check(retry(func() (err error) {
			ctx, cancel := context.WithTimeout(context.Background(), callTimeout)
			defer cancel()
			number, err = g.host.SyncRead(ctx, g.shard, nil)
			return err
		}))
		return number
	case "stop":
		g.lanes.Wait()
		return 0 // an error ends the process
	}
	if order != "load-all" && !g.leads() {
		return 0
	}
	for range lanes {
		g.loaded.Store(true)
		g.lanes.Add(1)
		go g.drive()
	}
	return 1
}

func serveGroups(args []string) {
	number, count := parseCount(args[0], 3), parseCount(args[2], 1<<16)
	members := map[uint64]dragonboat.Target{}
	for i, port := range args[3:6] {
		members[uint64(i+1)] = fmt.Sprint("127.0.0.1:", parseCount(port, 65535))
	}
	logger.SetLoggerFactory(func(string) logger.ILogger { return errorLogger{} })
	expert := config.GetDefaultExpertConfig()
	// With one worker of each kind and one Pebble, all groups share each sync. Tan is faster only
	// for one group.
	expert.Engine = config.EngineConfig{
		ExecShards: 1, CommitShards: 1, ApplyShards: 1, SnapshotShards: 1, CloseShards: 1,
	}
	expert.LogDB.Shards = 1
	if count == 1 {
		expert.LogDBFactory = tan.Factory
	}
	// A tick for each heartbeat is the cheapest at rest. With hundreds of groups, the usual
	// heartbeats can overload busy cores so that elections never end, so all timers run slower.
	interval := heartbeat
	if count > 200 {
		interval *= 10
	}
	host, err := dragonboat.NewNodeHost(config.NodeHostConfig{
		NodeHostDir:    args[1],
		RTTMillisecond: uint64(interval.Milliseconds()),
		RaftAddress:    members[uint64(number)],
		Expert:         expert,
	})
	check(err)
	groups := make([]*group, count)
	for i := range groups {
		groups[i] = &group{host: host, shard: uint64(i + 1), replica: uint64(number)}
		groups[i].patience = 2 * (electionTimeout / heartbeat) * interval
		create := func(_, _ uint64) statemachine.IStateMachine { return new(counter) }
		check(host.StartReplica(members, false, create, replicaConfig(groups[i].shard, number, heartbeat)))
	}
	for {
		var order string
		var lanes int
		if _, err := fmt.Scan(&order, &lanes); err != nil {
			return
		}
		var numbers []any
		for _, g := range groups {
			g.loaded.Store(g.loaded.Load() && order != "stop")
		}
		for _, g := range groups {
			numbers = append(numbers, g.obey(order, lanes))
		}
		fmt.Println(numbers...)
	}
}

type counter struct{ calls uint64 }

func (c *counter) Update(statemachine.Entry) (statemachine.Result, error) {
	c.calls++
	return statemachine.Result{}, nil
}

func (c *counter) SaveSnapshot(w io.Writer, _ statemachine.ISnapshotFileCollection, _ <-chan struct{}) error {
	return binary.Write(w, binary.LittleEndian, c.calls)
}

func (c *counter) RecoverFromSnapshot(r io.Reader, _ []statemachine.SnapshotFile, _ <-chan struct{}) error {
	return binary.Read(r, binary.LittleEndian, &c.calls)
}

func (c *counter) Lookup(any) (any, error) { return c.calls, nil }
func (c *counter) Close() error            { return nil }
