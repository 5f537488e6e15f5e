// service NAME PORT [TARGET] registers as NAME, forwards requests to TARGET, and drains on SIGTERM.
package main

import (
	"bufio"
	"context"
	"encoding/json"
	"fmt"
	"io"
	"log"
	"math/rand"
	"net"
	"net/http"
	"net/http/httputil"
	"net/url"
	"os"
	"os/signal"
	"strings"
	"sync"
	"sync/atomic"
	"syscall"
	"time"
)

type endpoint struct {
	Address      string
	Port, Weight int
}

var (
	agent = "127.0.0.1:2379"
	// It ignores the proxy of the environment. With idle connections, it would repeat a failed GET on each of them.
	direct    = &http.Transport{DisableKeepAlives: true}
	endpoints atomic.Pointer[[]endpoint]
)

// call sends a request to the agent, and returns whether it has succeeded.
func call(method, path, body string) bool {
	request, err := http.NewRequest(method, "http://"+agent+path, strings.NewReader(body))
	if err != nil {
		log.Fatal(err)
	}
	response, err := (&http.Client{Transport: direct, Timeout: 5 * time.Second}).Do(request)
	if err != nil {
		log.Print(err)
		return false
	}
	defer response.Body.Close()
	if reason, _ := io.ReadAll(response.Body); response.StatusCode != 200 && response.StatusCode != 404 {
		log.Printf("%s %s: %s", method, path, reason)
	}
	return response.StatusCode == 200
}

// keepRegistered returns when the context has ended, and clients have stopped using the instance.
func keepRegistered(running context.Context, name string, port int) {
	path := fmt.Sprintf("/v1/services/%s/instances/%[1]s-%d", url.PathEscape(name), port)
	instance := fmt.Sprintf(`{"port":%d,"checks":[{"id":"alive-%[1]d","ttl":"10s","heartbeat":true,"initial-status":"passing"}]}`, port)
	for running.Err() == nil {
		if !call("PUT", fmt.Sprintf("%s/checks/alive-%d", path, port), "") {
			call("PUT", path+"?scope=agent", instance)
		}
		select {
		case <-running.Done():
		case <-time.After(2500 * time.Millisecond):
		}
	}
	call("DELETE", path, "")
	time.Sleep(3 * time.Second)
}

// follow returns after the first list of a target, and keeps following it. The last list stays while the agent is away.
func follow(target string) {
	var first sync.Once
	loaded := make(chan struct{})
	go func() {
		for {
			log.Printf("following %s: %v", target, read(target, func() { first.Do(func() { close(loaded) }) }))
			time.Sleep(time.Duration(500+rand.Intn(1000)) * time.Millisecond)
		}
	}()
	<-loaded
}

func read(target string, onList func()) error {
	const maxSilence = 40 * time.Second // The agent sends a comment every 15 s.
	stream, cancel := context.WithCancel(context.Background())
	defer cancel()
	silence := time.AfterFunc(maxSilence, cancel)
	request, err := http.NewRequestWithContext(stream, "GET", "http://"+agent+"/v1/services/"+url.PathEscape(target), nil)
	if err != nil {
		return err
	}
	request.Header.Set("Accept", "text/event-stream")
	response, err := direct.RoundTrip(request)
	if err != nil {
		return err
	}
	defer response.Body.Close()
	if response.StatusCode != 200 {
		reason, _ := io.ReadAll(response.Body)
		return fmt.Errorf("%s", reason)
	}
	for lines := bufio.NewReader(response.Body); ; silence.Reset(maxSilence) {
		line, err := lines.ReadString('\n')
		if err != nil {
			return err
		}
		if !strings.HasPrefix(line, "data:") {
			continue
		}
		var event struct {
			Endpoints []endpoint
			Stale     bool
		}
		if err := json.Unmarshal([]byte(line[5:]), &event); err != nil {
			return err
		}
		// An agent without a quorum may know less than this process.
		if len(event.Endpoints) > 0 || !event.Stale {
			endpoints.Store(&event.Endpoints)
			onList()
		}
	}
}

// pick returns a host and port by weight, or an empty text if there is no endpoint.
func pick() (chosen string) {
	total := 0
	for _, each := range *endpoints.Load() {
		if total += each.Weight; each.Weight > 0 && rand.Intn(total) < each.Weight {
			chosen = net.JoinHostPort(each.Address, fmt.Sprint(each.Port))
		}
	}
	return chosen
}

func forward(out http.ResponseWriter, request *http.Request) {
	chosen := pick()
	if chosen == "" {
		http.Error(out, "no endpoints", http.StatusBadGateway)
		return
	}
	// The proxy adds X-Forwarded-For. An agent trusts requests from its own host unless they are marked as forwarded.
	proxy := httputil.NewSingleHostReverseProxy(&url.URL{Scheme: "http", Host: chosen})
	proxy.Transport = direct
	proxy.ServeHTTP(out, request)
}

func main() {
	if len(os.Args) < 3 || len(os.Args) > 4 {
		log.Fatal("usage: service NAME PORT [TARGET]")
	}
	if given := os.Getenv("AGENT"); given != "" {
		agent = strings.TrimPrefix(given, "http://")
	}
	name, port := os.Args[1], os.Args[2]
	server := &http.Server{Handler: http.HandlerFunc(func(out http.ResponseWriter, _ *http.Request) { fmt.Fprint(out, name+"-"+port) })}
	if len(os.Args) == 4 {
		follow(os.Args[3])
		server.Handler = http.HandlerFunc(forward)
	}
	listener, err := net.Listen("tcp", ":"+port)
	if err != nil {
		log.Fatal(err)
	}
	go server.Serve(listener)
	running, stop := signal.NotifyContext(context.Background(), syscall.SIGTERM, os.Interrupt)
	defer stop()
	keepRegistered(running, name, listener.Addr().(*net.TCPAddr).Port)
	server.Shutdown(context.Background())
}
