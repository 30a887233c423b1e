package main

import (
	"fmt"
	"strconv"
	"sync/atomic"
	"time"

	clientv3 "go.etcd.io/etcd/client/v3"
	"go.etcd.io/etcd/client/v3/concurrency"
)

var stories = map[string]func(*clientv3.Client){
	"mutex": mutex, "election": election, "stm": stm, "snapshot": snapshot, "watch": watch, "txn": txn,
	"fenced": fenced, "failover": failover,
}

func mutex(client *clientv3.Client) {
	first := concurrency.NewMutex(newSession(client), "mutex")
	check(first.TryLock(ctx))
	expect(must(client.Get(ctx, first.Key())).Kvs[0].CreateRevision, first.Header().Revision)
	expect(concurrency.ErrLocked, concurrency.NewMutex(newSession(client), "mutex").TryLock(ctx))
	expect(int64(1), countKeys(client, "mutex/"))

	holders := make(chan *concurrency.Mutex, 2)
	var waiters []*concurrency.Mutex
	for len(waiters) < 2 {
		waiter := concurrency.NewMutex(newSession(client), "mutex")
		waiters = append(waiters, waiter)
		go func() {
			check(waiter.Lock(ctx))
			holders <- waiter
		}()
		until(func() bool { return countKeys(client, "mutex/") == int64(1+len(waiters)) })
	}
	holder := first
	for _, next := range waiters {
		expect(0, len(holders))
		expect(true, must(client.Txn(ctx).If(holder.IsOwner()).Commit()).Succeeded)
		isOwner, token := holder.IsOwner(), holder.Header().Revision
		check(holder.Unlock(ctx))
		holder = <-holders
		expect(true, holder == next)
		expect(true, holder.Header().Revision > token)
		expect(false, must(client.Txn(ctx).If(isOwner).Commit()).Succeeded)
	}
}

func election(client *clientv3.Client) {
	secondSession := newSession(client)
	first := concurrency.NewElection(newSession(client), "office")
	second := concurrency.NewElection(secondSession, "office")
	_, err := first.Leader(ctx)
	expect(concurrency.ErrElectionNoLeader, err)
	leaders := concurrency.NewElection(newSession(client), "office").Observe(ctx)
	observed := func() string { return string((<-leaders).Kvs[0].Value) }

	check(first.Campaign(ctx, "one"))
	expect("one", observed())
	elected := make(chan error, 1)
	go func() { elected <- second.Campaign(ctx, "two") }()
	until(func() bool { return countKeys(client, "office/") == 2 })
	check(first.Proclaim(ctx, "one again"))
	expect("one again", observed())
	leader := must(first.Leader(ctx)).Kvs[0]
	expect([]any{first.Key(), first.Rev(), "one again"},
		[]any{string(leader.Key), leader.CreateRevision, string(leader.Value)})
	expect(0, len(elected))

	check(first.Resign(ctx))
	check(<-elected)
	expect("two", observed())
	check(secondSession.Close())
	expect(concurrency.ErrElectionNotLeader, second.Proclaim(ctx, "late"))
}

func stm(client *clientv3.Client) {
	const workers, transfers = 4, 5
	for _, isolation := range []concurrency.Isolation{
		concurrency.SerializableSnapshot, concurrency.Serializable, concurrency.RepeatableReads} {
		from, to := fmt.Sprint("stm/from", isolation), fmt.Sprint("stm/to", isolation)
		must(client.Put(ctx, from, "100"))
		must(client.Put(ctx, to, "0"))
		transfer := func(memory concurrency.STM) error {
			left, right := must(strconv.Atoi(memory.Get(from))), must(strconv.Atoi(memory.Get(to)))
			memory.Put(from, strconv.Itoa(left-1))
			memory.Put(to, strconv.Itoa(right+1))
			return nil
		}
		inParallel(workers, func(int) {
			for count := 0; count < transfers; count++ {
				must(concurrency.NewSTM(client, transfer, concurrency.WithIsolation(isolation)))
			}
		})
		expect([]string{"80", "20"}, []string{valueOf(client, from), valueOf(client, to)})
	}
}

// Somebody writes between the two reads of the first attempt.
func snapshot(client *clientv3.Client) {
	write := func(value string) {
		must(client.Txn(ctx).Then(clientv3.OpPut("pair/a", value), clientv3.OpPut("pair/b", value)).Commit())
	}
	for isolation, expected := range map[concurrency.Isolation][]string{
		concurrency.Serializable: {"old old", "new new"}, concurrency.RepeatableReads: {"old new", "new new"}} {
		write("old")
		var attempts []string
		must(concurrency.NewSTM(client, func(memory concurrency.STM) error {
			a := memory.Get("pair/a")
			if len(attempts) == 0 {
				write("new")
			}
			attempts = append(attempts, a+" "+memory.Get("pair/b"))
			return nil
		}, concurrency.WithIsolation(isolation)))
		expect(expected, attempts)
	}
}

