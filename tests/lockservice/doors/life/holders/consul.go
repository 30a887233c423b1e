package main

import "github.com/hashicorp/consul/api"

// As many as `consul lock` has. Without retries, the package gives up a hold at the first failed read.
const monitorRetries = 3

var adapters = map[string]adapter{"lock": withLock, "semaphore": withSemaphore}

func withLock(addresses []string, name string) taker {
	client := must(api.NewClient(&api.Config{Address: addresses[0]}))
	return func() (hold, error) {
		lock := must(client.LockOpts(&api.LockOptions{
			Key: name, SessionTTL: ttl.String(), MonitorRetries: monitorRetries}))
		lost, err := lock.Lock(nil)
		return hold{until(lost), lock.Unlock}, err
	}
}

func withSemaphore(addresses []string, name string) taker {
	client := must(api.NewClient(&api.Config{Address: addresses[0]}))
	return func() (hold, error) {
		semaphore := must(client.SemaphoreOpts(&api.SemaphoreOptions{
			Prefix: name, Limit: 1, SessionTTL: ttl.String(), MonitorRetries: monitorRetries}))
		lost, err := semaphore.Acquire(nil)
		return hold{until(lost), semaphore.Release}, err
	}
}
