package main

import (
	"fmt"
	"time"

	"github.com/zeromicro/go-zero/core/logx"
	"github.com/zeromicro/go-zero/core/stores/redis"
)

func newStore() *redis.Redis {
	logx.Disable()
	return redis.MustNewRedis(redis.RedisConf{Host: address, Type: redis.NodeType, PingTimeout: long})
}

func tourGoZero(k, _ string) {
	store := newStore()
	mine, theirs := redis.NewRedisLock(store, k), redis.NewRedisLock(store, k)
	mine.SetExpire(200)
	theirs.SetExpire(200)
	fmt.Println("acquire", must(mine.Acquire()), must(theirs.Acquire()))
	mine.SetExpire(400)
	fmt.Println("acquire again", must(mine.Acquire()))
	fmt.Println("left", isAbout(time.Duration(must(store.Ttl(k)))*time.Second, 401*time.Second))
	fmt.Println("release", must(theirs.Release()), must(mine.Release()), must(mine.Release()))
	mine.SetExpire(0) // the library adds half a second
	fmt.Println("acquire for a moment", must(mine.Acquire()))
	for !must(theirs.Acquire()) {
		time.Sleep(30 * time.Millisecond)
	}
	fmt.Println("after expiry", must(mine.Release()), must(theirs.Release()))
}

func connectGoZero(key string) attempt {
	store := newStore()
	return func() func() {
		lock := redis.NewRedisLock(store, key)
		lock.SetExpire(int(ttl.Seconds()))
		if isTaken, _ := lock.Acquire(); !isTaken {
			return nil
		}
		return func() { lock.Release() }
	}
}
