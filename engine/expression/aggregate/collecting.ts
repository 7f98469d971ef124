/**
 * Aggregates that retain their input: GROUP_CONCAT, JSON_ARRAYAGG, JSON_OBJECTAGG, and the duplicate filter for
 * DISTINCT aggregates.
 */

import { cooperativeSort } from '../../../base/index.ts';
import { sqlErrors } from '../../errors/sql-errors.ts';
import type { Datum, NonNullDatum } from '../../types/datum.ts';
import type { FieldType } from '../../types/field-type.ts';
import { Json, type JsonNode, jsonObject, largeJsonObject } from '../../types/json.ts';
import type { Batch } from '../../vector/batch.ts';
import { datumBytes } from '../../vector/row-store.ts';
import { jsonNodeOf } from '../cast/json-cast.ts';
import { valueFormatterOf } from '../cast/text-of.ts';
import { type Comparator, comparatorOf, nullsFirst } from '../compare.ts';
import type { CompiledExpression, SortItem } from '../compile.ts';
import { type EvaluationContext, yieldOrInterrupt } from '../evaluation-context.ts';
import type { Expression } from '../expression.ts';
import { compositeKey, type GroupKey, groupKeyOf } from '../group-key.ts';
import { type Accumulator, type DistinctValues, NO_GROUP } from './accumulator.ts';
import { Concatenation, maxConcatLength } from './concatenation.ts';

/** Forwards each distinct combination of arguments once per group. Rows with a NULL argument are skipped. */
export class DistinctAccumulator implements Accumulator, DistinctValues {
  readonly #args: readonly CompiledExpression[];
  readonly #inner: Accumulator;
  readonly #keyFunctions: readonly ((value: Datum) => GroupKey)[];
  #seenKeysByGroup: Set<GroupKey>[] = [];
  #memoryBytes = 0;
  #rejectsNewValues = false;
  refused = new Int32Array(0);

  constructor(args: readonly CompiledExpression[], inner: Accumulator) {
    this.#args = args;
    this.#inner = inner;
    this.#keyFunctions = args.map((arg) => groupKeyOf(arg.type));
  }

  get heldBytes(): number {
    return this.#memoryBytes + (this.#inner.heldBytes ?? 0);
  }

  get distinct(): DistinctValues {
    return this;
  }

  close(): void {
    this.#rejectsNewValues = true;
  }

