package main

import (
	clientv3 "go.etcd.io/etcd/client/v3"
	"go.etcd.io/etcd/client/v3/concurrency"
)

var adapters = map[string]adapter{"mutex": withMutex, "election": withElection}

// A client keeps its session through all its turns, so that only a release can free the lock.
func newSession(addresses []string) *concurrency.Session {
	client := must(clientv3.New(clientv3.Config{Endpoints: addresses}))
	return must(concurrency.NewSession(client, concurrency.WithTTL(ttlSeconds)))
}

func withMutex(addresses []string, name string) taker {
	session := newSession(addresses)
	return func() (hold, error) {
		mutex := concurrency.NewMutex(session, name)
		return hold{until(session.Done()), func() error { return mutex.Unlock(ctx) }}, mutex.Lock(ctx)
	}
}

func withElection(addresses []string, name string) taker {
	session := newSession(addresses)
	return func() (hold, error) {
		election := concurrency.NewElection(session, name)
		proclaim := func() error { return election.Proclaim(ctx, "in office") }
		return hold{proclaim, func() error { return election.Resign(ctx) }}, election.Campaign(ctx, "elected")
	}
}
