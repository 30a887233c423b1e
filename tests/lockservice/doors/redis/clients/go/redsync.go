package main

import (
	"fmt"
	"time"

	"github.com/go-redsync/redsync/v4"
	"github.com/go-redsync/redsync/v4/redis/goredis/v9"
)

func newRedsync() *redsync.Redsync { return redsync.New(goredis.NewPool(newClient())) }

func tourRedsync(k, _ string) {
	one, other, client := newRedsync(), newRedsync(), newClient()
	show := func(what string) func(bool, error) {
		return func(done bool, err error) { fmt.Println(what, done, err) }
	}
	mine := one.NewMutex(k, redsync.WithExpiry(long))
	fmt.Println("lock", mine.Lock(), other.NewMutex(k, redsync.WithExpiry(long)).TryLock())
	show("valid")(mine.Valid())
	stranger := other.NewMutex(k, redsync.WithExpiry(long), redsync.WithValue("another"), redsync.WithSetNXOnExtend())
	show("extend or take as another")(stranger.Extend())
	show("unlock as another")(stranger.Unlock())
	handed := other.NewMutex(k, redsync.WithExpiry(2*long), redsync.WithValue(mine.Value()))
	show("extend elsewhere")(handed.Extend())
	fmt.Println("left", isAbout(client.PTTL(ctx, k).Val(), 2*long))
	show("unlock")(mine.Unlock())
	show("unlock again")(mine.Unlock())
	show("late extend")(mine.Extend())
	show("extend or take a free lock")(stranger.Extend())
	show("extend or take again")(stranger.Extend())
	fmt.Println("shorten", client.PExpire(ctx, k, 300*time.Millisecond).Val())
	patient := one.NewMutex(k, redsync.WithExpiry(long), redsync.WithTries(1000))
	fmt.Println("lock after expiry", patient.Lock())
	show("late unlock")(stranger.Unlock())
	show("unlock")(patient.Unlock())
}

func connectRedsync(key string) attempt {
	locks := newRedsync()
	return func() func() {
		mutex := locks.NewMutex(key, redsync.WithExpiry(ttl), redsync.WithTimeoutFactor(0.5))
		if mutex.TryLock() != nil {
			return nil
		}
		return func() { mutex.Unlock() }
	}
}
