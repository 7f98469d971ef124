/**
 * What several SQL gateways on one cluster tell each other about schema changes, as records in the KV beside the schema:
 * one per gateway (its lease, the schema version it works with, the changes it makes way for), one per table that a
 * change is about to touch, and the questions they ask each other.
 */

import { type Key, type KeyRange, keyOf, keyToBytes, prefixRange, type Ts } from '../../base/index.ts';
import type { Reader } from '../../tikv-lite/index.ts';
import { decodeQuestion, QUESTION_PREFIX, type Question } from './gateway-rpc.ts';
import { parseCounter } from './id-allocator.ts';
import { schemaVersionKey } from './meta-keys.ts';

const GATEWAY_PREFIX = 'mshoal:gateway:g:';
const CLAIM_PREFIX = 'mshoal:gateway:t:';
const RECORDS: KeyRange = prefixRange(keyOf('mshoal:gateway:'));
/** The server id given out last. */
export const serverIdKey: Key = keyOf('mshoal:gateway-server-id');
export const MAX_SERVER_ID = 2047;
/** Changes with every claim, so that a look at one key tells whether there is news. */
export const claimNewsKey: Key = keyOf('mshoal:gateway-claims');
const PAGE = 256;

export interface GatewayRecord {
  readonly gatewayId: string;
  /** 1 to 2047, of no other registered gateway: part of the ids of its connections. */
  readonly serverId: number;
  /** Where its clients connect, host:port. */
  readonly address: string;
  /** False for a columnar node: it has no sessions that others could ask for. */
  readonly hasClients?: boolean | undefined;
  /** When it registered; a gateway that was taken off the list comes back as another one. */
  readonly registeredTs: Ts;
  /** Commits of the gateway lie at or below; above it others may take it off the list. */
  readonly leaseUntil: Ts;
  /** The schema version that all its new statements are planned with. */
  readonly schemaVersion: number;
  /** Claims for which it holds its own writers back and has none left. */
  readonly acknowledged: readonly string[];
  /**
   * Which ways of changing the schema it knows: 1, the states of indexes; 2, notes of changed rows; 3, heeding `locks`; 4, stored
   * programs; 5, entries of FULLTEXT indexes; 6, partitions; 7, keys in the order of a language; 8, multi-valued indexes.
   * Absent: none of them.
   */
  readonly ways?: number | undefined;
  /** Tables that open transactions of it wrote under older schema versions, with the oldest of these; by table id. */
  readonly olderWrites?: Readonly<Record<string, number>> | undefined;
  /** What its sessions keep locked, or want to. */
  readonly locks?: readonly LockRecord[] | undefined;
}

/** A lock that a session keeps for as long as it likes. */
export interface LockRecord {
  /** Unique in the cluster. */
  readonly name: string;
  /** Ids of tables that nobody may write, and of those that are the session's alone. */
  readonly read?: readonly number[] | undefined;
  readonly write?: readonly number[] | undefined;
  /** The whole server: against all changes, or against those of the schema. */
  readonly server?: 'read' | 'backup' | undefined;
}

/** What this program knows. */
export const KNOWN_WAYS = 9;
/** From this one on a gateway heeds the locks of others. */
export const HEEDS_LOCKS = 3;
/** From this one on a gateway runs stored programs. */
export const KNOWS_PROGRAMS = 4;
/** From this one on a gateway writes the entries of FULLTEXT indexes. */
export const KNOWS_WORDS = 5;
/** From this one on a gateway finds rows in partitions. */
export const KNOWS_PARTITIONS = 6;
/** From this one on a gateway writes keys in the order of their column's language. */
export const KNOWS_LANGUAGES = 7;
/** From this one on a gateway writes the entries of multi-valued indexes. */
export const KNOWS_ARRAYS = 8;
/** From this one on a gateway reads schema versions that are stored in parts. */
export const KNOWS_DIFF_PARTS = 9;

/** A schema change has a table to itself, on all gateways that acknowledged. */
export interface ClaimRecord {
  readonly tableId: number;
  readonly claimId: string;
  readonly gatewayId: string;
  /** The lock that the changing session keeps on the table. */
  readonly own?: string | undefined;
}

export interface SchemaRecords {
  /** The newest. */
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

/** All records as `reader` sees them. */
export async function readSchemaRecords(reader: Reader): Promise<SchemaRecords> {
  const gateways = new Map<string, GatewayRecord>();
  const claims: ClaimRecord[] = [];
  const questions: Question[] = [];
  const schemaVersion = Number(parseCounter(await reader.get(schemaVersionKey)));
  const scanner = reader.scan(RECORDS, {});
  try {
    for (;;) {
      const page = await scanner.next(PAGE);
      if (page.length === 0) return { schemaVersion, gateways, claims, questions };
      for (const { key, value } of page) {
        const name = keyToBytes(key).toString('latin1');
        if (name.startsWith(QUESTION_PREFIX)) questions.push(decodeQuestion(value));
        else if (name.startsWith(GATEWAY_PREFIX)) {
          const record = decodeGateway(value);
          gateways.set(record.gatewayId, record);
        } else claims.push(JSON.parse(Buffer.from(value).toString()) as ClaimRecord);
      }
    }
  } finally {
    scanner.close();
  }
}
