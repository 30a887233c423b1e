// Stories with go-zookeeper, for go_test: zk ENDPOINTS STORY
package main

import (
	"bufio"
	"fmt"
	"os"
	"reflect"
	"regexp"
	"runtime"
	"sort"
	"strings"
	"time"

	"github.com/go-zookeeper/zk"
)

var (
	open    = zk.WorldACL(zk.PermAll)
	stories = map[string]func(){
		"nodes": nodes, "watches": watches, "multi": multi, "lock": lock, "fenced": fenced, "failover": failover}
)

func main() {
	stories[os.Args[2]]()
	fmt.Println("done")
}

func nodes() {
	client := connect()
	expect("/nodes", must(client.Create("/nodes", []byte("one"), 0, open)))
	data, made, err := client.Get("/nodes")
	check(err)
	expect("one", string(data))
	expect(zk.Stat{Czxid: made.Czxid, Mzxid: made.Czxid, Pzxid: made.Czxid, Ctime: made.Ctime, Mtime: made.Ctime,
		DataLength: 3}, *made)
	expect(true, time.Since(time.UnixMilli(made.Ctime)).Abs() < time.Hour)
	changed := must(client.Set("/nodes", []byte("other"), 0))
	expect(zk.Stat{Czxid: made.Czxid, Mzxid: changed.Mzxid, Pzxid: made.Czxid, Ctime: made.Ctime,
		Mtime: changed.Mtime, Version: 1, DataLength: 5}, *changed)
	expect(true, changed.Mzxid > made.Mzxid)

	owner := connect()
	expect("/nodes/n-0000000000", must(client.Create("/nodes/n-", nil, zk.FlagSequence, open)))
	expect("/nodes/n-0000000001", must(owner.Create("/nodes/n-", []byte{}, zk.FlagSequence|zk.FlagEphemeral, open)))
	expect("/nodes", must(client.Sync("/nodes")))
	expect([]string{"n-0000000000", "n-0000000001"}, children(client, "/nodes"))
	expect(owner.SessionID(), stat(client, "/nodes/n-0000000001").EphemeralOwner)
	expect([]byte(nil), dataOf(client, "/nodes/n-0000000000"))
	expect([]byte{}, dataOf(client, "/nodes/n-0000000001"))
	acl, _, err := client.GetACL("/nodes")
	check(err)
	expect(open, acl)

	expect(zk.ErrNodeExists, failure(client.Create("/nodes", nil, 0, open)))
	expect(zk.ErrNoNode, failure(client.Create("/nodes/no/parent", nil, 0, open)))
	expect(zk.ErrNoChildrenForEphemerals, failure(client.Create("/nodes/n-0000000001/child", nil, 0, open)))
	expect(zk.ErrBadVersion, failure(client.Set("/nodes", nil, 0)))
	expect(zk.ErrNoNode, failure(client.Set("/nodes/none", nil, -1)))
	expect(zk.ErrNotEmpty, client.Delete("/nodes", -1))
	expect(zk.ErrBadVersion, client.Delete("/nodes/n-0000000000", 1))
	expect(zk.ErrNoNode, client.Delete("/nodes/none", -1))

	owner.Close()
	await(func() bool { return len(children(client, "/nodes")) == 1 })
	parent := stat(client, "/nodes")
	expect([]int32{1, 3, 1}, []int32{parent.Version, parent.Cversion, parent.NumChildren})
	expect(true, parent.Mzxid == changed.Mzxid && parent.Pzxid > changed.Mzxid)
	expect("/nodes/n-0000000002", must(client.Create("/nodes/n-", nil, zk.FlagSequence, open)))
	expect("/nodes/box", must(client.CreateContainer("/nodes/box", nil, zk.FlagContainer, open)))
}

func watches() {
	client, writer := connect(), connect()
	created := watch(client.ExistsW("/watches"))
	must(writer.Create("/watches", nil, 0, open))
	expectEvent(zk.EventNodeCreated, "/watches", created)

	data, listing := watch(client.GetW("/watches")), watch(client.ChildrenW("/watches"))
	must(writer.Create("/watches/child", nil, 0, open))
	expectEvent(zk.EventNodeChildrenChanged, "/watches", listing)
	listing = watch(client.ChildrenW("/watches"))
	expect(0, len(data))
	must(writer.Set("/watches", []byte("new"), -1))
	expectEvent(zk.EventNodeDataChanged, "/watches", data)
	expect("new", string(dataOf(client, "/watches")))
	expect(0, len(listing))

	data, below := watch(client.GetW("/watches/child")), watch(client.ChildrenW("/watches/child"))
	check(writer.Delete("/watches/child", -1))
	expectEvent(zk.EventNodeDeleted, "/watches/child", data)
	expectEvent(zk.EventNodeDeleted, "/watches/child", below)
	expectEvent(zk.EventNodeChildrenChanged, "/watches", listing)

	must(writer.Create("/watches/own", nil, zk.FlagEphemeral, open))
	must(client.Sync("/watches"))
	data = watch(client.ExistsW("/watches/own"))
	writer.Close()
	expectEvent(zk.EventNodeDeleted, "/watches/own", data)
}

