// Shared locks, semaphores, watches and elections.
package main

import (
	"context"
	"fmt"
	"strconv"
	"time"

	"go.etcd.io/etcd/clientv3"
	"go.etcd.io/etcd/clientv3/concurrency"
	recipe "go.etcd.io/etcd/contrib/recipes"
)

const (
	permits = 3
	queue   = "/semaphore/"
	watched = "/watched"
)

func open(etcd *clientv3.Client, ttl int) *concurrency.Session {
	session, err := concurrency.NewSession(etcd, concurrency.WithTTL(ttl))
	die(err)
	return session
}

// shared takes one lock as a reader, with etcd's own recipe.
func (b *bench) shared(client int, etcd *clientv3.Client) {
	session := open(etcd, 30)
	defer session.Close()
	mutex := recipe.NewRWMutex(session, "/shared")
	b.repeat(client, func() error {
		if err := mutex.RLock(); err != nil {
			return err
		}
		return mutex.RUnlock()
	})
}

// semaphore is the recipe of concurrency.Mutex with more holders: the oldest keys have the permits.
func (b *bench) semaphore(client int, etcd *clientv3.Client) {
	session := open(etcd, 30)
	defer session.Close()
	key := fmt.Sprint(queue, client)
	b.repeat(client, func() error {
		queued, err := etcd.Txn(b.ctx).Then(
			clientv3.OpPut(key, "", clientv3.WithLease(session.Lease())),
			clientv3.OpGet(queue, clientv3.WithPrefix(), clientv3.WithCountOnly())).Commit()
		if err != nil {
			return err
		}
		if excess := queued.Responses[1].GetResponseRange().Count - permits; excess > 0 {
			b.waitForDeletes(etcd, excess, queued.Header.Revision)
		}
		_, err = etcd.Delete(b.ctx, key)
		return err
	})
}

func (b *bench) waitForDeletes(etcd *clientv3.Client, count int64, after int64) {
	ctx, cancel := context.WithCancel(b.ctx)
	defer cancel()
	for page := range etcd.Watch(ctx, queue, clientv3.WithPrefix(), clientv3.WithRev(after+1),
		clientv3.WithFilterPut()) {
		if count -= int64(len(page.Events)); count <= 0 {
			return
		}
	}
	die(fmt.Errorf("the watch of %s has ended", queue))
}

// stamp puts the time into the watched key, again and again.
func (b *bench) stamp(etcd *clientv3.Client) {
	for time.Now().Before(b.end) {
		_, err := etcd.Put(b.ctx, watched, fmt.Sprint(time.Now().UnixNano()))
		die(err)
	}
}

// watch counts each event as an operation that began with its put.
func (b *bench) watch(client int, etcd *clientv3.Client) {
	ctx, cancel := context.WithDeadline(b.ctx, b.end)
	defer cancel()
	for page := range etcd.Watch(ctx, watched) {
		for _, event := range page.Events {
			stamp, err := strconv.ParseInt(string(event.Kv.Value), 10, 64)
			die(err)
			b.note(client, time.Unix(0, stamp))
		}
	}
}

// campaign prints a line when it is elected, and stays in office.
func campaign(etcd *clientv3.Client, name string, ttl int) {
	session := open(etcd, ttl)
	die(concurrency.NewElection(session, name).Campaign(context.Background(), value))
	fmt.Println("elected")
	<-session.Done()
}
