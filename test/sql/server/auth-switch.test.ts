/** Tests when the server asks a client to authenticate again with the account's plugin. */

import assert from 'node:assert/strict';
import { createHash } from 'node:crypto';
import { test } from 'node:test';
import { Authenticator } from '../../../sql/protocol/mysql/auth/authenticator.ts';
import { credentialsOf, newAccount } from '../../../sql/schema/privilege/account-store.ts';

function sha1(...parts: readonly (Buffer | string)[]): Buffer {
  return createHash('sha1')
    .update(Buffer.concat(parts.map((part) => Buffer.from(part))))
    .digest();
}

test('the server asks again for the mysql_native_password response if the handshake has an empty one', async () => {
  const [hash, nonce] = [sha1('secret'), Buffer.alloc(20, 'n')];
  const authentication = `*${sha1(hash).toString('hex').toUpperCase()}`;
  const account = credentialsOf({ ...newAccount('replica', '%'), plugin: 'mysql_native_password', authentication });
  const verdictFor = (response: Buffer): Promise<unknown> =>
    new Authenticator(undefined).verify(account, {
      tls: false,
      clientPlugin: 'mysql_native_password',
      nonce: Buffer.alloc(20, 'g'),
      response: Buffer.alloc(0),
      newNonce: () => nonce,
      send: () => {},
      receive: async () => response,
    });
  const scrambled = Buffer.from(sha1(nonce, sha1(hash)).map((byte, i) => byte ^ (hash[i] ?? 0)));
  assert.deepEqual(await verdictFor(scrambled), { accepted: true, usedPassword: true });
  assert.deepEqual(await verdictFor(Buffer.alloc(0)), { accepted: false, usedPassword: false });
});
