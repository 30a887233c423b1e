package main

import (
	"errors"
	"time"

	"github.com/bsm/redislock"
	"github.com/go-redsync/redsync/v4"
	"github.com/go-redsync/redsync/v4/redis/goredis/v9"
	"github.com/redis/go-redis/v9"
	"github.com/redis/rueidis"
	"github.com/redis/rueidis/rueidislock"
	"github.com/zeromicro/go-zero/core/logx"
	zero "github.com/zeromicro/go-zero/core/stores/redis"
)

var adapters = map[string]adapter{
	"redsync": withRedsync(""), "redsync-sentinel": withRedsync("mymaster"),
	"redislock": withRedislock, "go-zero": withGoZero, "rueidislock": withRueidislock,
}

// Each command takes the next connection of the pool. With a master's name, the addresses are sentinels.
func pooled(addresses []string, master string) redis.UniversalClient {
	return redis.NewUniversalClient(
		&redis.UniversalOptions{Addrs: addresses, MasterName: master, PoolFIFO: true, MinIdleConns: 4})
}

func withRedsync(master string) adapter {
	return func(addresses []string, name string) taker {
		locks := redsync.New(goredis.NewPool(pooled(addresses, master)))
		return func() (hold, error) {
			mutex := locks.NewMutex(name, redsync.WithExpiry(ttl), redsync.WithTimeoutFactor(0.5))
			err := mutex.TryLock()
			if errors.As(err, new(*redsync.ErrTaken)) || errors.Is(err, redsync.ErrFailed) {
				err = errNo
			}
			return hold{func() error { return orNo(mutex.Extend()) }, func() error { return orNo(mutex.Unlock()) }}, err
		}
	}
}

func withRedislock(addresses []string, name string) taker {
	locks := redislock.New(pooled(addresses, ""))
	return func() (hold, error) {
		lock, err := locks.Obtain(ctx, name, ttl, nil)
		if errors.Is(err, redislock.ErrNotObtained) {
			err = errNo
		}
		return hold{func() error { return lock.Refresh(ctx, ttl, nil) }, func() error { return lock.Release(ctx) }}, err
	}
}

func withGoZero(addresses []string, name string) taker {
	logx.Disable()
	store := zero.MustNewRedis(zero.RedisConf{Host: addresses[0], Type: zero.NodeType, PingTimeout: ttl})
	return func() (hold, error) {
		lock := zero.NewRedisLock(store, name)
		lock.SetExpire(ttlSeconds)
		acquire := func() error { return orNo(lock.Acquire()) }
		return hold{acquire, func() error { return orNo(lock.Release()) }}, acquire()
	}
}

func withRueidislock(addresses []string, name string) taker {
	locker := must(rueidislock.NewLocker(rueidislock.LockerOption{
		ClientOption: rueidis.ClientOption{InitAddress: addresses},
		KeyMajority:  1, KeyValidity: ttl, NoLoopTracking: true, TryNextAfter: 5 * time.Second}))
	return func() (hold, error) {
		held, release, err := locker.WithContext(ctx, name)
		if err != nil {
			return hold{}, err
		}
		return hold{held.Err, func() error { release(); return nil }}, nil
	}
}