  resetSeenValues(context: EvaluationContext): void {
    context.memory.release(this.#memoryBytes);
    this.#memoryBytes = 0;
    this.#rejectsNewValues = false;
    this.#seenKeysByGroup = this.#seenKeysByGroup.map(() => new Set());
  }

  reserve(count: number): void {
    while (this.#seenKeysByGroup.length < count) this.#seenKeysByGroup.push(new Set());
    this.#inner.reserve(count);
  }

  add(batch: Batch, groups: Int32Array, context: EvaluationContext): void {
    const columns = this.#args.map((arg) => arg.evaluate(batch, context).values);
    let bytes = 0;
    if (this.#rejectsNewValues) this.refused = new Int32Array(groups.length).fill(NO_GROUP);
    const fresh = groups.map((group, i) => {
      if (group < 0) return NO_GROUP;
      const key = this.#keyAt(columns, i);
      const seen = this.#seenKeysByGroup[group]!;
      if (key === undefined || seen.has(key)) return NO_GROUP;
      if (this.#rejectsNewValues) {
        this.refused[i] = group;
        return NO_GROUP;
      }
      seen.add(key);
      bytes += typeof key === 'string' ? 48 + key.length : 32;
      return group;
    });
    context.memory.consume(bytes);
    this.#memoryBytes += bytes;
    this.#inner.add(batch, fresh, context);
  }

  #keyAt(columns: readonly (readonly Datum[])[], row: number): GroupKey | undefined {
    if (columns.length === 1) {
      const value = columns[0]![row]!;
      return value === null ? undefined : this.#keyFunctions[0]!(value);
    }
    const parts: GroupKey[] = [];
    for (let c = 0; c < columns.length; c++) {
      const value = columns[c]![row]!;
      if (value === null) return undefined;
      parts.push(this.#keyFunctions[c]!(value));
    }
    return compositeKey(parts);
  }

  finish(group: number, context: EvaluationContext): Promise<void> | undefined {
    return this.#inner.finish?.(group, context);
  }

  result(group: number, context: EvaluationContext): Datum {
    return this.#inner.result(group, context);
  }
}

/** Groups with at least this many items are sorted cooperatively. */
export const MIN_COOPERATIVE_SORT_ITEMS = 2048;

interface ConcatItem {
  readonly text: string;
  readonly keys: readonly Datum[];
}

/** The values collected for one group. */
interface ConcatGroup {
  pieces: ConcatItem[];
  /** The total length of the pieces and their separators, in characters. */
  length: number;
  /** The sorted pieces of a large group, set by `finish`. */
  ordered?: readonly ConcatItem[];
}

/** The estimated heap overhead of a piece, excluding its text. */
const CONCAT_ITEM_BYTES = 80;

/** Pieces beyond group_concat_max_len are discarded once they exceed the limit by about this many characters. */
const MAX_SPARE_CHARACTERS = 65_536;

export class GroupConcat implements Accumulator {
  readonly #args: readonly CompiledExpression[];
  readonly #separator: string;
  readonly #order: readonly SortItem[];
  readonly #concatenation: Concatenation;
  readonly #comparators: readonly Comparator[];
  readonly #groups: ConcatGroup[] = [];
  heldBytes = 0;

  constructor(
    args: readonly CompiledExpression[],
    options: { readonly separator: string; readonly order: readonly SortItem[]; readonly type: FieldType },
  ) {
    this.#args = args;
    this.#separator = options.separator;
    this.#order = options.order;
    this.#concatenation = new Concatenation(args, options);
    this.#comparators = options.order.map((item) => nullsFirst(comparatorOf(item.expression.type)));
  }

  reserve(count: number): void {
    while (this.#groups.length < count) this.#groups.push({ pieces: [], length: 0 });
  }

  add(batch: Batch, groups: Int32Array, context: EvaluationContext): void {
    const columns = this.#args.map((arg) => arg.evaluate(batch, context).values);
    const keys = this.#order.map((item) => item.expression.evaluate(batch, context).values);
    const maxLength = maxConcatLength(context);
    let bytes = 0;
    for (let i = 0; i < groups.length; i++) {
      const group = groups[i]!;
      if (group < 0 || columns.some((values) => values[i] === null)) continue;
      const collected = this.#groups[group]!;
      if (this.#order.length === 0 && collected.length > maxLength + this.#separator.length) continue;
      let text = '';
      for (let c = 0; c < columns.length; c++) text += this.#concatenation.textOf(c, columns[c]![i] as NonNullDatum);
      bytes += CONCAT_ITEM_BYTES + text.length;
      collected.length += text.length + this.#separator.length;
      collected.pieces.push({ text, keys: keys.map((values) => values[i]!) });
      if (collected.length > 2 * maxLength + MAX_SPARE_CHARACTERS) bytes -= this.#trimToMaxLength(collected, maxLength);
    }
    if (bytes >= 0) context.memory.consume(bytes);
    else context.memory.release(-bytes);
    this.heldBytes += bytes;
  }

  /**
   * Drops the pieces that sort beyond the length limit, and returns the bytes freed. The piece that crosses the limit
   * is kept.
   */
  #trimToMaxLength(collected: ConcatGroup, maxLength: number): number {
    const ordered = this.#sortItems(collected.pieces);
    const wanted = maxLength + this.#separator.length;
    let length = 0;
    let count = 0;
    while (count < ordered.length && length <= wanted) length += ordered[count++]!.text.length + this.#separator.length;
    let bytes = 0;
    for (let i = count; i < ordered.length; i++) bytes += CONCAT_ITEM_BYTES + ordered[i]!.text.length;
    collected.pieces = this.#order.length === 0 ? ordered.slice(0, count) : ordered.slice(0, count).toReversed();
    collected.length = length;
    return bytes;
  }

  /** Sorts the pieces. Among equal keys the last one comes first, as in MySQL. */
  #sortItems(pieces: readonly ConcatItem[]): readonly ConcatItem[] {
    return this.#order.length === 0 ? pieces : pieces.toReversed().sort((left, right) => this.#compare(left, right));
  }

  finish(group: number, context: EvaluationContext): Promise<void> | undefined {
    const collected = this.#groups[group]!;
    if (this.#order.length === 0 || collected.pieces.length < MIN_COOPERATIVE_SORT_ITEMS) return undefined;
    const compare = (left: ConcatItem, right: ConcatItem): number => this.#compare(left, right);
    return cooperativeSort(collected.pieces.toReversed(), () => yieldOrInterrupt(context), compare).then((ordered) => {
      collected.ordered = ordered;
    });
  }

  result(group: number, context: EvaluationContext): Datum {
    const { pieces, ordered } = this.#groups[group]!;
    const items = ordered ?? this.#sortItems(pieces);
    return this.#concatenation.join(items.length, (at) => items[at]!.text, context);
  }

  #compare(left: ConcatItem, right: ConcatItem): number {
    for (let c = 0; c < this.#order.length; c++) {
      const order = this.#comparators[c]!(left.keys[c]!, right.keys[c]!);
      if (order !== 0) return this.#order[c]!.descending ? -order : order;
    }
    return 0;
  }
}

/** The estimated heap overhead of a member, excluding its value: the pair, the key and the JSON node. */
const JSON_ITEM_BYTES = 120;

/** JSON_ARRAYAGG, or JSON_OBJECTAGG if there is a key argument. */
export class JsonAggregate implements Accumulator {
  readonly #args: readonly CompiledExpression[];
  readonly #toNode: (value: NonNullDatum) => JsonNode;
  readonly #keyText: (value: NonNullDatum) => string;
  readonly #items: [string, JsonNode][][] = [];
  /** The objects of large groups, built in advance by `finish`. */
  readonly #jsonObjectByGroup = new Map<number, JsonNode>();
  heldBytes = 0;

  constructor(args: readonly CompiledExpression[], expressions: readonly Expression[]) {
    this.#args = args;
    this.#toNode = jsonNodeOf(expressions.at(-1)!);
    this.#keyText = valueFormatterOf(args[0]!.type);
  }

  reserve(count: number): void {
    while (this.#items.length < count) this.#items.push([]);
  }

  add(batch: Batch, groups: Int32Array, context: EvaluationContext): void {
    const columns = this.#args.map((arg) => arg.evaluate(batch, context).values);
    const values = columns.at(-1)!;
    let bytes = 0;
    for (let i = 0; i < groups.length; i++) if (groups[i]! >= 0) bytes += JSON_ITEM_BYTES + datumBytes(values[i]!);
    context.memory.consume(bytes);
    this.heldBytes += bytes;
    for (let i = 0; i < groups.length; i++) {
      const group = groups[i]!;
      if (group < 0) continue;
      const value = values[i]!;
      this.#items[group]!.push([this.#keyAt(columns, i), value === null ? null : this.#toNode(value)]);
    }
  }

  #keyAt(columns: readonly (readonly Datum[])[], row: number): string {
    if (columns.length === 1) return '';
    const key = columns[0]![row]!;
    if (key === null) throw sqlErrors.jsonDocumentNullKey();
    return this.#keyText(key);
  }

  finish(group: number, context: EvaluationContext): Promise<void> | undefined {
    const items = this.#items[group]!;
    if (this.#args.length === 1 || items.length < MIN_COOPERATIVE_SORT_ITEMS) return undefined;
    return largeJsonObject(items, () => yieldOrInterrupt(context)).then(
      (object) => void this.#jsonObjectByGroup.set(group, object),
    );
  }

  result(group: number): Datum {
    const items = this.#items[group]!;
    if (items.length === 0) return null;
    if (this.#args.length === 1) return new Json(items.map(([, node]) => node));
    return new Json(this.#jsonObjectByGroup.get(group) ?? jsonObject(items));
  }
}
