package main

import (
	"bytes"
	"context"
	"fmt"
	"math"
	"sync"
	"time"

	"github.com/pingcap/kvproto/pkg/metapb"
	"github.com/pingcap/kvproto/pkg/pdpb"
	"github.com/tikv/client-go/v2/testutils"
	pd "github.com/tikv/pd/client"
	"github.com/tikv/pd/client/clients/router"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"
)

// safePoint is what a service needs garbage collection to leave alone.
type safePoint struct {
	ts    uint64
	until time.Time
}

// placementDriver serves the calls of PD that clients of TiKV make. What it does not know is UNIMPLEMENTED, as in PD itself.
type placementDriver struct {
	pdpb.UnimplementedPDServer
	address string
	cluster *testutils.MockCluster
	driver  pd.Client

	// mutex keeps a batch of timestamps in one piece, and guards splits and services.
	mutex    sync.Mutex
	services map[string]safePoint
}

func header() *pdpb.ResponseHeader {
	return &pdpb.ResponseHeader{ClusterId: clusterID}
}

func failed(message string) *pdpb.ResponseHeader {
	return &pdpb.ResponseHeader{ClusterId: clusterID, Error: &pdpb.Error{Type: pdpb.ErrorType_UNKNOWN, Message: message}}
}

func check(request *pdpb.RequestHeader) error {
	if request.GetClusterId() != clusterID {
		return status.Errorf(codes.FailedPrecondition, "mismatch cluster id, need %d but got %d", uint64(clusterID), request.GetClusterId())
	}
	return nil
}

func (p *placementDriver) GetMembers(context.Context, *pdpb.GetMembersRequest) (*pdpb.GetMembersResponse, error) {
	url := "http://" + p.address
	member := &pdpb.Member{Name: "pd", MemberId: 1, PeerUrls: []string{url}, ClientUrls: []string{url}}
	return &pdpb.GetMembersResponse{Header: header(), Members: []*pdpb.Member{member}, Leader: member, EtcdLeader: member}, nil
}

func (p *placementDriver) Tso(stream pdpb.PD_TsoServer) error {
	for {
		request, err := stream.Recv()
		if err != nil {
			return err
		}
		if err := check(request.Header); err != nil {
			return err
		}
		last, err := p.timestamps(stream.Context(), request.Count)
		if err != nil {
			return err
		}
		answer := &pdpb.TsoResponse{Header: header(), Count: request.Count, Timestamp: last}
		if err := stream.Send(answer); err != nil {
			return err
		}
	}
}

// timestamps answers the last of count in a row, all of one millisecond.
func (p *placementDriver) timestamps(ctx context.Context, count uint32) (*pdpb.Timestamp, error) {
	p.mutex.Lock()
	defer p.mutex.Unlock()
	last := &pdpb.Timestamp{}
	for inRow := uint32(0); inRow < count; inRow++ {
		physical, logical, err := p.driver.GetTS(ctx)
		if err != nil {
			return nil, err
		}
		if physical != last.Physical {
			inRow = 0
		}
		last.Physical, last.Logical = physical, logical
	}
	return last, nil
}

func (p *placementDriver) IsBootstrapped(_ context.Context, request *pdpb.IsBootstrappedRequest) (*pdpb.IsBootstrappedResponse, error) {
	return &pdpb.IsBootstrappedResponse{Header: header(), Bootstrapped: true}, check(request.Header)
}

// stores tell which build they are, as TiKV's do.
func (p *placementDriver) stores() []*metapb.Store {
	stores := p.cluster.GetAllStores()
	for _, store := range stores {
		store.Version, store.GitHash = version, gitHash
	}
	return stores
}

func (p *placementDriver) GetStore(_ context.Context, request *pdpb.GetStoreRequest) (*pdpb.GetStoreResponse, error) {
	for _, store := range p.stores() {
		if store.Id == request.StoreId {
			return &pdpb.GetStoreResponse{Header: header(), Store: store, Stats: &pdpb.StoreStats{StoreId: store.Id}}, check(request.Header)
		}
	}
	return &pdpb.GetStoreResponse{Header: failed(fmt.Sprintf("invalid store ID %d, not found", request.StoreId))}, check(request.Header)
}

func (p *placementDriver) GetAllStores(_ context.Context, request *pdpb.GetAllStoresRequest) (*pdpb.GetAllStoresResponse, error) {
	return &pdpb.GetAllStoresResponse{Header: header(), Stores: p.stores()}, check(request.Header)
}

func regionAnswer(region *router.Region, err error) (*pdpb.GetRegionResponse, error) {
	if err != nil || region == nil || region.Meta == nil {
		return &pdpb.GetRegionResponse{Header: header()}, err
	}
	return &pdpb.GetRegionResponse{Header: header(), Region: region.Meta, Leader: region.Leader}, nil
}

func (p *placementDriver) GetRegion(ctx context.Context, request *pdpb.GetRegionRequest) (*pdpb.GetRegionResponse, error) {
	return regionAnswer(p.driver.GetRegion(ctx, request.RegionKey))
}