func watch(client *clientv3.Client) {
	must(client.Put(ctx, "watch/a", "0"))
	first := must(client.Put(ctx, "watch/a", "1")).Header.Revision
	must(client.Put(ctx, "watched not", "2"))
	second := must(client.Put(ctx, "watch/b", "3")).Header.Revision
	answers := client.Watch(ctx, "watch/", clientv3.WithPrefix(), clientv3.WithRev(first), clientv3.WithPrevKV())
	expect([]string{fmt.Sprint("PUT watch/a=1 after 0 at ", first), fmt.Sprint("PUT watch/b=3 at ", second)},
		nextEvents(answers, 2))

	// The events of one revision come in one answer.
	third := must(client.Delete(ctx, "watch/", clientv3.WithPrefix())).Header.Revision
	expect([]string{fmt.Sprint("DELETE watch/a= after 1 at ", third), fmt.Sprint("DELETE watch/b= after 3 at ", third)},
		nextEvents(answers, 1))
}

func txn(client *clientv3.Client) {
	must(client.Put(ctx, "txn/a", "1"))
	inner := clientv3.OpTxn(
		[]clientv3.Cmp{clientv3.Compare(clientv3.Value("txn/a"), "=", "2")},
		[]clientv3.Op{clientv3.OpDelete("txn/a")},
		[]clientv3.Op{clientv3.OpPut("txn/c", "3"), clientv3.OpGet("txn/", clientv3.WithPrefix())})
	answer := must(client.Txn(ctx).
		If(clientv3.Compare(clientv3.CreateRevision("txn/b"), "=", 0), clientv3.Compare(clientv3.Version("txn/a"), ">", 0)).
		Then(clientv3.OpPut("txn/b", "2"), inner).Commit())
	nested := answer.Responses[1].GetResponseTxn()
	expect([]bool{true, false}, []bool{answer.Succeeded, nested.Succeeded})
	var keys []string
	for _, key := range nested.Responses[1].GetResponseRange().Kvs {
		keys = append(keys, fmt.Sprintf("%s=%s %t", key.Key, key.Value, key.CreateRevision == answer.Header.Revision))
	}
	expect([]string{"txn/a=1 false", "txn/b=2 true", "txn/c=3 true"}, keys)
}

func fenced(client *clientv3.Client) {
	lock := concurrency.NewMutex(newSession(client), "fenced")
	check(lock.Lock(ctx))
	letTheTestAct("fenced", lock.Header().Revision)
}

// One lock is kept across the failover. Another one goes from hand to hand, and each of its holders writes a key
// that is watched.
func failover(client *clientv3.Client) {
	const workers, turnsEach = 3, 3
	session := newSession(client)
	kept, rival := concurrency.NewMutex(session, "kept"), concurrency.NewMutex(newSession(client), "kept")
	check(kept.Lock(ctx))
	answers := client.Watch(ctx, "turn", clientv3.WithRev(kept.Header().Revision))

	var holders atomic.Int32
	var turns [workers]atomic.Int32
	go inParallel(workers, func(number int) {
		lock := concurrency.NewMutex(newSession(client), "busy")
		for {
			until(func() bool { return lock.Lock(ctx) == nil })
			expect(int32(1), holders.Add(1))
			until(func() bool { return succeeded(client.Put(ctx, "turn", strconv.Itoa(number))) })
			holders.Add(-1)
			turns[number].Add(1)
			until(func() bool { return lock.Unlock(ctx) == nil })
		}
	})
	awaitTurns := func() {
		for number := range turns {
			goal := turns[number].Load() + turnsEach
			until(func() bool { return turns[number].Load() >= goal })
		}
	}
	awaitTurns()
	letTheTestAct()
	awaitTurns()

	expect(int64(ttlSeconds), must(client.KeepAliveOnce(ctx, session.Lease())).TTL)
	expect(concurrency.ErrLocked, rival.TryLock(ctx))
	check(kept.Unlock(ctx))
	check(rival.TryLock(ctx))

	// The watch has neither lost nor repeated a write.
	last := must(client.Get(ctx, "turn")).Kvs[0].Version
	for version := int64(0); version < last; {
		answer, isOpen := <-answers
		check(answer.Err())
		expect(true, isOpen)
		for _, event := range answer.Events {
			version++
			expect(version, event.Kv.Version)
		}
	}
}

// nextEvents describes the events of as many whole answers as it takes to have count of them.
func nextEvents(answers clientv3.WatchChan, count int) (events []string) {
	for len(events) < count {
		answer, isOpen := <-answers
		check(answer.Err())
		expect(true, isOpen)
		for _, event := range answer.Events {
			text := fmt.Sprintf("%s %s=%s", event.Type, event.Kv.Key, event.Kv.Value)
			if event.PrevKv != nil {
				text += " after " + string(event.PrevKv.Value)
			}
			events = append(events, fmt.Sprint(text, " at ", event.Kv.ModRevision))
		}
	}
	return events
}

func countKeys(client *clientv3.Client, prefix string) int64 {
	return must(client.Get(ctx, prefix, clientv3.WithPrefix(), clientv3.WithCountOnly())).Count
}

func valueOf(client *clientv3.Client, key string) string {
	return string(must(client.Get(ctx, key)).Kvs[0].Value)
}

func succeeded(_ any, err error) bool { return err == nil }

// The test that runs the story limits the wait.
func until(condition func() bool) {
	for !condition() {
		time.Sleep(20 * time.Millisecond)
	}
}
