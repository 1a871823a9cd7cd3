package main

import (
	"context"
	"fmt"
	"strings"
	"time"

	"go.etcd.io/etcd/clientv3"
)

const listedBytes = 4096

func listedKey(i int) string {
	return fmt.Sprintf("/listed/%06d", i)
}

// listed returns the lists a second of one client, and the mean time of another
// client's gets meanwhile, in µs.
func (s *server) listed(count int) (float64, float64) {
	other := &server{clients: []*clientv3.Client{s.newClient()}}
	defer other.clients[0].Close()
	gets := make(chan float64)
	go func() { gets <- other.rate(1, get) }()
	lists := s.rate(1, func(client *clientv3.Client, _ string) error {
		answer, err := client.Get(context.Background(), listedKey(0),
			clientv3.WithRange(listedKey(count)))
		if err == nil && len(answer.Kvs) != count {
			return fmt.Errorf("a list has %d keys instead of %d", len(answer.Kvs), count)
		}
		return err
	})
	return lists, float64(time.Second/time.Microsecond) / <-gets
}

func compareLists(ours, theirs *server, count int) {
	both := []*server{ours, theirs}
	for _, s := range both {
		for i := 0; i < count; i++ {
			_, err := s.clients[0].Put(context.Background(), listedKey(i),
				strings.Repeat("x", listedBytes))
			check(err)
		}
	}
	var rates, waits [2][]float64
	for i := 0; i < *runs; i++ {
		for side, s := range both {
			rate, wait := s.listed(count)
			rates[side] = append(rates[side], rate)
			waits[side] = append(waits[side], wait)
		}
	}
	fmt.Printf("lists of %d values of %d bytes\n", count, listedBytes)
	report("  lists a second", rates[0], rates[1])
	report("  a get meanwhile, µs", waits[0], waits[1])
}
