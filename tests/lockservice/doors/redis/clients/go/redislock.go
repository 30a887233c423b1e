package main

import (
	"fmt"
	"time"

	"github.com/bsm/redislock"
)

func tourRedislock(k, l string) {
	one, other := redislock.New(newClient()), redislock.New(newClient())
	failure := func(_ *redislock.Lock, err error) error { return err }
	both := must(one.ObtainMulti(ctx, []string{k, l}, long, &redislock.Options{Token: "a", Metadata: "meta"}))
	fmt.Println("obtain one of them", failure(other.ObtainMulti(ctx, []string{l, l + "2"}, long, nil)))
	fmt.Println("obtain both again", failure(other.ObtainMulti(ctx, []string{k, l}, 2*long,
		&redislock.Options{Token: "a", Metadata: "meta"})), isAbout(must(both.TTL(ctx)), 2*long))
	fmt.Println("refresh", both.Refresh(ctx, 3*long, nil), isAbout(must(both.TTL(ctx)), 3*long))
	fmt.Println("release", both.Release(ctx), both.Release(ctx))
	fmt.Println("late refresh", both.Refresh(ctx, long, nil), must(both.TTL(ctx)))
	client := newClient()
	both = must(one.ObtainMulti(ctx, []string{k, l}, long, nil))
	fmt.Println("with one key gone", client.Del(ctx, k).Val(), both.Refresh(ctx, long, nil), both.Release(ctx))
	fmt.Println("the other stays", client.Exists(ctx, l).Val())

	old := must(one.Obtain(ctx, k, long, &redislock.Options{Token: "a", Metadata: "old"}))
	fmt.Println("another token", failure(other.Obtain(ctx, k, long, &redislock.Options{Token: "b", Metadata: "new"})))
	renamed := must(other.Obtain(ctx, k, 2*long, &redislock.Options{Token: "a", Metadata: "new"}))
	fmt.Println("other metadata", renamed.Metadata(), isAbout(must(renamed.TTL(ctx)), 2*long), old.Release(ctx))
	fmt.Println("shorten", renamed.Refresh(ctx, 300*time.Millisecond, nil))
	patiently := &redislock.Options{RetryStrategy: redislock.LinearBackoff(30 * time.Millisecond)}
	later := must(one.Obtain(ctx, k, long, patiently))
	fmt.Println("after expiry", renamed.Release(ctx), later.Release(ctx))
}

func connectRedislock(key string) attempt {
	locks := redislock.New(newClient())
	return func() func() {
		lock, err := locks.Obtain(ctx, key, ttl, nil)
		if err != nil {
			return nil
		}
		return func() { lock.Release(ctx) }
	}
}
