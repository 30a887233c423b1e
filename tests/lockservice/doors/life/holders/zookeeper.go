package main

import "github.com/go-zookeeper/zk"

var adapters = map[string]adapter{"lock": withLock}

func connect(addresses []string) *zk.Conn {
	client, _, err := zk.Connect(addresses, ttl, zk.WithLogInfo(false))
	return must(client, err)
}

func withLock(addresses []string, name string) taker {
	client := connect(addresses)
	return func() (hold, error) {
		lock := zk.NewLock(client, "/"+name, zk.WorldACL(zk.PermAll))
		if err := lock.Lock(); err != nil {
			client.Close() // a Lock that fails leaves its node
			client = connect(addresses)
			return hold{}, err
		}
		session := client.SessionID()
		holds := func() error { return orNo(client.State() == zk.StateHasSession && client.SessionID() == session, nil) }
		return hold{holds, lock.Unlock}, nil
	}
}
