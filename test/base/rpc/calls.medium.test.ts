/** Tests unary and streaming gRPC calls over real loopback connections. */
import assert from 'node:assert/strict';
import { once } from 'node:events';
import { connect } from 'node:http2';
import { test } from 'node:test';
import {
  addHealthService,
  binlogpb,
  health,
  kvrpcpb,
  messagesOf,
  pdpb,
  RpcError,
  raft_serverpb,
  tikvpb,
} from '../../../base/rpc/index.ts';
import { openLoopback } from './loopback.ts';

const SOON = { timeoutMs: 10_000 };

test('a unary call returns its response, or an error with code and message', async (context) => {
  const { channel } = await openLoopback(context, (server) =>
    server.add(tikvpb.TikvDefinition, {
      kvGet: ({ key }) => {
        if (key.length === 0) throw new RpcError('invalid-argument', 'an empty key');
        return kvrpcpb.GetResponse.create({ value: Buffer.concat([key, key]) });
      },
      kvCommit: () => Promise.reject(new TypeError('a bug')),
    }),
  );
  const client = channel.client(tikvpb.TikvDefinition);
  const response = await client.kvGet(kvrpcpb.GetRequest.create({ key: Buffer.from('ab') }), SOON);
  assert.equal(Buffer.from(response.value).toString(), 'abab');
  await assert.rejects(client.kvGet(kvrpcpb.GetRequest.create(), SOON), {
    name: 'RpcError',
    code: 'invalid-argument',
    message: 'an empty key',
  });
  await assert.rejects(client.kvCommit(kvrpcpb.CommitRequest.create(), SOON), { code: 'internal' });
});

test('a stream that the server ends with an error reports its code and message', async (context) => {
  const { channel } = await openLoopback(context, (server) =>
    server.add(binlogpb.BinaryLogDefinition, {
      dump: (stream) => stream.cancel(new RpcError('not-found', 'no such table')),
    }),
  );
  const stream = channel.client(binlogpb.BinaryLogDefinition).dump(binlogpb.DumpRequest.create());
  stream.onMessage(() => undefined);
  const error = await new Promise<RpcError | undefined>((resolve) => stream.onClose(resolve));
  assert.deepEqual([error?.code, error?.message], ['not-found', 'no such table']);
});

test('a slow reader gets the messages that arrived before the end of the stream', async (context) => {
  const { channel } = await openLoopback(context, (server) =>
    server.add(binlogpb.BinaryLogDefinition, {
      dump: (stream) => {
        for (let i = 0; i < 10; i++) stream.send(binlogpb.Events.create());
        stream.end();
      },
      files: () => binlogpb.FilesResponse.create(),
    }),
  );
  const client = channel.client(binlogpb.BinaryLogDefinition);
  let count = 0;
  for await (const _ of messagesOf(client.dump(binlogpb.DumpRequest.create()))) {
    // The response follows the stream's status on the same connection.
    await client.files({ log: '', mayLag: false }, SOON);
    count++;
  }
  assert.equal(count, 10);
});

test('a 40 MiB message is delivered as a request and as a response', async (context) => {
  const { channel } = await openLoopback(context, (server) =>
    server.add(tikvpb.TikvDefinition, {
      kvGet: ({ key }) => kvrpcpb.GetResponse.create({ value: key }),
    }),
  );
  const key = Buffer.alloc(40 << 20, 7);
  const { value } = await channel.client(tikvpb.TikvDefinition).kvGet(kvrpcpb.GetRequest.create({ key }), SOON);
  assert.ok(key.equals(value));
});

test('calls to unregistered methods and services fail as unimplemented', async (context) => {
  const { channel } = await openLoopback(context, (server) => server.add(tikvpb.TikvDefinition, {}));
  const unimplemented = { code: 'unimplemented' };
  await assert.rejects(channel.client(tikvpb.TikvDefinition).kvGet(kvrpcpb.GetRequest.create(), SOON), unimplemented);
  await assert.rejects(
    channel.client(pdpb.PDDefinition).getMembers(pdpb.GetMembersRequest.create(), SOON),
    unimplemented,
  );
});

test('a call without an answer fails at its deadline', async (context) => {
  const { channel } = await openLoopback(context, (server) =>
    server.add(tikvpb.TikvDefinition, { kvGet: () => new Promise(() => undefined) }),
  );
  const call = channel.client(tikvpb.TikvDefinition).kvGet(kvrpcpb.GetRequest.create(), { timeoutMs: 50 });
  await assert.rejects(call, { code: 'deadline-exceeded' });
});

