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
	"go.etcd.io/etcd/pkg/transport"
)

const keys = 1000

var (
	runs        = flag.Int("runs", 3, "turns of each server")
	duration    = flag.Duration("time", 2*time.Second, "length of a turn")
	connections = flag.Int("connections", 4, "connections to each endpoint that the clients share")
	only        = flag.String("only", "", "requests, lists or watches")
	authority   = flag.String("cacert", "", "use TLS, and trust this certificate")
	user        = flag.String("user", "", "NAME:PASSWORD")
	valueBytes  = flag.Int("bytes", 256, "size of the values of requests and watches")
	value       string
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
	config := clientv3.Config{Endpoints: s.endpoints}
	config.Username, config.Password, _ = strings.Cut(*user, ":")
	if *authority != "" {
		tls, err := transport.TLSInfo{TrustedCAFile: *authority}.ClientConfig()
		check(err)
		config.TLS = tls
	}
	client, err := clientv3.New(config)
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

func median(xs []float64) float64 {
	sort.Float64s(xs)
	return xs[len(xs)/2]
}

// report prints the medians of figures that were measured in turns, and of their ratios.
func report(title string, ours, theirs []float64) {
	var ratios []float64
	for i := range ours {
		ratios = append(ratios, ours[i]/theirs[i])
	}
	ratio := median(ratios)
	fmt.Printf("%-32s %9.0f %9.0f %6.2f (%.2f .. %.2f)\n", title, median(ours),
		median(theirs), ratio, ratios[0], ratios[len(ratios)-1])
}

func compareRequests(ours, theirs *server, name string, send request) {
	for _, clients := range []int{64, 256} {
		var rates [2][]float64
		for i := 0; i < *runs; i++ {
			rates[0] = append(rates[0], ours.rate(clients, send))
			rates[1] = append(rates[1], theirs.rate(clients, send))
		}
		report(fmt.Sprintf("%s a second, %d clients", name, clients), rates[0], rates[1])
	}
}

func main() {
	oursAt := flag.String("kvnode", "", "endpoints of kvnode")
	theirsAt := flag.String("etcd", "", "endpoints of etcd")
	olderAt := flag.String("older", "", "endpoints of an older kvnode, instead of etcd")
	flag.Parse()
	other := "etcd"
	if *olderAt != "" {
		other, theirsAt = "older", olderAt
	}
	if *only != "" && *only != "requests" && *only != "lists" && *only != "watches" {
		log.Fatal("-only takes requests, lists or watches")
	}
	if *valueBytes < 8 {
		log.Fatal("-bytes must be at least 8")
	}
	value = strings.Repeat("x", *valueBytes)
	ours, theirs := connect(*oursAt), connect(*theirsAt)
	fmt.Printf("%-32s %9s %9s %6s\n", "", "kvnode", other, "ratio")
	if *only == "" || *only == "requests" {
		compareRequests(ours, theirs, "puts", put)
		compareRequests(ours, theirs, "gets", get)
	}
	if *only == "" || *only == "lists" {
		compareLists(ours, theirs, 500)
		compareLists(ours, theirs, 4000)
	}
	if *only == "" || *only == "watches" {
		for _, load := range []watchLoad{{100, 0}, {1000, 0}, {100, 2000}, {1000, 500}} {
			compareWatches(ours, theirs, load)
		}
	}
}
