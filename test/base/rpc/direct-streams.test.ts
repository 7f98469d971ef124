/** Tests direct streams over loopback connections, and the fallback to gRPC. */
import assert from 'node:assert/strict';
import { once } from 'node:events';
import { type AddressInfo, connect, createServer, type Socket } from 'node:net';
import { type TestContext, test } from 'node:test';
import { realEnv, type Timers } from '../../../base/index.ts';
import { DirectStream } from '../../../base/rpc/direct-stream.ts';
import { GrpcChannel, type MessageStream, pdpb, RpcError, raft_serverpb, tikvpb } from '../../../base/rpc/index.ts';
import { openLoopback } from './loopback.ts';

const { timers, clock } = realEnv;
type TsoStream = MessageStream<pdpb.TsoRequest, pdpb.TsoResponse>;

const request = (count: number, dcLocation = '') => pdpb.TsoRequest.create({ count, dcLocation });
const closeOf = (stream: Pick<TsoStream, 'onClose'>) =>
  new Promise<RpcError | undefined>((resolve) => stream.onClose(resolve));

/** Starts a server that answers each request with its count, and records its side of each call. */
async function openEcho(context: TestContext, directStreams: Timers | undefined) {
  const served: TsoStream[] = [];
  const tso = (stream: TsoStream): void => {
    served.push(stream);
    stream.onMessage(({ count, dcLocation }) => {
      if (count === 0) stream.cancel(new RpcError('failed-precondition', 'not the leader'));
      else stream.send(pdpb.TsoResponse.create({ count: count + dcLocation.length }));
    });
    stream.onEnd(() => stream.end());
  };
  return {
    served,
    ...(await openLoopback(context, (server) => server.add(pdpb.PDDefinition, { tso }), { directStreams })),
  };
}

async function echoed(channel: GrpcChannel, requests: readonly pdpb.TsoRequest[]): Promise<number[]> {
  const stream = channel.directCall(pdpb.PDDefinition, 'tso', timers);
  const counts: number[] = [];
  stream.onMessage(({ count }) => {
    if (counts.push(count) === requests.length) stream.end();
  });
  for (const each of requests) stream.send(each);
  assert.equal(await closeOf(stream), undefined);
  return counts;
}

/** Starts a TCP proxy that passes a chunk from the client on only if `passes` agrees. */
async function openProxy(context: TestContext, target: string, passes: (chunk: Buffer, client: Socket) => boolean) {
  const proxy = createServer((client) => {
    const server = connect(Number(target.split(':')[1]), '127.0.0.1');
    client.on('data', (chunk: Buffer) => passes(chunk, client) && server.write(chunk));
    server.pipe(client);
    for (const socket of [client, server]) socket.on('error', () => undefined);
    client.on('close', () => server.destroy());
  }).listen(0, '127.0.0.1');
  await once(proxy, 'listening');
  const channel = new GrpcChannel({ address: `127.0.0.1:${(proxy.address() as AddressInfo).port}`, clock });
  context.after(() => {
    channel.close();
    proxy.close();
  });
  return channel;
}

/** Timers that fire only when the test says so. */
function manualTimers(): Timers & { fire(): void } {
  const due = new Set<() => void>();
  return {
    ...timers,
    after(_, callback) {
      due.add(callback);
      return { cancel: () => void due.delete(callback) };
    },
    fire() {
      const callbacks = [...due];
      due.clear();
      for (const callback of callbacks) callback();
    },
  };
}

