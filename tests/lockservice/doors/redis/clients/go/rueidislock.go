package main

import (
	"context"
	"errors"
	"fmt"
	"time"

	"github.com/redis/rueidis"
	"github.com/redis/rueidis/rueidislock"
)

func newLocker(options rueidislock.LockerOption) rueidislock.Locker {
	options.ClientOption = rueidis.ClientOption{InitAddress: []string{address}}
	options.TryNextAfter = time.Second // it gives a try up after this time, and by default after 20 ms
	return must(rueidislock.NewLocker(options))
}

// Nothing but a message of the server wakes a waiter, or tells a holder at once that its lock is gone.
func tourRueidislock(k, l string) {
	tourLockers(k, rueidislock.LockerOption{})
	tourLockers(l, rueidislock.LockerOption{KeyMajority: 1, NoLoopTracking: true, FallbackSETPX: true})
}

func tourLockers(name string, options rueidislock.LockerOption) {
	options.KeyValidity, options.ExtendInterval = long, long/2
	one, other, client := newLocker(options), newLocker(options), newClient()
	keys := []string{"rueidislock:0:" + name, "rueidislock:1:" + name, "rueidislock:2:" + name}

	mine, release, err := one.WithContext(ctx, name)
	fmt.Println("lock", err, mine.Err())
	_, _, err = other.TryWithContext(ctx, name)
	fmt.Println("try", errors.Is(err, rueidislock.ErrNotLocked))
	time.AfterFunc(300*time.Millisecond, release)
	theirs, release, err := other.WithContext(ctx, name)
	fmt.Println("lock after a release", err, mine.Err(), theirs.Err())
	// The last key is taken in the background, so one DEL may be too early.
	for begun := time.Now(); theirs.Err() == nil && time.Since(begun) < long/10; {
		client.Del(ctx, keys...)
		time.Sleep(30 * time.Millisecond)
	}
	fmt.Println("lost", theirs.Err())
	release()

	for _, key := range keys {
		client.SetNX(ctx, key, "dead", 300*time.Millisecond)
	}
	options.KeyValidity, options.ExtendInterval = ttl, ttl/10
	mine, release, err = newLocker(options).WithContext(ctx, name)
	fmt.Println("lock after expiry", err)
	waiting, cancel := context.WithTimeout(ctx, ttl*5/4)
	defer cancel()
	_, _, err = other.WithContext(waiting, name)
	fmt.Println("held beyond its first TTL", err, mine.Err())
	release()
}

func connectRueidislock(key string) attempt {
	locker := newLocker(rueidislock.LockerOption{KeyValidity: ttl})
	return func() func() {
		_, release, err := locker.TryWithContext(ctx, key)
		if err != nil {
			return nil
		}
		return release
	}
}
