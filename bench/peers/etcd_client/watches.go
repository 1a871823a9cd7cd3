package main

import (
	"context"
	"encoding/binary"
	"fmt"
	"log"
	"sync"
	"sync/atomic"
	"time"

	"go.etcd.io/etcd/clientv3"
)

const (
	writers          = 64
	watchConnections = 10
)

type watchLoad struct {
	watches int
	// Puts a second; zero: as many as possible.
	rate int
}

// audience has watches of all keys. Values begin with the time at which they were sent.
type audience struct {
	clients []*clientv3.Client
	events  atomic.Int64
	mutex   sync.Mutex
	// In milliseconds, of some of the watches.
	lags []float64
}

func (s *server) newAudience(watches int) *audience {
	a := &audience{}
	for i := 0; i < watchConnections; i++ {
		a.clients = append(a.clients, s.newClient())
	}
	for i := 0; i < watches; i++ {
		watch := a.clients[i%watchConnections].Watch(context.Background(), "/bench/",
			clientv3.WithPrefix(), clientv3.WithCreatedNotify())
		<-watch
		go a.follow(watch, i%(watches/watchConnections+1) == 0)
	}
	return a
}

func (a *audience) follow(watch clientv3.WatchChan, isTimed bool) {
	for answer := range watch {
		if answer.CompactRevision != 0 {
			log.Fatal("a watch fell behind the history, so it costs nothing")
		}
		a.events.Add(int64(len(answer.Events)))
		if isTimed {
			a.noteLags(answer.Events)
		}
	}
}

func (a *audience) noteLags(events []*clientv3.Event) {
	now := time.Now().UnixMicro()
	a.mutex.Lock()
	defer a.mutex.Unlock()
	for _, event := range events {
		sent := int64(binary.BigEndian.Uint64(event.Kv.Value))
		a.lags = append(a.lags, float64(now-sent)/1000)
	}
}

// leave ends the watches, and returns the median lag of the events that have come.
func (a *audience) leave() float64 {
	for _, client := range a.clients {
		client.Close()
	}
	a.mutex.Lock()
	defer a.mutex.Unlock()
	if len(a.lags) == 0 {
		log.Fatal("no timed watch has got an event; raise -time")
	}
	return median(a.lags)
}

// watched returns the puts and the events a second, and the median lag.
func (s *server) watched(load watchLoad) [3]float64 {
	listeners := s.newAudience(load.watches)
	var sent atomic.Int64
	began := time.Now()
	puts := s.rate(writers, func(client *clientv3.Client, key string) error {
		if load.rate > 0 {
			due := time.Duration(sent.Add(1)) * time.Second / time.Duration(load.rate)
			time.Sleep(due - time.Since(began))
		}
		stamped := []byte(value)
		binary.BigEndian.PutUint64(stamped, uint64(time.Now().UnixMicro()))
		_, err := client.Put(context.Background(), key, string(stamped))
		return err
	})
	events := float64(listeners.events.Load()) / time.Since(began).Seconds()
	return [3]float64{puts, events, listeners.leave()}
}

func compareWatches(ours, theirs *server, load watchLoad) {
	var figures [3][2][]float64
	for i := 0; i < *runs; i++ {
		for side, s := range []*server{ours, theirs} {
			for kind, x := range s.watched(load) {
				figures[kind][side] = append(figures[kind][side], x)
			}
		}
	}
	if load.rate > 0 {
		fmt.Printf("%d watches, up to %d puts a second\n", load.watches, load.rate)
	} else {
		fmt.Printf("%d watches, full load\n", load.watches)
	}
	for kind, title := range []string{"puts a second", "events a second", "median lag, ms"} {
		report("  "+title, figures[kind][0], figures[kind][1])
	}
}