for (const isOffered of [true, false]) {
  const transport = isOffered ? 'a direct stream' : 'gRPC, if the server offers nothing else,';

  test(`${transport} delivers messages of any size in order`, async (context) => {
    const { channel, served } = await openEcho(context, isOffered ? timers : undefined);
    const sizes = [0, 1, 70_000, 0, 3_000_000, ...Array.from({ length: 200 }, (_, i) => i)];
    const requests = sizes.map((size) => request(1, 'x'.repeat(size)));
    assert.deepEqual(
      await echoed(channel, requests),
      sizes.map((size) => size + 1),
    );
    assert.equal(served[0] instanceof DirectStream, isOffered);
  });

  test(`${transport} reports an error status from the server, and the loss of the server`, async (context) => {
    const { server, channel } = await openEcho(context, isOffered ? timers : undefined);
    const refused = channel.directCall(pdpb.PDDefinition, 'tso', timers);
    refused.send(request(0));
    const error = await closeOf(refused);
    assert.deepEqual([error?.code, error?.message], ['failed-precondition', 'not the leader']);
    const broken = channel.directCall(pdpb.PDDefinition, 'tso', timers);
    broken.send(request(1));
    await new Promise((resolve) => broken.onMessage(resolve));
    await server.close();
    assert.ok((await closeOf(broken)) instanceof RpcError);
    assert.equal(broken.send(request(1)), false);
    assert.ok((await closeOf(channel.directCall(pdpb.PDDefinition, 'tso', timers))) instanceof RpcError);
  });
}

test('a call falls back to gRPC behind a proxy that speaks only HTTP/2', async (context) => {
  const { channel: unused, served } = await openEcho(context, timers);
  const known = new Set<Socket>();
  const channel = await openProxy(context, unused.address, (chunk, client) => {
    if (chunk.toString('latin1').startsWith('PRI ')) known.add(client);
    if (!known.has(client)) client.destroy();
    return known.has(client);
  });
  assert.deepEqual(await echoed(channel, [request(7)]), [7]);
  assert.equal(served[0] instanceof DirectStream, false);
});

test('a client times out if its messages get no response, but not while it is idle', async (context) => {
  const { channel: unused } = await openEcho(context, timers);
  let isCut = false;
  const channel = await openProxy(context, unused.address, () => !isCut);
  const manual = manualTimers();
  const stream = channel.directCall(pdpb.PDDefinition, 'tso', manual);
  stream.send(request(1));
  await new Promise((resolve) => stream.onMessage(resolve));
  for (let i = 0; i < 10; i++) manual.fire();
  isCut = true;
  assert.equal(stream.send(request(1)), true);
  for (let i = 0; i < 3; i++) manual.fire();
  assert.match((await closeOf(stream))?.message ?? '', /does not respond/);
});

test('a server that stops reading a stream slows the sender down without a timeout, and no message is lost', async (context) => {
  const manual = manualTimers();
  let received = 0;
  let accepted!: (stream: { resume(): void }) => void;
  const paused = new Promise<{ resume(): void }>((resolve) => (accepted = resolve));
  const { channel } = await openLoopback(
    context,
    (server) =>
      server.add(tikvpb.TikvDefinition, {
        snapshot: (stream, reply) => {
          stream.onMessage(() => received++);
          stream.onEnd(() => reply({}));
          stream.pause();
          accepted(stream);
        },
      }),
    { directStreams: manual },
  );
  const stream = channel.directCall(tikvpb.TikvDefinition, 'snapshot', manual);
  const chunk = raft_serverpb.SnapshotChunk.create({ data: new Uint8Array(64 * 1024) });
  assert.equal(stream.send(chunk), false);
  await new Promise<void>((resolve) => stream.onDrain(resolve));
  let sent = 2;
  while (stream.send(chunk)) sent++;
  const served = await paused;
  // Loopback delivers each of the server's frames by the second turn of the event loop.
  for (let i = 0; i < 10; i++) {
    manual.fire();
    for (let turn = 0; turn < 2; turn++) await new Promise(setImmediate);
  }
  assert.equal(received, 0);
  served.resume();
  stream.end();
  assert.equal(await closeOf(stream), undefined);
  assert.equal(received, sent);
});

test('a connection with an invalid handshake is closed, and the server keeps serving others', async (context) => {
  const { channel } = await openEcho(context, timers);
  const port = Number(channel.address.split(':')[1]);
  for (const bytes of ['\xd1\0\0\0\x02/x', '\xd1\xff\xff\xff\xff', '\xd1\0']) {
    const socket = connect(port, '127.0.0.1').on('error', () => undefined);
    await once(socket.end(Buffer.from(bytes, 'latin1')).resume(), 'close');
  }
  assert.deepEqual(await echoed(channel, [request(7)]), [7]);
});
