// The specification of one lock with a TTL and fencing tokens.
//
// Porcupine looks for an order of the operations that this model accepts. An order alone knows no
// time, so the state also has the earliest moment at which the last operation can have taken
// effect. An operation that needs an expiry moves that moment to the end of the holder's trust, and
// must not have returned before then.
//
// A lock may end as late as it likes, since none expires while there is no leader.

package main

import (
	"fmt"

	"github.com/anishathalye/porcupine"
)

// What a client asks for.
const (
	acquire = "acquire"
	renew   = "renew"
	fence   = "fence" // reads the token of the client's own grant
	release = "release"
)

// What it learns.
const (
	yes     = "yes"
	no      = "no"      // to an acquire: the lock is busy; otherwise: the lock is not yours
	undone  = "undone"  // an error which says that nothing was done
	unknown = "unknown" // any other error: the call may take effect, also after it has returned
)

// An operation is one line of a history. Times are nanoseconds on one monotonic clock.
type operation struct {
	Client int    `json:"client"`
	Door   string `json:"door"`
	Name   string `json:"name"`
	Holder string `json:"holder"` // new for each acquire
	Kind   string `json:"kind"`
	Call   int64  `json:"call"`
	Return int64  `json:"return"`
	Result string `json:"result"`
	Trust  int64  `json:"trust"` // of a yes to an acquire or a renewal: for how long after Call
	Token  uint64 `json:"token"` // 0 if the answer has none
	TTL    int64  `json:"ttl"`   // that the client asks for
}

func (op operation) String() string {
	return fmt.Sprintf("%s by %s (%s) from %.3f to %.3f s: %s, trust %.3f s, token %d", op.Kind,
		op.Holder, op.Door, seconds(op.Call), seconds(op.Return), op.Result, seconds(op.Trust), op.Token)
}

func seconds(nanoseconds int64) float64 { return float64(nanoseconds) / 1e9 }

// The holder after an acquire whose client never learned of its grant.
const stranger = "?"

type lock struct {
	now          int64
	holder       string // empty if the lock is free
	trustedUntil int64
	token        uint64 // the holder's; 0 until an answer has shown it
	highestToken uint64
	// Acquires with an unknown outcome that may still take effect. Counting them keeps the search
	// small: as operations without an end, each would double it.
	unknownAcquires int
}

func (l lock) String() string {
	return fmt.Sprintf("holder %q, trusted until %.3f s, highest token %d",
		l.holder, seconds(l.trustedUntil), l.highestToken)
}

// step applies the operation, and says whether a correct lock can have answered like this.
func (l *lock) step(op operation) bool {
	l.now = later(l.now, op.Call)
	return l.apply(op) && l.now <= op.Return
}

func (l *lock) apply(op operation) bool {
	switch {
	case op.Result == undone:
		return true
	case op.Result == unknown:
		l.mayHaveHappened(op)
		return true
	case op.Kind == acquire && op.Result == yes:
		l.expire()
		l.holder, l.trustedUntil = op.Holder, op.Call+op.Trust
		return l.show(op.Token)
	case op.Kind == acquire:
		// A grant that expires before its server can answer is reported as busy.
		if l.holder == "" && op.TTL > 0 && op.Return-l.now >= op.TTL {
			l.holder = stranger
		}
		return l.isBusy()
	case op.Result == no:
		if l.holder == op.Holder {
			l.expire()
		}
		return true
	case l.holder != op.Holder:
		return false
	case op.Kind == release:
		l.free()
		return true
	default:
		l.trustedUntil = later(l.trustedUntil, op.Call+op.Trust)
		return l.show(op.Token)
	}
}

// A renewal without an answer promises nothing, so it changes nothing here.
func (l *lock) mayHaveHappened(op operation) {
	if op.Kind == acquire {
		l.unknownAcquires++
	} else if op.Kind == release && l.holder == op.Holder {
		l.trustedUntil = 0
	}
}

// [S32] Without a release, the lock is free only once its holder's trust is over.
func (l *lock) expire() {
	l.now = later(l.now, l.trustedUntil)
	l.free()
}

func (l *lock) free() { l.holder, l.trustedUntil, l.token = "", 0, 0 }

func (l *lock) isBusy() bool {
	if l.holder == "" && l.unknownAcquires > 0 {
		l.unknownAcquires--
		l.holder = stranger
	}
	return l.holder != ""
}

// [S04] A grant has one token, which is higher than those of all earlier grants.
func (l *lock) show(token uint64) bool {
	if token == 0 || token == l.token {
		return true
	}
	if l.token != 0 || token <= l.highestToken {
		return false
	}
	l.token, l.highestToken = token, token
	return true
}

func later(one, other int64) int64 {
	if one > other {
		return one
	}
	return other
}

var model = porcupine.Model{
	Init: func() any { return lock{} },
	Step: func(state, input, _ any) (bool, any) {
		next := state.(lock)
		isLegal := next.step(input.(operation))
		return isLegal, next
	},
	DescribeOperation: func(input, _ any) string { return input.(operation).String() },
}
