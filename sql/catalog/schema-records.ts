/**
 * The KV records through which SQL gateways coordinate schema changes:
 * - One per gateway, with its lease, its schema version and the table claims that it has acknowledged.
 * - One per table claim, which is a DDL statement's request for exclusive access to that table.
 * - One per pending RPC between gateways.
 */

import { type Key, type KeyRange, keyOf, keyToBytes, prefixRange, type Ts } from '../../base/index.ts';
import type { Reader } from '../../tikv-lite/index.ts';
import { decodeQuestion, QUESTION_PREFIX, type Question } from './gateway-rpc.ts';
import { parseCounter } from './id-allocator.ts';
import { schemaVersionKey } from './meta-keys.ts';

const GATEWAY_PREFIX = 'mshoal:gateway:g:';
const CLAIM_PREFIX = 'mshoal:gateway:t:';
/** The range of the gateways' own records, which change with every renewal of a lease. */
export const gatewayRecords: KeyRange = prefixRange(keyOf(GATEWAY_PREFIX));
const RECORDS: KeyRange = prefixRange(keyOf('mshoal:gateway:'));
/** The last allocated server id. */
export const serverIdKey: Key = keyOf('mshoal:gateway-server-id');
export const MAX_SERVER_ID = 2047;
/** Changes with every claim, so that polling one key detects new claims. */
export const claimNewsKey: Key = keyOf('mshoal:gateway-claims');
const PAGE = 256;

export interface GatewayRecord {
  readonly gatewayId: string;
  /** From 1 to 2047, and unique among registered gateways. It is part of each connection id. */
  readonly serverId: number;
  /** Where its clients connect, host:port. */
  readonly address: string;
  /** False for a columnar node, which has no client sessions. */
  readonly hasClients?: boolean | undefined;
  /** When it registered. A gateway that was evicted registers again with a new timestamp. */
  readonly registeredTs: Ts;
  /** The gateway's commits are at or below this timestamp. After it, other gateways may evict it. */
  readonly leaseUntil: Ts;
  /** The schema version that all its new statements are planned with. */
  readonly schemaVersion: number;
  /** The claims and locks that it has acknowledged: it blocks conflicting local writers and has none left. */
  readonly acknowledged: readonly string[];
  /**
   * The gateway's feature level. Each level includes the previous ones: 1 online index states, 2 the change log of
   * online copies, 3 enforcing `locks`, 4 stored programs, 5 FULLTEXT index entries, 6 partitions, 7 language-specific
   * key order, 8 multi-valued indexes, 9 split schema diffs, 10 skipping reserved ids, 11 durable XA, 12 FULLTEXT
   * entries for stopwords, 13 range locks, 14 SPATIAL index entries, 15 scattered row ids, 16 replication
   * channels, flashback and row expiry, 17 columnar replicas of partitioned tables, 18 recording cascades for the
   * binlog. Absent means 0.
   */
  readonly ways?: number | undefined;
  /** For each table that an open transaction wrote under an outdated schema version, the oldest such version. */
  readonly olderWrites?: Readonly<Record<string, number>> | undefined;
  /** The explicit locks that its sessions hold or are waiting for. */
  readonly locks?: readonly LockRecord[] | undefined;
}

/** An explicit lock that a session holds until it unlocks. */
export interface LockRecord {
  /** Unique in the cluster. */
  readonly name: string;
  /** The ids of the tables that are locked for READ and for WRITE. */
  readonly read?: readonly number[] | undefined;
  readonly write?: readonly number[] | undefined;
  /** A server-wide lock: 'read' blocks all changes, and 'backup' blocks only DDL. */
  readonly server?: 'read' | 'backup' | undefined;
}

