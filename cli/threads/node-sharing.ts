/** What a node shares with its SQL threads. Each is a gateway with its own connections, so it needs only the credentials. */

import { pause } from '../../base/index.ts';
import type { StoreNode } from '../../tikv-lite/index.ts';
import type { Assembly } from '../assembly/assembly.ts';
import type { MySqlService } from '../sql-front-end.ts';
import type { StorageSharing, ThreadAccess } from './thread-pool.ts';
import { CREDENTIALS_SERVICE, type CredentialsService, type ThreadCredentials } from './thread-protocol.ts';

const UPGRADE_POLL_MS = 200;

export class NodeSharing implements StorageSharing {
  readonly node: StoreNode;
  readonly #assembly: Assembly;

  constructor(assembly: Assembly) {
    this.#assembly = assembly;
    this.node = assembly.need('store').node;
  }

  async untilAdmitted({ sql }: MySqlService, keepsWaiting: () => boolean): Promise<void> {
    while (!sql.catalog.features.has('node-threads') && keepsWaiting())
      await pause(this.#assembly.process.env.timers, UPGRADE_POLL_MS);
  }

  newAccess(): ThreadAccess {
    const { links, keeper, tlsStatus } = this.#assembly.need('network');
    const { pd } = this.#assembly.need('store');
    const { security } = links;
    const credentials = (): ThreadCredentials | undefined =>
      security && { certificates: security.certificates, members: keeper?.access.list };
    const endpoints = [...new Set([pd.leaderAddress, ...this.#assembly.pdAccess.endpoints])];
    return {
      spec: { kind: 'node', endpoints, clusterId: pd.clusterId, credentials: credentials(), tlsStatus },
      serve: (link) => {
        const send = (): void => link.notified<CredentialsService>(CREDENTIALS_SERVICE).replace(credentials()!);
        return [security?.onReplace(send), keeper?.access.onListChange(send)];
      },
      // Its commits may still be on their way to a store, so only the end of its lease lets DDL go on.
      evict: async () => undefined,
    };
  }

  close(): void {}
}
