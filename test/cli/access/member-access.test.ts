/** Joining and revocation, between members that run in this process and talk over real TLS connections. */

import assert from 'node:assert/strict';
import { X509Certificate } from 'node:crypto';
import { type TestContext, test } from 'node:test';
import { createLogger, realEnv } from '../../../base/index.ts';
import {
  callMembership,
  callOnce,
  GrpcChannel,
  GrpcServer,
  gatewaypb,
  nodepb,
  RpcSecurity,
} from '../../../base/rpc/index.ts';
import { authorityIdOf, type Credentials, certificatesOf, newPrivateKey } from '../../../cli/access/credentials.ts';
import { certify, createAuthority, deriveCredentials, needsRenewal } from '../../../cli/access/issuing.ts';
import { tryToJoin } from '../../../cli/access/join.ts';
import { type JoinPass, type JoinToken, newToken } from '../../../cli/access/join-token.ts';
import { MemberAccess } from '../../../cli/access/member-access.ts';
import { digestOf, EMPTY_LIST, mergeLists } from '../../../cli/access/member-list.ts';

const { clock, timers } = realEnv;
const APPLICANT = { description: { role: 'node', host: 'h', address: '' }, lifetimeSeconds: 3600 };
const CALL = { timeoutMs: 5000 };
const SECRET = 's'.repeat(32);

interface Member {
  readonly access: MemberAccess;
  readonly address: string;
  /** What a restart would read. */
  readonly saved: () => Credentials;
}

async function openMember(context: TestContext, credentials?: Credentials): Promise<Member> {
  let saved = credentials ?? (await createAuthority(realEnv, APPLICANT));
  const access = new MemberAccess(saved, {
    env: realEnv,
    log: createLogger({ level: 'silent' }),
    saveList: async (changed) => {
      saved = changed;
    },
    joinSecret: async () => SECRET,
  });
  const server = new GrpcServer({ security: access.security, directStreams: timers });
  server.add(nodepb.NodeDefinition, { identify: () => ({ token: 'served', waitsFor: '' }) });
  server.add(gatewaypb.SequencerDefinition, {
    sequence: (stream) => stream.onMessage(({ id }) => stream.send({ id, response: undefined })),
  });
  const { port } = await server.listen({ host: '127.0.0.1', port: 0 });
  context.after(() => server.close());
  return { access, address: `127.0.0.1:${port}`, saved: () => saved };
}

function addToken({ access }: Member, validMs = 60_000): JoinToken {
  const token = newToken(authorityIdOf(access.credentials), clock.nowMs() + validMs);
  const { secret, expiresAtMs } = token;
  access.apply({ tokens: [{ secret, expiresAtMs, removals: access.list.removed.length }] });
  return token;
}

async function join({ address }: Member, pass: JoinPass): Promise<Credentials> {
  const joined = await tryToJoin(realEnv, { ...APPLICANT, addresses: [address], pass });
  return typeof joined === 'string' ? assert.fail(joined) : joined;
}

async function call({ address }: Member, security: RpcSecurity | undefined): Promise<string> {
  return (await callOnce({ address, clock, security }, nodepb.NodeDefinition, (node) => node.identify({}, CALL))).token;
}

/** A client that trusts the CA, and does not check the list of members itself. */
function trusting(credentials: Credentials): RpcSecurity {
  const membership = { timers, admits: () => true, respond: async () => ({}) };
  return new RpcSecurity(certificatesOf(credentials), { membership });
}

test('a token or the join secret admits a process, and nothing else does', async (context) => {
  const [first, stranger] = [await openMember(context), await openMember(context)];
  const token = addToken(first);
  for (const pass of [token, { secret: SECRET }])
    assert.equal(await call(first, trusting(await join(first, pass))), 'served');
  await assert.rejects(call(first, undefined), /needs a certificate/);
  await assert.rejects(call(first, stranger.access.security), /not signed by the trusted CA/);
  await assert.rejects(join(first, { ...token, secret: '0'.repeat(48) }), /refused the join token/);
  await assert.rejects(join(first, addToken(stranger)), /for another cluster/);
  await assert.rejects(join(first, { ...token, authorityId: '0'.repeat(32) }), /mistyped/);
  await assert.rejects(join(first, { secret: 'x'.repeat(32) }), /refused the join secret/);
  assert.equal(Object.keys(first.saved().list.members).length, 3);
});

