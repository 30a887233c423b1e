// Stands in for the package with which redsync's tests start their servers. It hands out those that
// suites_test has started, whose addresses are in SERVERS with commas between them.
package tempredis

import (
	"os"
	"strings"
)

type Config map[string]string

type Server struct{ address string }

var started int

func Start(Config) (*Server, error) {
	addresses := strings.Split(os.Getenv("SERVERS"), ",")
	server := &Server{addresses[started%len(addresses)]}
	started++
	return server, nil
}

// Socket is an address of TCP, since the door has no Unix socket.
func (server *Server) Socket() string { return server.address }

func (server *Server) Term() error { return nil }