/** The feature level of this release. */
export const FEATURE_LEVEL = 18;
/** From this level on, a gateway enforces the locks of other gateways. */
export const ENFORCES_LOCKS = 3;
/** From this level on, a gateway runs stored programs. */
export const KNOWS_PROGRAMS = 4;
/** From this level on, a gateway maintains FULLTEXT index entries. */
export const KNOWS_WORDS = 5;
/** From this level on, a gateway supports partitioned tables. */
export const KNOWS_PARTITIONS = 6;
/** From this level on, a gateway or columnar node keeps columnar replicas of partitioned tables. */
export const KNOWS_PARTITIONED_REPLICAS = 17;
/** From this level on, a gateway encodes index keys in language-specific collation order. */
export const KNOWS_LANGUAGES = 7;
/** From this level on, a gateway maintains multi-valued indexes. */
export const KNOWS_ARRAYS = 8;
/** From this level on, a gateway reads schema diffs that are split into parts. */
export const KNOWS_DIFF_PARTS = 9;
/** From this level on, a gateway skips a reserved AUTO_INCREMENT value when another gateway asks it to. */
export const SKIPS_IDS = 10;
/** From this level on, a gateway's DDL waits for the prepared XA transactions of other gateways. */
export const KNOWS_XA = 11;
/** From this level on, a gateway maintains FULLTEXT indexes that have entries for stopwords. */
export const KNOWS_STOPWORDS = 12;
/** From this level on, a gateway maintains the recycle bin. */
export const KNOWS_FLASHBACK = 16;
/** From this level on, a gateway waits for range locks and announces its unlocked writes. */
export const KNOWS_RANGE_LOCKS = 13;
/** From this level on, a gateway maintains SPATIAL index entries. */
export const KNOWS_SPATIAL_ENTRIES = 14;
/** From this level on, a gateway on TiKV commits the metadata and the order records that the binlog needs. */
const WRITES_ORDER_RECORDS = 15;
/** From this level on, a gateway supports AUTO_RANDOM, SHARD_ROW_ID_BITS and PRE_SPLIT_REGIONS. */
export const KNOWS_SHARDED_IDS = 15;
/** From this level on, a gateway publishes change notices, so that the others need not poll. */
export const PUBLISHES_NOTICES = 15;
/** From this level on, a gateway stores the TTL option and deletes expired rows. */
export const KNOWS_TTL = 16;
/** From this level on, a gateway moves a replication channel's position when it finishes a replicated DDL job. */
export const KNOWS_CHANNELS = 16;
/** From this level on, a gateway obeys REPLICATE_SELECTION and `binlog_replica_selections`. */
export const KNOWS_SELECTIONS = 18;
/** From this level on, a gateway can read the position of a channel that has tagged GTIDs. */
export const KNOWS_GTID_TAGS = 18;
/** From this level on, a gateway records which changes result from foreign key actions. */
const RECORDS_CASCADES = 18;

/** An exclusive claim of a table by DDL. It is in effect on every gateway that has acknowledged it. */
export interface ClaimRecord {
  readonly tableId: number;
  readonly claimId: string;
  readonly gatewayId: string;
  /** The name of the LOCK TABLES lock that the DDL's session holds on the table. */
  readonly own?: string | undefined;
}

export interface SchemaRecords {
  /** The latest schema version. */
  readonly schemaVersion: number;
  readonly gateways: ReadonlyMap<string, GatewayRecord>;
  readonly claims: readonly ClaimRecord[];
  readonly questions: readonly Question[];
}

export function gatewayKey(gatewayId: string): Key {
  return keyOf(`${GATEWAY_PREFIX}${gatewayId}`);
}

export function claimKey(tableId: number): Key {
  return keyOf(`${CLAIM_PREFIX}${tableId}`);
}

export function encodeGateway(record: GatewayRecord): Buffer {
  const { registeredTs, leaseUntil } = record;
  return Buffer.from(JSON.stringify({ ...record, registeredTs: `${registeredTs}`, leaseUntil: `${leaseUntil}` }));
}

export function decodeGateway(value: Uint8Array): GatewayRecord {
  const record = JSON.parse(Buffer.from(value).toString()) as GatewayRecord;
  return {
    ...record,
    registeredTs: BigInt(record.registeredTs) as Ts,
    leaseUntil: BigInt(record.leaseUntil) as Ts,
  };
}

export function encodeClaim(record: ClaimRecord): Buffer {
  return Buffer.from(JSON.stringify(record));
}

/** Returns the addresses of the gateways that are running at `ts` and are too old for a binlog on TiKV. */
export function gatewaysWithoutOrderRecords(reader: Reader, ts: Ts): Promise<readonly string[]> {
  return gatewaysBelow(WRITES_ORDER_RECORDS, reader, ts);
}

export async function allGatewaysRecordCascades(reader: Reader, ts: Ts): Promise<boolean> {
  return (await gatewaysBelow(RECORDS_CASCADES, reader, ts)).length === 0;
}

async function gatewaysBelow(level: number, reader: Reader, ts: Ts): Promise<readonly string[]> {
  const { gateways } = await readSchemaRecords(reader);
  const old = [...gateways.values()].filter(({ ways = 0, leaseUntil }) => ways < level && leaseUntil >= ts);
  return old.map(({ address }) => address);
}

/** All records as `reader` sees them. */
export async function readSchemaRecords(reader: Reader): Promise<SchemaRecords> {
  const gateways = new Map<string, GatewayRecord>();
  const claims: ClaimRecord[] = [];
  const questions: Question[] = [];
  const scanner = reader.scan(RECORDS, {});
  try {
    const [version, first] = await Promise.all([reader.get(schemaVersionKey), scanner.next(PAGE)]);
    for (let page = first; page.length > 0; page = await scanner.next(PAGE)) {
      for (const { key, value } of page) {
        const name = keyToBytes(key).toString('latin1');
        if (name.startsWith(QUESTION_PREFIX)) questions.push(decodeQuestion(value));
        else if (name.startsWith(GATEWAY_PREFIX)) {
          const record = decodeGateway(value);
          gateways.set(record.gatewayId, record);
        } else claims.push(JSON.parse(Buffer.from(value).toString()) as ClaimRecord);
      }
    }
    return { schemaVersion: Number(parseCounter(version)), gateways, claims, questions };
  } finally {
    scanner.close();
  }
}
