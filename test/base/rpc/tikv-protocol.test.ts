import assert from 'node:assert/strict';
import { test } from 'node:test';
import { kvrpcpb, pdpb, tikvpb } from '../../../base/rpc/index.ts';
import { openLoopback } from './loopback.ts';

const CALL = { timeoutMs: 30_000 };

test('a server that emulates TiKV strips Shoal-only fields, also nested ones, in both directions', async (context) => {
  const mutation = kvrpcpb.Mutation.create({ key: Buffer.from('k'), value: Buffer.from('v'), statementOrder: 7n });
  const request = kvrpcpb.PrewriteRequest.create({ mutations: [mutation, mutation], startVersion: 1n << 60n });
  const error = kvrpcpb.KeyError.create({ abort: 'no', abortDetail: {} });
  const received: kvrpcpb.PrewriteRequest[] = [];
  const kvPrewrite = (prewrite: kvrpcpb.PrewriteRequest): kvrpcpb.PrewriteResponse => {
    received.push(prewrite);
    return kvrpcpb.PrewriteResponse.create({ errors: [error] });
  };
  const { channel } = await openLoopback(context, (server) => server.add(tikvpb.TikvDefinition, { kvPrewrite }), {
    isTikvOnly: true,
  });
  const { errors } = await channel.client(tikvpb.TikvDefinition).kvPrewrite(request, CALL);
  assert.deepEqual([errors[0]?.abort, errors[0]?.abortDetail], ['no', undefined]);
  assert.equal(received[0]?.startVersion, 1n << 60n);
  assert.deepEqual(
    received[0]?.mutations.map(
      ({ key, value, statementOrder }) => `${Buffer.from(key)} ${Buffer.from(value)} ${statementOrder}`,
    ),
    ['k v 0', 'k v 0'],
  );
});

test('a server that emulates TiKV serves only the RPC methods of TiKV and its PD', async (context) => {
  const handlers = { administer: () => ({ answer: '' }), isBootstrapped: () => ({ bootstrapped: true }) };
  const { channel } = await openLoopback(context, (server) => server.add(pdpb.PDDefinition, handlers), {
    isTikvOnly: true,
  });
  const pd = channel.client(pdpb.PDDefinition);
  assert.equal((await pd.isBootstrapped({}, CALL)).bootstrapped, true);
  await assert.rejects(pd.administer({ question: '' }, CALL), { code: 'unimplemented' });
});