func multi() {
	client := connect()
	results := must(client.Multi(
		&zk.CreateRequest{Path: "/multi", Acl: open},
		&zk.CreateRequest{Path: "/multi/n-", Acl: open, Flags: zk.FlagSequence},
		&zk.CreateRequest{Path: "/multi/gone", Acl: open},
		&zk.SetDataRequest{Path: "/multi", Data: []byte("set")},
		&zk.CheckVersionRequest{Path: "/multi", Version: 1},
		&zk.DeleteRequest{Path: "/multi/gone"}))
	expect(6, len(results))
	expect("/multi/n-0000000000", results[1].String)
	expect([]int32{1, 2}, []int32{results[3].Stat.Version, results[3].Stat.NumChildren})
	expect([]string{"n-0000000000"}, children(client, "/multi"))
	expect(stat(client, "/multi").Mzxid, stat(client, "/multi/n-0000000000").Czxid)

	results, err := client.Multi(
		&zk.CreateRequest{Path: "/multi/undone", Acl: open},
		&zk.CheckVersionRequest{Path: "/multi", Version: 0},
		&zk.SetDataRequest{Path: "/multi", Version: -1})
	expect(zk.ErrBadVersion, err)
	expect("[<nil> zk: version conflict unknown error: -2]",
		fmt.Sprint([]error{results[0].Error, results[1].Error, results[2].Error}))
	expect([]string{"n-0000000000"}, children(client, "/multi"))
	expect("set", string(dataOf(client, "/multi")))
	expect(0, len(must(client.Multi())))
}

func lock() {
	first := contend("/lock", 1)
	check(<-first.taken)
	second, third := contend("/lock", 2), contend("/lock", 3)
	expect(zk.ErrDeadlock, first.lock.Lock())
	expect(0, len(second.taken))
	check(first.lock.Unlock())
	check(<-second.taken)
	expect(zk.ErrNotLocked, first.lock.Unlock())
	expect(0, len(third.taken))
	second.client.Close()
	check(<-third.taken)
}

func fenced() {
	holder := contend("/fenced", 1)
	check(<-holder.taken)
	letTheTestAct("/fenced", stat(holder.client, "/fenced/"+children(holder.client, "/fenced")[0]).Czxid)
}

func failover() {
	holder := contend("/kept", 1)
	check(<-holder.taken)
	client, session := holder.client, holder.client.SessionID()
	news := watch(client.ExistsW("/news"))
	waiter := contend("/kept", 2)
	// A Lock that loses its connection during a call gives up, so the waiter must have set its watch.
	await(isALockWaiting)
	letTheTestAct()
	for _, each := range []*zk.Conn{client, waiter.client} {
		await(func() bool { return failure(each.Sync("/kept")) == nil })
	}
	expect(session, client.SessionID())
	must(waiter.client.Create("/news", nil, 0, open))
	expectEvent(zk.EventNodeCreated, "/news", news)
	expect(2, len(children(client, "/kept")))
	expect(0, len(waiter.taken))
	check(holder.lock.Unlock())
	check(<-waiter.taken)
}

type contender struct {
	client *zk.Conn
	lock   *zk.Lock
	taken  chan error
}

// contend returns when the new contender has this place in the queue.
func contend(path string, place int) contender {
	client := connect()
	self := contender{client, zk.NewLock(client, path, open), make(chan error, 1)}
	go func() { self.taken <- self.lock.Lock() }()
	await(func() bool {
		names, _, _ := client.Children(path)
		return len(names) == place
	})
	return self
}

// isALockWaiting says whether a goroutine waits for a watch in Lock itself. The library has no call for that.
func isALockWaiting() bool {
	stacks := make([]byte, 1<<20)
	return regexp.MustCompile(`\[chan receive.*\n.*\(\*Lock\)`).Match(stacks[:runtime.Stack(stacks, true)])
}

// inOrder lets a client begin at the first of the test's servers. The library would shuffle them.
type inOrder struct{ attempts int }

func servers() []string { return strings.Split(os.Args[1], ",") }

func (*inOrder) Init([]string) error { return nil }
func (*inOrder) Len() int            { return len(servers()) }
func (*inOrder) Connected()          {}
func (hosts *inOrder) Next() (server string, startsOver bool) {
	next := hosts.attempts % hosts.Len()
	hosts.attempts++
	return servers()[next], next == 0 && hosts.attempts > 1
}

func connect() *zk.Conn {
	client, _, err := zk.Connect(servers(), 10*time.Minute, zk.WithHostProvider(&inOrder{}), zk.WithLogInfo(false))
	check(err)
	return client
}

func children(client *zk.Conn, path string) []string {
	names, _, err := client.Children(path)
	check(err)
	sort.Strings(names)
	return names
}

func dataOf(client *zk.Conn, path string) []byte {
	data, _, err := client.Get(path)
	check(err)
	return data
}

func stat(client *zk.Conn, path string) *zk.Stat {
	_, found, err := client.Get(path)
	check(err)
	return found
}

func watch[T any](_ T, _ *zk.Stat, events <-chan zk.Event, err error) <-chan zk.Event {
	return must(events, err)
}

func expectEvent(kind zk.EventType, path string, events <-chan zk.Event) {
	expect(zk.Event{Type: kind, State: zk.StateSyncConnected, Path: path}, <-events)
}

// The test has the time limit.
func await(condition func() bool) {
	for !condition() {
		time.Sleep(20 * time.Millisecond)
	}
}

func letTheTestAct(words ...any) {
	fmt.Println(append([]any{"ready"}, words...)...)
	must(bufio.NewReader(os.Stdin).ReadString('\n'))
}

// A failure is a panic, whose trace shows the line of the story.
func check(err error) {
	if err != nil {
		panic(err)
	}
}

func must[T any](value T, err error) T {
	check(err)
	return value
}

func failure[T any](_ T, err error) error { return err }

func expect(expected, actual any) {
	if !reflect.DeepEqual(expected, actual) {
		panic(fmt.Sprintf("expected %#v, but got %#v", expected, actual))
	}
}
