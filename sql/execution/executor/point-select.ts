/**
 * The fast path for `SELECT columns FROM t WHERE key = ?`. It computes the key, does one read and decodes the columns,
 * without operators, and synchronously if the store allows. Outside a transaction, it reads the latest committed
 * version and needs no timestamp.
 */

import { chain, type Key, type ValueOrPromise } from '../../../base/index.ts';
import {
  type Batch,
  type Datum,
  type Expression,
  type FieldType,
  isClusteredKey,
  plainVector,
  type RowDecoder,
} from '../../../engine/index.ts';
import type { PreparedQuery } from '../../planning/binder/prepare-query.ts';
import { resultColumns } from '../../planning/binder/result-columns.ts';
import type { PhysicalPointGet } from '../../planning/plan/physical-plan.ts';
import { tableCodec } from '../../schema/table/table-codec.ts';
import type { PrivilegeRequirement } from '../../statement/required-privileges.ts';
import type { ResultColumn } from '../../statement/result.ts';
import type { ExecutablePlan, StatementContext, StatementOutcome } from '../../statement/statement-context.ts';
import type { ReadSource } from '../../statement/usage.ts';
import { compileKey, type PointKeyBuilder } from './key-function.ts';
import { OneBatch } from './one-batch.ts';
import { indexSource } from './plan-usage.ts';

/** Returns undefined unless the query consists only of one read by record key. */
export function pointSelect(prepared: PreparedQuery): PointSelectPlan | undefined {
  const { plan, initial } = prepared;
  const get = plan.kind === 'project' ? plan.child : plan;
  if (initial.length > 0 || get.kind !== 'point-get' || get.lock !== undefined || get.conditions.length > 0) {
    return undefined;
  }
  if (get.index !== undefined && !isClusteredKey(get.index)) return undefined;
  const offsetOf = (value: Expression): number => (value.kind === 'column' ? (get.offsets[value.index] ?? -1) : -1);
  const offsets = plan.kind === 'project' ? plan.expressions.map(offsetOf) : get.offsets;
  return offsets.includes(-1) ? undefined : new PointSelectPlan(prepared, get, offsets);
}

export class PointSelectPlan implements ExecutablePlan {
  readonly columns: readonly ResultColumn[];
  readonly cacheable: boolean;
  readonly literalUses: ExecutablePlan['literalUses'];
  readonly isWrite = false;
  readonly needs: readonly PrivilegeRequirement[];
  readonly readTables: readonly number[];
  /** For EXPLAIN. */
  readonly physical: PreparedQuery;
  readonly #computeKey: PointKeyBuilder;
  readonly #source: ReadSource;
  readonly #prefixLength: number;
  readonly #decoder: RowDecoder;
  readonly #types: readonly FieldType[];

  /** `offsets` are the table column offsets of the result. */
  constructor(prepared: PreparedQuery, get: PhysicalPointGet, offsets: readonly number[]) {
    const codec = tableCodec(get.table);
    this.physical = prepared;
    this.needs = prepared.context.environment.needs;
    this.readTables = [get.table.id];
    this.columns = resultColumns(prepared.output, prepared.context.environment);
    this.cacheable = prepared.context.cacheable;
    this.literalUses = prepared.context.literalUses;
    this.#computeKey = compileKey(get);
    this.#source = indexSource(get.table, get.index);
    this.#prefixLength = codec.recordPrefix.length;
    this.#decoder = codec.decoder(offsets);
    this.#types = prepared.output.map(({ column }) => column.type);
  }

  execute(statement: StatementContext): ValueOrPromise<StatementOutcome> {
    const key = this.#computeKey(statement.evaluation);
    if (key === undefined) return this.#buildOutcome(null);
    const value = this.#read(statement, key);
    if (value instanceof Promise) return value.then((bytes) => this.#decode(statement, key, bytes));
    return this.#decode(statement, key, value);
  }

  #read(statement: StatementContext, key: Key): ValueOrPromise<Uint8Array | undefined> {
    if (statement.transaction.readsNewest) return statement.transaction.getLatest(key);
    return chain(statement.transaction.consistentReader(), (reader) => reader.get(key));
  }

  #decode(statement: StatementContext, key: Key, value: Uint8Array | undefined): StatementOutcome {
    statement.usage.countPointRead(this.#source, value !== undefined);
    if (value === undefined) return this.#buildOutcome(null);
    statement.rowsExamined++;
    statement.bytesExamined += value.length;
    const row = this.#decoder.decode(key.slice(this.#prefixLength), value, statement.evaluation.timeZone);
    const columns = row.map((datum: Datum, i) => plainVector(this.#types[i] as FieldType, [datum]));
    return this.#buildOutcome({ length: 1, columns });
  }

  #buildOutcome(batch: Batch | null): StatementOutcome {
    return { kind: 'rows', columns: this.columns, source: new OneBatch(this.#types, batch) };
  }
}