test('both sides of a bidirectional stream see messages in order and its end', async (context) => {
  const { channel } = await openLoopback(context, (server) =>
    server.add(pdpb.PDDefinition, {
      tso: (stream) => {
        stream.onMessage(({ count }) => stream.send(pdpb.TsoResponse.create({ count })));
        stream.onEnd(() => stream.end());
      },
    }),
  );
  const stream = channel.client(pdpb.PDDefinition).tso();
  const counts: number[] = [];
  stream.onMessage(({ count }) => {
    counts.push(count);
    if (count === 100) stream.end();
  });
  for (let count = 1; count <= 100; count++) stream.send(pdpb.TsoRequest.create({ count }));
  const error = await new Promise((resolve) => stream.onClose(resolve));
  assert.equal(error, undefined);
  assert.deepEqual(
    counts,
    Array.from({ length: 100 }, (_, at) => at + 1),
  );
});

test('a reader that pauses slows the sender down', async (context) => {
  let resume!: () => void;
  let received = 0;
  let total!: (count: number) => void;
  const all = new Promise<number>((resolve) => (total = resolve));
  const { channel } = await openLoopback(context, (server) =>
    server.add(tikvpb.TikvDefinition, {
      snapshot: (stream, reply) => {
        stream.onMessage(() => received++);
        stream.pause();
        resume = () => stream.resume();
        stream.onEnd(() => {
          total(received);
          reply({});
        });
      },
    }),
  );
  const { stream, response } = channel.client(tikvpb.TikvDefinition).snapshot();
  const chunk = raft_serverpb.SnapshotChunk.create({ data: new Uint8Array(64 * 1024) });
  let sent = 1;
  while (stream.send(chunk)) sent++;
  assert.ok(sent < 64, `${sent} chunks were taken while nobody read`);
  await new Promise<void>((resolve) => {
    stream.onDrain(resolve);
    const poke = () => (resume === undefined ? setImmediate(poke) : resume());
    poke();
  });
  stream.end();
  assert.equal(await all, sent);
  assert.deepEqual(await response, {});
});

test('streams and calls of a server that goes away end with an error', async (context) => {
  const { server, channel } = await openLoopback(context, (each) =>
    each.add(pdpb.PDDefinition, { tso: (stream) => stream.onMessage(() => stream.send(pdpb.TsoResponse.create())) }),
  );
  const client = channel.client(pdpb.PDDefinition);
  const stream = client.tso();
  stream.send(pdpb.TsoRequest.create());
  await new Promise((resolve) => stream.onMessage(resolve));
  const closed = new Promise<RpcError | undefined>((resolve) => stream.onClose(resolve));
  await server.close();
  const error = await closed;
  assert.ok(error instanceof RpcError, 'an error');
  assert.equal(stream.send(pdpb.TsoRequest.create()), false);
  await assert.rejects(client.getMembers(pdpb.GetMembersRequest.create(), SOON), { code: 'unavailable' });
});

test('when the server cancels a stream, the client receives the error status', async (context) => {
  const { channel } = await openLoopback(context, (server) =>
    server.add(pdpb.PDDefinition, {
      tso: (stream) => stream.onMessage(() => stream.cancel(new RpcError('failed-precondition', 'not the leader'))),
    }),
  );
  const stream = channel.client(pdpb.PDDefinition).tso();
  stream.send(pdpb.TsoRequest.create());
  const error = await new Promise<RpcError | undefined>((resolve) => stream.onClose(resolve));
  assert.equal(error?.code, 'failed-precondition');
  assert.equal(error?.message, 'not the leader');
});

test('the health service reports the server and a known service as serving, and others as not-found', async (context) => {
  const { channel } = await openLoopback(context, (server) => addHealthService(server, ['tikvpb.Tikv']));
  const client = channel.client(health.HealthDefinition);
  assert.deepEqual(await client.check({ service: '' }, SOON), { status: 1 });
  assert.deepEqual(await client.check({ service: 'tikvpb.Tikv' }, SOON), { status: 1 });
  await assert.rejects(client.check({ service: 'pdpb.PD' }, SOON), { code: 'not-found' });
});

test('the server advertises a 2 MiB HTTP/2 flow control window for streams and the connection', async (context) => {
  const { channel } = await openLoopback(context, (server) => addHealthService(server, []));
  const session = connect(`http://${channel.address}`);
  context.after(() => session.destroy());
  await once(session, 'remoteSettings');
  assert.equal(session.remoteSettings.initialWindowSize, 2 << 20);
  await new Promise((resolve) => session.ping(resolve));
  assert.equal(session.state.remoteWindowSize, 2 << 20);
});

test('the server does not disconnect a client for frequent pings', async (context) => {
  const { channel } = await openLoopback(context, (server) => addHealthService(server, []));
  const session = connect(`http://${channel.address}`, { settings: {} });
  context.after(() => session.destroy());
  await once(session, 'connect');
  let goneAway = false;
  session.on('goaway', () => (goneAway = true));
  for (let i = 0; i < 100; i++) {
    const error = await new Promise<Error | null>((resolve) => void session.ping((failure) => resolve(failure)));
    assert.equal(error, null);
  }
  assert.equal(goneAway, false);
});
