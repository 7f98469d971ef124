package main

import (
	"context"
	"log"
	"reflect"
	"sync"

	"github.com/pingcap/kvproto/pkg/kvrpcpb"
	"github.com/pingcap/kvproto/pkg/tikvpb"
	"github.com/tikv/client-go/v2/testutils"
	"github.com/tikv/client-go/v2/tikvrpc"
)

// tikvStore carries commands from gRPC to one store of mocktikv, which has no port of its own, and its answers back.
type tikvStore struct {
	tikvpb.UnimplementedTikvServer
	address string
	stores  *testutils.MockClient
}

// command is what mocktikv calls a request of TiKV's stream, and in what the stream wraps its answer.
type command struct {
	kind   tikvrpc.CmdType
	answer any
}

// body is what the requests of all commands have in common.
type body interface {
	GetContext() *kvrpcpb.Context
}

// commands are known by the name of their field in the stream's requests.
var commands = map[string]command{
	"Get":                 {tikvrpc.CmdGet, tikvpb.BatchCommandsResponse_Response_Get{}},
	"BatchGet":            {tikvrpc.CmdBatchGet, tikvpb.BatchCommandsResponse_Response_BatchGet{}},
	"Scan":                {tikvrpc.CmdScan, tikvpb.BatchCommandsResponse_Response_Scan{}},
	"PessimisticLock":     {tikvrpc.CmdPessimisticLock, tikvpb.BatchCommandsResponse_Response_PessimisticLock{}},
	"PessimisticRollback": {tikvrpc.CmdPessimisticRollback, tikvpb.BatchCommandsResponse_Response_PessimisticRollback{}},
	"Prewrite":            {tikvrpc.CmdPrewrite, tikvpb.BatchCommandsResponse_Response_Prewrite{}},
	"Commit":              {tikvrpc.CmdCommit, tikvpb.BatchCommandsResponse_Response_Commit{}},
	"BatchRollback":       {tikvrpc.CmdBatchRollback, tikvpb.BatchCommandsResponse_Response_BatchRollback{}},
	"TxnHeartBeat":        {tikvrpc.CmdTxnHeartBeat, tikvpb.BatchCommandsResponse_Response_TxnHeartBeat{}},
	"CheckTxnStatus":      {tikvrpc.CmdCheckTxnStatus, tikvpb.BatchCommandsResponse_Response_CheckTxnStatus{}},
	"ScanLock":            {tikvrpc.CmdScanLock, tikvpb.BatchCommandsResponse_Response_ScanLock{}},
	"ResolveLock":         {tikvrpc.CmdResolveLock, tikvpb.BatchCommandsResponse_Response_ResolveLock{}},
	"GC":                  {tikvrpc.CmdGC, tikvpb.BatchCommandsResponse_Response_GC{}},
	"DeleteRange":         {tikvrpc.CmdDeleteRange, tikvpb.BatchCommandsResponse_Response_DeleteRange{}},
}

// BatchCommands answers each command when it is done, as TiKV does: one that waits holds up no other.
func (s *tikvStore) BatchCommands(stream tikvpb.Tikv_BatchCommandsServer) error {
	var sending sync.Mutex
	for {
		batch, err := stream.Recv()
		if err != nil {
			return err
		}
		for i, request := range batch.Requests {
			go func() {
				answer := s.answer(request)
				sending.Lock()
				defer sending.Unlock()
				// It is lost on a client that has gone.
				_ = stream.Send(&tikvpb.BatchCommandsResponse{
					Responses:  []*tikvpb.BatchCommandsResponse_Response{answer},
					RequestIds: batch.RequestIds[i : i+1],
				})
			}()
		}
	}
}

// answer ends the cluster, and so the suite, at a command that mocktikv does not have.
func (s *tikvStore) answer(request *tikvpb.BatchCommandsRequest_Request) *tikvpb.BatchCommandsResponse_Response {
	if empty := request.GetEmpty(); empty != nil {
		return &tikvpb.BatchCommandsResponse_Response{
			Cmd: &tikvpb.BatchCommandsResponse_Response_Empty{Empty: &tikvpb.BatchCommandsEmptyResponse{TestId: empty.TestId}},
		}
	}
	wrapped := reflect.ValueOf(request.Cmd).Elem()
	name := wrapped.Type().Field(0).Name
	known, ok := commands[name]
	if !ok {
		log.Fatalf("mocktikv has no command %s", name)
	}
	fields := wrapped.Field(0).Interface().(body)
	if lock := request.GetPessimisticLock(); lock != nil {
		s.dropMetAssertions(lock)
	}
	wrapper := reflect.New(reflect.TypeOf(known.answer))
	wrapper.Elem().Field(0).Set(reflect.ValueOf(s.send(known.kind, fields)))
	if rollback := request.GetPessimisticRollback(); rollback != nil {
		s.endTombstoneRuns(rollback)
	}
	answer := &tikvpb.BatchCommandsResponse_Response{}
	reflect.ValueOf(&answer.Cmd).Elem().Set(wrapper)
	return answer
}

func (s *tikvStore) send(kind tikvrpc.CmdType, request body) any {
	response, err := s.stores.SendRequest(context.Background(), s.address, tikvrpc.NewRequest(kind, request, *request.GetContext()), 0)
	if err != nil {
		log.Fatalf("%s: %v", kind, err)
	}
	return response.Resp
}

// dropMetAssertions corrects mocktikv, for which a key exists once a transaction has locked it and committed; TiKV looks for a value.
// One that is written after this look conflicts with the lock.
func (s *tikvStore) dropMetAssertions(lock *kvrpcpb.PessimisticLockRequest) {
	for _, mutation := range lock.Mutations {
		if mutation.Assertion != kvrpcpb.Assertion_NotExist {
			continue
		}
		get := &kvrpcpb.GetRequest{Context: lock.Context, Key: mutation.Key, Version: lock.ForUpdateTs}
		found := s.send(tikvrpc.CmdGet, get).(*kvrpcpb.GetResponse)
		if found.RegionError == nil && found.Error == nil && found.Value == nil {
			mutation.Assertion = kvrpcpb.Assertion_None
		}
	}
}

// endTombstoneRuns writes a rollback record of a transaction that never existed for each unlocked key. To read one key,
// mocktikv iterates up to the next live entry, so reading N adjacent keys whose locks were deleted would take N² steps.
// TiKV reads a lock with a point lookup.
func (s *tikvStore) endTombstoneRuns(rollback *kvrpcpb.PessimisticRollbackRequest) {
	const unusedStartTs = 1
	s.send(tikvrpc.CmdBatchRollback, &kvrpcpb.BatchRollbackRequest{Context: rollback.Context, StartVersion: unusedStartTs, Keys: rollback.Keys})
}
