/**
 * The KV records through which SQL gateways coordinate schema changes:
 * - One per gateway, with its lease, its schema version and the table claims that it has acknowledged.
 * - One per table claim, which is a DDL statement's request for exclusive access to that table.
 * - One per pending RPC between gateways.
 */

import { type Key, type KeyRange, keyOf, prefixRange, type Ts } from '../../../base/index.ts';
import type { Reader } from '../../../tikv-lite/index.ts';
import { decodeRecord, encodeRecord, parseCounter } from '../../metadata/json-records.ts';
import { accountsVersionKey, schemaVersionKey, settingsVersionKey } from '../../metadata/meta-keys.ts';
import { REQUEST_PREFIX, type RpcRequest } from './gateway-rpc.ts';

const GATEWAY_PREFIX = 'mshoal:gateway:g:';
const DDL_LOCK_PREFIX = 'mshoal:gateway:t:';
/** The range of the gateways' own records, which change with every renewal of a lease. */
export const gatewayRecords: KeyRange = prefixRange(keyOf(GATEWAY_PREFIX));
const GATEWAY_KEY_RANGE: KeyRange = prefixRange(keyOf('mshoal:gateway:'));
/** The lease duration, which is how long an unresponsive gateway can delay schema changes. */
export const SCHEMA_LEASE_MS = 10_000;
export const MAX_SERVER_ID = 2047;
/** Changes with every claim, so that polling one key detects new claims. */
export const lastDdlLockKey: Key = keyOf('mshoal:gateway-claims');
const SCAN_PAGE_SIZE = 256;

/** How a gateway's sequencer is called. */
export interface SequencerEndpoint {
  /** host:port */
  readonly address: string;
  /** Proves that a caller can read the cluster's metadata, and that the address still belongs to this gateway. */
  readonly secret: string;
}

export interface GatewayRecord {
  readonly gatewayId: string;
  /** From 1 to 2047, and unique among registered gateways. It is part of each connection id. */
  readonly serverId: number;
  /** Where its clients connect, host:port. */
  readonly address: string;
  /** False for a columnar node, which has no client sessions. */
  readonly hasClients?: boolean | undefined;
  /** On a further SQL thread, the gateway id of the first thread of its process. */
  readonly firstThread?: string | undefined;
  /** When it registered. A gateway that was evicted registers again with a new timestamp. */
  readonly registeredTs: Ts;
  /** The gateway's commits are at or below this timestamp. After it, other gateways may evict it. */
  readonly leaseUntil: Ts;
  /** The schema version that all its new statements are planned with. */
  readonly schemaVersion: number;
  /** The version of the accounts that it has loaded. If it is absent, changes of accounts do not wait for it. */
  readonly accountsVersion?: string | undefined;
  /** The version of the settings that it has loaded. Absent while it starts, and if it has no clients. */
  readonly settingsVersion?: number | undefined;
  /** The claims and locks that it has acknowledged: it blocks conflicting local writers and has none left. */
  readonly acknowledged: readonly string[];
  /** The newest feature version that it supports. It is stored as `ways`, which the first gateways left out. */
  readonly featureVersion: number;
  /** Set if it was started with `--hold-upgrade`. */
  readonly holdsUpgrade?: boolean | undefined;
  /** For each table that an open transaction wrote under an outdated schema version, the oldest such version. */
  readonly olderWrites?: Readonly<Record<string, number>> | undefined;
  /** On TiKV, how other gateways get the ids of the counters that it owns. */
  readonly sequencer?: SequencerEndpoint | undefined;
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
  /** The name of the session's previous lock, which does not block this one. */
  readonly replaces?: string | undefined;
  /** If set, this is only a ticket for the tables, ordered by this decimal timestamp. See `lock-queue.ts`. */
  readonly queuedTs?: string | undefined;
}

/** An exclusive claim of a table by DDL. It is in effect on every gateway that has acknowledged it. */
export interface DdlLockRecord {
  readonly tableId: number;
  readonly claimId: string;
  readonly gatewayId: string;
  /** The name of the LOCK TABLES lock that the DDL's session holds on the table. */
  readonly own?: string | undefined;
  /** The session whose LOCK TABLES lock blocks this claim needs the table for DDL itself, so the claim must be withdrawn. */
  readonly mustYield?: boolean | undefined;
}

export interface SchemaRecords {
  /** The latest schema version. */
  readonly schemaVersion: number;
  readonly accountsVersion: string;
  readonly settingsVersion: number;
  readonly gateways: ReadonlyMap<string, GatewayRecord>;
  readonly claims: readonly DdlLockRecord[];
  readonly questions: readonly RpcRequest[];
}

export function gatewayKey(gatewayId: string): Key {
  return keyOf(`${GATEWAY_PREFIX}${gatewayId}`);
}

export function ddlLockKey(tableId: number): Key {
  return keyOf(`${DDL_LOCK_PREFIX}${tableId}`);
}

export function encodeGateway({ featureVersion: ways, ...record }: GatewayRecord): Buffer {
  const { registeredTs, leaseUntil } = record;
  return encodeRecord({ ...record, ways, registeredTs: `${registeredTs}`, leaseUntil: `${leaseUntil}` });
}

export function decodeGateway(value: Uint8Array): GatewayRecord {
  const { ways = 0, ...record } = decodeRecord<GatewayRecord & { readonly ways?: number }>(value);
  return {
    ...record,
    featureVersion: ways,
    registeredTs: BigInt(record.registeredTs) as Ts,
    leaseUntil: BigInt(record.leaseUntil) as Ts,
  };
}

/** All records as `reader` sees them. */
export async function readSchemaRecords(reader: Reader): Promise<SchemaRecords> {
  const gateways = new Map<string, GatewayRecord>();
  const claims: DdlLockRecord[] = [];
  const questions: RpcRequest[] = [];
  const scanner = reader.scan(GATEWAY_KEY_RANGE, {});
  try {
    const [versions, first] = await Promise.all([
      reader.batchGet([schemaVersionKey, accountsVersionKey, settingsVersionKey]),
      scanner.next(SCAN_PAGE_SIZE),
    ]);
    for (let page = first; page.length > 0; page = await scanner.next(SCAN_PAGE_SIZE)) {
      for (const { key, value } of page) {
        if (key.startsWith(REQUEST_PREFIX)) questions.push(decodeRecord(value));
        else if (key.startsWith(GATEWAY_PREFIX)) {
          const record = decodeGateway(value);
          gateways.set(record.gatewayId, record);
        } else claims.push(decodeRecord<DdlLockRecord>(value));
      }
    }
    const schemaVersion = Number(parseCounter(versions.get(schemaVersionKey)));
    const accountsVersion = Buffer.from(versions.get(accountsVersionKey) ?? []).toString('latin1');
    const settingsVersion = Number(parseCounter(versions.get(settingsVersionKey)));
    return { schemaVersion, accountsVersion, settingsVersion, gateways, claims, questions };
  } finally {
    scanner.close();
  }
}
