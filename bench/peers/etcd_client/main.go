// Loads kvnode and etcd in turns with etcd's Go client. bench/etcd_client starts both.
package main

import (
	"context"
	"flag"
	"fmt"
	"log"
	"math/rand"
	"sort"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"go.etcd.io/etcd/clientv3"
)

const keys = 1000

var (
	runs        = flag.Int("runs", 3, "turns of each server")
	duration    = flag.Duration("time", 2*time.Second, "length of a turn")
	connections = flag.Int("connections", 4, "connections to each endpoint that the clients share")
	watchers    = flag.Int("watchers", 1000, "watches of the prefix that is written")
	value       = strings.Repeat("x", 256)
)

type server struct {
	endpoints []string
	clients   []*clientv3.Client
}

type request func(client *clientv3.Client, key string) error

func check(err error) {
	if err != nil {
		log.Fatal(err)
	}
}

func connect(endpoints string) *server {
	s := &server{endpoints: strings.Split(endpoints, ",")}
	for i := 0; i < *connections; i++ {
		s.clients = append(s.clients, s.newClient())
	}
	for i := 0; i < keys; i++ {
		check(put(s.clients[0], keyOf(i)))
	}
	return s
}

func (s *server) newClient() *clientv3.Client {
	client, err := clientv3.New(clientv3.Config{Endpoints: s.endpoints})
	check(err)
	return client
}

func keyOf(i int) string {
	return fmt.Sprintf("/bench/%013d", i)
}

func put(client *clientv3.Client, key string) error {
	_, err := client.Put(context.Background(), key, value)
	return err
}

func get(client *clientv3.Client, key string) error {
	answer, err := client.Get(context.Background(), key)
	if err == nil && len(answer.Kvs) != 1 {
		return fmt.Errorf("%s is missing", key)
	}
	return err
}

// rate returns the requests a second of clients that each wait for their last answer.
func (s *server) rate(clients int, send request) float64 {
	var done atomic.Int64
	var all sync.WaitGroup
	began := time.Now()
	for i := 0; i < clients; i++ {
		all.Add(1)
		go func(i int) {
			defer all.Done()
			random := rand.New(rand.NewSource(int64(i)))
			for time.Since(began) < *duration {
				check(send(s.clients[i%len(s.clients)], keyOf(random.Intn(keys))))
				done.Add(1)
			}
		}(i)
	}
	all.Wait()
	return float64(done.Load()) / time.Since(began).Seconds()
}

// watched returns the puts a second while all keys are watched, and the events a second
// that the watchers have got meanwhile.
func (s *server) watched(clients int) (float64, float64) {
	var events atomic.Int64
	var client *clientv3.Client
	for i := 0; i < *watchers; i++ {
		if i%100 == 0 {
			client = s.newClient()
			defer client.Close()
		}
		watch := client.Watch(context.Background(), "/bench/", clientv3.WithPrefix(),
			clientv3.WithCreatedNotify())
		<-watch
		go func() {
			for answer := range watch {
				if answer.CompactRevision != 0 {
					log.Fatal("a watch fell behind the history, so it costs nothing")
				}
				events.Add(int64(len(answer.Events)))
			}
		}()
	}
	began := time.Now()
	rate := s.rate(clients, put)
	return rate, float64(events.Load()) / time.Since(began).Seconds()
}

func median(xs []float64) float64 {
	sort.Float64s(xs)
	return xs[len(xs)/2]
}

// compare measures two rates in turns, and prints their medians and their ratio.
func compare(title string, first, second func() float64) {
	var firsts, seconds, ratios []float64
	for i := 0; i < *runs; i++ {
		a, b := first(), second()
		firsts, seconds, ratios = append(firsts, a), append(seconds, b), append(ratios, a/b)
	}
	ratio := median(ratios)
	fmt.Printf("%-24s %9.0f %9.0f %6.2f (%.2f .. %.2f)\n", title, median(firsts),
		median(seconds), ratio, ratios[0], ratios[len(ratios)-1])
}

func main() {
	oursAt := flag.String("kvnode", "", "endpoints of kvnode")
	theirsAt := flag.String("etcd", "", "endpoints of etcd")
	flag.Parse()
	ours, theirs := connect(*oursAt), connect(*theirsAt)
	fmt.Printf("%-24s %9s %9s %6s\n", "requests a second", "kvnode", "etcd", "ratio")
	for _, kind := range []struct {
		name string
		send request
	}{{"put", put}, {"get", get}} {
		for _, clients := range []int{64, 256} {
			compare(fmt.Sprintf("%s, %d clients", kind.name, clients),
				func() float64 { return ours.rate(clients, kind.send) },
				func() float64 { return theirs.rate(clients, kind.send) })
		}
	}
	fmt.Printf("\n%-24s %9s %9s %6s\n", "puts a second, kvnode", "watched", "not", "ratio")
	var delivered []float64
	compare(fmt.Sprintf("%d watches, 64 clients", *watchers),
		func() float64 {
			rate, events := ours.watched(64)
			delivered = append(delivered, events)
			return rate
		},
		func() float64 { return ours.rate(64, put) })
	fmt.Printf("the watches got %.0f events a second\n", median(delivered))
}