test('the member enforces the expiry of a token, whatever the token says', async (context) => {
  const first = await openMember(context);
  const token = addToken(first);
  context.mock.method(clock, 'nowMs', () => token.expiresAtMs);
  await assert.rejects(join(first, token), /has expired\./);
  await assert.rejects(join(first, { ...token, expiresAtMs: 2 * token.expiresAtMs }), /refused the join token/);
});

test('a caller without a certificate learns nothing but the id of the CA', async (context) => {
  const first = await openMember(context);
  addToken(first);
  const list = { ...EMPTY_LIST, removed: [first.access.memberId] };
  for (const request of [{}, { kind: 'exchange', digest: '', list }, { kind: 'join', proof: 'x'.repeat(10_000) }]) {
    const { address } = first;
    const { response } = await callMembership({
      address,
      certificates: undefined,
      timers,
      ...CALL,
      request: () => request,
    });
    assert.deepEqual(response, { kind: 'refused', authorityId: authorityIdOf(first.saved()) });
  }
  assert.deepEqual(first.access.list.removed, []);
});

test('a member that missed a join admits the new member by its endorsement', async (context) => {
  const first = await openMember(context);
  const second = await openMember(context, await join(first, addToken(first)));
  const third = await openMember(context, await join(first, addToken(first)));
  assert.equal(second.access.list.members[third.access.memberId], undefined);
  assert.equal(await call(second, third.access.security), 'served');
  await third.access.synchronize(second.address);
  assert.equal(digestOf(second.saved().list), digestOf(third.access.list));
});

test('a revoked member loses its open connections, its tokens and the use of the key of the CA', async (context) => {
  const first = await openMember(context);
  const token = addToken(first);
  const second = await openMember(context, await join(first, token));
  const channel = new GrpcChannel({ address: second.address, clock, security: first.access.security });
  context.after(() => channel.close());
  const streams = [
    channel.directCall(gatewaypb.SequencerDefinition, 'sequence', timers),
    channel.client(gatewaypb.SequencerDefinition).sequence(),
  ];
  for (const stream of streams) {
    stream.send({ id: 1, secret: '', request: undefined });
    await new Promise((resolve) => stream.onMessage(resolve));
  }
  const closed = streams.map((stream) => new Promise((resolve) => stream.onClose(resolve)));
  second.access.apply({ removed: [first.access.memberId] });
  await Promise.all([...closed, second.access.save()]);

  const restarted = await openMember(context, second.saved());
  const old = first.saved();
  const signed = await certify({ ...old, key: newPrivateKey() }, APPLICANT, clock.nowMs());
  const endorsed = await deriveCredentials(old, APPLICANT, clock.nowMs());
  for (const credentials of [old, signed, endorsed])
    await assert.rejects(call(restarted, trusting(credentials)), /closed the connection after the handshake/);
  await assert.rejects(call(first, restarted.access.security), /the server is not a member/);
  await assert.rejects(join(restarted, token), /refused the join token/);
  await first.access.synchronize(restarted.address);
  assert.match(await first.access.revoked, /revoked/);
  assert.equal(await call(restarted, trusting(await join(restarted, addToken(restarted)))), 'served');
});

test('a member that was down during a removal ignores the list of the removed member', async (context) => {
  const first = await openMember(context);
  const token = addToken(first);
  const removed = await openMember(context, await join(first, token));
  const late = await openMember(context, await join(first, token));
  first.access.apply({ removed: [removed.access.memberId] });
  removed.access.apply((await deriveCredentials(removed.saved(), APPLICANT, clock.nowMs())).list);
  await late.access.pull([removed.address, first.address]);
  assert.deepEqual(late.access.list, first.access.list);
});

test('lists merge to the same result in any order', async () => {
  const first = await createAuthority(realEnv, APPLICANT);
  const [a, b] = [await deriveCredentials(first, APPLICANT, 0), await deriveCredentials(first, APPLICANT, 0)];
  const removal = { removed: Object.keys(first.list.members) };
  const merged = mergeLists(0, a.list, removal, b.list);
  assert.equal(Object.keys(merged.members).length, 2);
  assert.equal(digestOf(mergeLists(0, mergeLists(0, removal, b.list), a.list)), digestOf(merged));
});

test('a certificate is due for renewal after half of its lifetime', async () => {
  const credentials = await createAuthority(realEnv, APPLICANT);
  const endMs = Date.parse(new X509Certificate(credentials.cert).validTo);
  const dueAt = (leftSeconds: number): boolean => needsRenewal(credentials, 3600, endMs - leftSeconds * 1000);
  assert.deepEqual([3600, 1801, 1799, -1].map(dueAt), [false, false, true, true]);
});
