/** What a single server shares with its SQL threads: the store's memory and files, PD and the binlog. */

import { MEGABYTE, maxOfTs, randomHex, type ThreadLink } from '../../base/index.ts';
import { serveBinlog } from '../../binlog/index.ts';
import { ThreadDeployment } from '../../sql/index.ts';
import type { LinkedPeers } from '../../sql/threads/index.ts';
import type { StandaloneStore, StoreNode } from '../../tikv-lite/index.ts';
import { SharedStore, ThreadReads } from '../../tikv-lite/threads/index.ts';
import type { Assembly } from '../assembly/assembly.ts';
import type { MySqlService } from '../sql-front-end.ts';
import type { StorageSharing, ThreadAccess } from './thread-pool.ts';
import { COMPACTION_SERVICE, type CompactionService, PD_SERVICE } from './thread-protocol.ts';

/** The write log holds a memtable that is being flushed, and the next one. */
const MEMTABLES_IN_WRITE_LOG = 2;

export class StandaloneSharing implements StorageSharing {
  readonly node: StoreNode;
  /** The deployment of the store's own thread. */
  readonly deployment: ThreadDeployment;
  readonly reads = new ThreadReads();
  readonly #assembly: Assembly;
  readonly #standalone: StandaloneStore;
  #store: SharedStore | undefined;

  constructor(assembly: Assembly, standalone: StandaloneStore, peers: LinkedPeers) {
    this.#assembly = assembly;
    this.#standalone = standalone;
    this.node = standalone.node;
    this.deployment = new ThreadDeployment(peers, randomHex(assembly.process.env.random, 8));
  }

  untilAdmitted({ sql }: MySqlService, keepsWaiting: () => boolean): Promise<void> {
    return this.deployment.admitThreads(sql, keepsWaiting);
  }

  newAccess({ sql }: MySqlService): ThreadAccess {
    const { env, memory } = this.#assembly.process;
    const { storage, cluster } = this.#assembly.need('standaloneStore');
    const { pd, featureVersion } = this.#standalone;
    const { binlog } = sql.context;
    const logBytes = MEMTABLES_IN_WRITE_LOG * memory.plan.writeBufferMb * MEGABYTE;
    this.#store ??= new SharedStore(this.node, env.timers, logBytes);
    const store = this.#store;
    const gatewayId = randomHex(env.random, 8);
    return {
      spec: {
        kind: 'standalone',
        gatewayId,
        clusterId: pd.clusterId,
        featureVersion,
        serverUuid: binlog?.serverUuid,
        safePoint: maxOfTs(this.reads.safePoint, storage.safePoint),
        writeLog: store.memory,
        timestamps: this.#standalone.shareTimestamps(),
      },
      serve: (link: ThreadLink) => {
        link.serve(PD_SERVICE, pd);
        link.serve<CompactionService>(COMPACTION_SERVICE, {
          compact: (ranges) => cluster.compact!(ranges, () => undefined),
        });
        return [store.serve(link), this.reads.add(link), binlog && serveBinlog(link, binlog)];
      },
      evict: () => this.deployment.evict(gatewayId),
    };
  }

  close(): void {
    this.#store?.close();
  }
}
