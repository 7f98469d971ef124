// Command tikv-gateway is a small TiKV cluster that is not ours: the stores that TiKV's client in Go tests itself with (mocktikv), and
// a placement driver with the calls and answers of PD 8.5, each behind its own gRPC port. The leaders of its regions keep moving from
// store to store. It prints "ready" and runs until it is killed.
package main

import (
	"flag"
	"fmt"
	"log"
	"net"
	"strings"
	"time"

	"github.com/pingcap/kvproto/pkg/pdpb"
	"github.com/pingcap/kvproto/pkg/tikvpb"
	zaplog "github.com/pingcap/log"
	"github.com/tikv/client-go/v2/testutils"
	"go.etcd.io/etcd/api/v3/etcdserverpb"
	"go.etcd.io/etcd/api/v3/mvccpb"
	"go.uber.org/zap"
	"google.golang.org/grpc"
)

const (
	clusterID   = 7_000_000_000_000_000_001
	version     = "8.5.6"
	gitHash     = "ae18096e023780bb56bfce33698abec0d4640d0a"
	maxMessage  = 256 << 20
	leaderLasts = 500 * time.Millisecond
)

func main() {
	pdAddress := flag.String("pd", "127.0.0.1:2379", "where the placement driver listens")
	storeAddresses := flag.String("stores", "127.0.0.1:20160", "where the stores listen, with commas between")
	flag.Parse()
	if err := serve(*pdAddress, strings.Split(*storeAddresses, ",")); err != nil {
		log.Fatal(err)
	}
}

func serve(pdAddress string, storeAddresses []string) error {
	zaplog.ReplaceGlobals(zap.NewNop(), &zaplog.ZapProperties{})
	stores, cluster, driver, err := testutils.NewMockTiKV("", nil)
	if err != nil {
		return err
	}
	storeIDs, _, _, _ := testutils.BootstrapWithMultiStores(cluster, len(storeAddresses))
	for i, address := range storeAddresses {
		cluster.UpdateStoreAddr(storeIDs[i], address)
		server := newServer()
		tikvpb.RegisterTikvServer(server, &tikvStore{address: address, stores: stores})
		if err := listen(server, address); err != nil {
			return err
		}
	}
	pd := &placementDriver{address: pdAddress, cluster: cluster, driver: driver, services: map[string]safePoint{}}
	server := newServer()
	pdpb.RegisterPDServer(server, pd)
	etcdserverpb.RegisterKVServer(server, &keyValues{pairs: map[string]*mvccpb.KeyValue{}})
	if err := listen(server, pdAddress); err != nil {
		return err
	}
	fmt.Println("ready")
	for range time.Tick(leaderLasts) {
		moveLeaders(cluster)
	}
	return nil
}

// moveLeaders hands every region to the peer after its leader.
func moveLeaders(cluster *testutils.MockCluster) {
	for _, region := range cluster.ScanRegions(nil, nil, 0) {
		peers := region.Meta.Peers
		for i, peer := range peers {
			if peer.Id == region.Leader.Id {
				cluster.ChangeLeader(region.Meta.Id, peers[(i+1)%len(peers)].Id)
			}
		}
	}
}

func newServer() *grpc.Server {
	return grpc.NewServer(grpc.MaxRecvMsgSize(maxMessage), grpc.MaxSendMsgSize(maxMessage))
}

func listen(server *grpc.Server, address string) error {
	listener, err := net.Listen("tcp", address)
	if err != nil {
		return err
	}
	go func() { log.Fatal(server.Serve(listener)) }()
	return nil
}