func (p *placementDriver) GetPrevRegion(ctx context.Context, request *pdpb.GetRegionRequest) (*pdpb.GetRegionResponse, error) {
	return regionAnswer(p.driver.GetPrevRegion(ctx, request.RegionKey))
}

func (p *placementDriver) GetRegionByID(ctx context.Context, request *pdpb.GetRegionByIDRequest) (*pdpb.GetRegionResponse, error) {
	return regionAnswer(p.driver.GetRegionByID(ctx, request.RegionId))
}

func (p *placementDriver) ScanRegions(_ context.Context, request *pdpb.ScanRegionsRequest) (*pdpb.ScanRegionsResponse, error) {
	answer := &pdpb.ScanRegionsResponse{Header: header()}
	for _, region := range p.cluster.ScanRegions(request.StartKey, request.EndKey, int(request.Limit)) {
		answer.Regions = append(answer.Regions, &pdpb.Region{Region: region.Meta, Leader: region.Leader})
		answer.RegionMetas = append(answer.RegionMetas, region.Meta)
		answer.Leaders = append(answer.Leaders, region.Leader)
	}
	return answer, check(request.Header)
}

func (p *placementDriver) SplitRegions(_ context.Context, request *pdpb.SplitRegionsRequest) (*pdpb.SplitRegionsResponse, error) {
	p.mutex.Lock()
	defer p.mutex.Unlock()
	answer := &pdpb.SplitRegionsResponse{Header: header(), FinishedPercentage: 100}
	for _, key := range request.SplitKeys {
		region, _, _, _ := p.cluster.GetRegionByKey(key)
		if !bytes.Equal(region.StartKey, key) {
			peers := p.cluster.AllocIDs(len(region.Peers))
			region = p.cluster.SplitRaw(region.Id, p.cluster.AllocID(), key, peers, peers[0])
		}
		answer.RegionsId = append(answer.RegionsId, region.Id)
	}
	return answer, check(request.Header)
}

func (p *placementDriver) ScatterRegion(_ context.Context, request *pdpb.ScatterRegionRequest) (*pdpb.ScatterRegionResponse, error) {
	return &pdpb.ScatterRegionResponse{Header: header(), FinishedPercentage: 100}, check(request.Header)
}

func (p *placementDriver) GetGCSafePoint(ctx context.Context, request *pdpb.GetGCSafePointRequest) (*pdpb.GetGCSafePointResponse, error) {
	// It never goes back.
	ts, err := p.driver.UpdateGCSafePoint(ctx, 0)
	return &pdpb.GetGCSafePointResponse{Header: header(), SafePoint: ts}, err
}

func (p *placementDriver) UpdateGCSafePoint(ctx context.Context, request *pdpb.UpdateGCSafePointRequest) (*pdpb.UpdateGCSafePointResponse, error) {
	ts, err := p.driver.UpdateGCSafePoint(ctx, request.SafePoint)
	return &pdpb.UpdateGCSafePointResponse{Header: header(), NewSafePoint: ts}, err
}

// UpdateServiceGCSafePoint answers the lowest of all services, which keeps its place when the new one lies below it.
func (p *placementDriver) UpdateServiceGCSafePoint(_ context.Context, request *pdpb.UpdateServiceGCSafePointRequest) (*pdpb.UpdateServiceGCSafePointResponse, error) {
	p.mutex.Lock()
	defer p.mutex.Unlock()
	now := time.Now()
	service := string(request.ServiceId)
	if service == "gc_worker" && request.TTL != math.MaxInt64 {
		return &pdpb.UpdateServiceGCSafePointResponse{Header: failed("TTL of gc_worker's service safe point must be infinity")}, nil
	}
	if _, ok := p.services["gc_worker"]; !ok {
		p.services["gc_worker"] = safePoint{until: now.AddDate(1000, 0, 0)}
	}
	if request.TTL <= 0 {
		delete(p.services, service)
	} else if _, lowest := p.lowest(now); request.SafePoint >= lowest.ts {
		until := now.AddDate(1000, 0, 0)
		if request.TTL < math.MaxInt64 {
			until = now.Add(time.Duration(request.TTL) * time.Second)
		}
		p.services[service] = safePoint{ts: request.SafePoint, until: until}
	}
	name, lowest := p.lowest(now)
	return &pdpb.UpdateServiceGCSafePointResponse{
		Header: header(), ServiceId: []byte(name), TTL: int64(lowest.until.Sub(now).Seconds()), MinSafePoint: lowest.ts,
	}, nil
}

func (p *placementDriver) lowest(now time.Time) (string, safePoint) {
	name, lowest := "", safePoint{ts: math.MaxUint64}
	for service, point := range p.services {
		if point.until.Before(now) {
			delete(p.services, service)
		} else if point.ts < lowest.ts {
			name, lowest = service, point
		}
	}
	return name, lowest
}
