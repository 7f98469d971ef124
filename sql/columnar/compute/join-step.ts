/**
 * Generates the JavaScript code for the hash joins of a columnar query. The right side is the build side, and the left
 * side is the probe side.
 */

import { defined } from '../../../base/index.ts';
import {
  compileExpression,
  type EvaluationContext,
  type FieldType,
  type MemoryTracker,
} from '../../../engine/index.ts';
import { sameExpression } from '../../planning/plan/expressions.ts';
import type { PhysicalHashJoin } from '../../planning/plan/physical-plan.ts';
import { typesOf } from '../../planning/plan/plan-walk.ts';
import { encodingOfType, NO_ID, Unsupported, ValueList } from './form.ts';
import { JoinKeyEncoder } from './groups/join-keys.ts';
import { type JoinIndex, JoinTable } from './join-table.ts';
import type { KernelWriter } from './kernel.ts';
import type { KeyHash } from './key-hash.ts';
import { type ColumnShape, shapeOf } from './number-rows.ts';
import { RowsSink } from './row-writer.ts';
import type { SpillTarget } from './spill/spilled-rows.ts';
import { newSlotScope, type Sink, type Step } from './stream.ts';
import { type Columns, type CompiledTerm, isNull, NULL_TERM, TermWriter } from './term.ts';
import { lazyColumn } from './terms/term-code.ts';
import { atOriginalPositions, keptColumns } from './wanted-columns.ts';

/**
 * Removes duplicate join keys, such as a condition repeated in each branch of an OR. A single key may then allow direct
 * indexing.
 */
export function withoutDuplicateKeys(plan: PhysicalHashJoin): PhysicalHashJoin {
  const { leftKeys, rightKeys, nullSafe } = plan;
  const isTwin = (one: number, other: number): boolean =>
    sameExpression(leftKeys[one]!, leftKeys[other]!) && sameExpression(rightKeys[one]!, rightKeys[other]!);
  const positions = leftKeys.map((_, k) => k);
  const wanted = positions.filter((k) => !positions.slice(0, k).some((earlier) => isTwin(earlier, k)));
  const pick = <T>(list: readonly T[]): readonly T[] => wanted.map((k) => list[k]!);
  // NULLs match only if every one of the duplicates lets them.
  const matchesNull = wanted.map((k) => positions.every((other) => nullSafe[other] === true || !isTwin(other, k)));
  return { ...plan, leftKeys: pick(leftKeys), rightKeys: pick(rightKeys), nullSafe: matchesNull };
}

/** The state of a hash join whose hash table is built from one of its sides. */
export class HashJoinBuildSide {
  protected readonly plan: PhysicalHashJoin;
  protected readonly evaluation: EvaluationContext;
  protected readonly build: RowsSink<JoinTable>;
  protected readonly keys: readonly JoinKeyEncoder[];
  protected readonly scopes = { build: newSlotScope(), keys: newSlotScope(), pairs: newSlotScope() };
  /** The columns of the hashed side that are kept. */
  protected readonly wanted: ReadonlySet<number>;

  constructor(
    plan: PhysicalHashJoin,
    side: 'left' | 'right',
    wanted: ReadonlySet<number>,
    evaluation: EvaluationContext,
    memory: MemoryTracker,
    spill?: SpillTarget,
  ) {
    const keys = side === 'left' ? plan.leftKeys : plan.rightKeys;
    this.plan = plan;
    this.wanted = wanted;
    this.evaluation = evaluation;
    this.keys = keys.map(({ type }) => new JoinKeyEncoder(type, memory));
    this.build = new RowsSink((shapes, tracker) => new JoinTable(shapes, keys.length, tracker, spill), memory);
  }

  /** The hash table, or undefined if the side had no rows. */
  get table(): JoinTable | undefined {
    return this.build.rows;
  }

  /** Returns a step that drops rows whose keys, in these columns, are not in the table. It may let extra rows pass. */
  filterStep(keyColumns: readonly number[]): Step {
    const table = defined(this.table, 'a runtime filter has keys');
    const index = table.finish();
    return (writer, columns) => {
      const keys = keyColumns.map((column, k) => this.keys[k]!.encodeProbeKey(writer, columns[column]!()));
      writer.line(`if (!(${firstCandidateRowCode(writer, table.hash, keys, index)} >= 0)) continue;`);
      return columns;
    };
  }
}

/** A hash join that builds its table from the right side and probes it with the left. */
export class RightBuildHashJoin extends HashJoinBuildSide {
  /** The sink for the loop over the right (build) side. */
  get sink(): Sink {
    return (writer, columns) => {
      const terms = new TermWriter(writer, columns, this.evaluation, this.scopes.build);
      const keys = this.plan.rightKeys.map((key, k) => {
        const term = this.keys[k]!.encodeBuildKey(writer, terms.term(key));
        return this.plan.nullSafe[k] === true ? nullSafeKeyTerm(writer, term) : term;
      });
      const kept = [...keys.map(asNonNull), ...keptColumns(columns, this.wanted).map((column) => column())];
      const table = writer.constant(this, 'table', () => this.build.getOrCreateRowBuffer(kept.map(shapeOf)));
      for (const key of keys) {
        if (key.nullable) writer.line(`if (${isNull(key)}) { ${table}.hasNull = true; continue; }`);
      }
      this.build.write(writer, kept);
    };
  }

  /** The step for the loop over the left (probe) side. The build must have finished. */
  get step(): Step {
    const table = this.build.rows;
    const { type } = this.plan;
    if (table === undefined || table.count === 0) {
      // NOT IN is never true if the right side contains only NULL.
      const mayPass = type === 'left' || type === 'anti' || (type === 'null-aware-anti' && table?.hasNull !== true);
      return emptyBuildSideStep(type, mayPass, typesOf(this.plan.right));
    }
    return (writer, columns) => this.#emitProbeCode(writer, columns, table, type);
  }

  /** Like `step`, but returns all matching pairs among the table's current rows, whatever the type of the join. */
  get innerStep(): Step {
    const table = defined(this.table, 'the build side has rows');
    return (writer, columns) => this.#emitProbeCode(writer, columns, table, 'inner');
  }

  get rightWidth(): number {
    return this.plan.right.columns.length;
  }

  /** Returns the right side's columns, with the terms that `termOf` makes for their shapes. */
  rightColumns(termOf: (shape: ColumnShape) => CompiledTerm): Columns {
    const shapes = this.table?.shapes.slice(this.plan.rightKeys.length) ?? [];
    return atOriginalPositions(
      shapes.map((shape) => () => termOf(shape)),
      this.wanted,
      this.rightWidth,
    );
  }

  #emitProbeCode(writer: KernelWriter, columns: Columns, table: JoinTable, type: PhysicalHashJoin['type']): Columns {
    const { leftKeys, conditions } = this.plan;
    const index = table.finish();
    const terms = new TermWriter(writer, columns, this.evaluation, this.scopes.keys);
    const keys = leftKeys.map((key, k) => {
      const term = this.keys[k]!.encodeProbeKey(writer, terms.term(key));
      return this.plan.nullSafe[k] === true ? nullSafeKeyTerm(writer, term) : term;
    });
    const rows = writer.constant(this, 'rows', () => table);
    const column = (c: number): string => {
      const name = `${rows}_${c}`;
      writer.addPrologueLineOnce(name, `const ${name} = ${rows}.columns[${c}];`);
      return name;
    };
    const found = firstCandidateRowCode(writer, table.hash, keys, index);
    const isKey = (row: string): readonly string[] =>
      index.isExact ? [] : keys.map(({ code }, k) => `${column(k)}[${row}] === ${code}`);
    const following = index.next === undefined ? undefined : writer.constant(index, 'next', () => index.next);
    const after = (row: string): string => (following === undefined ? '-1' : `${following}[${row}] - 1`);
    const row = writer.name();
    const keptAt = (mayMiss: boolean): Columns =>
      table.shapes.slice(keys.length).map((shape, c) => {
        const missing = shape.form.kind === 'id' ? NO_ID : 'NaN';
        return lazyColumn(writer, { ...shape, nullable: shape.nullable || mayMiss }, () => {
          const load = `${column(keys.length + c)}[${row}]`;
          return mayMiss ? `(${row} < 0 ? ${missing} : ${load})` : load;
        });
      });
    // Load the columns first: variables declared inside the inner loop are out of scope after it.
    for (const column of conditions.flatMap((condition) => compileExpression(condition).columns)) columns[column]?.();
    const right = atOriginalPositions(keptAt(type === 'left'), this.wanted, this.plan.right.columns.length);
    const pairs = [...columns, ...right];
    const pairTerms = new TermWriter(writer, pairs, this.evaluation, this.scopes.pairs);
    const skipOthers = (): void => {
      const same = isKey(row);
      if (same.length > 0) writer.line(`if (!(${same.join(' && ')})) continue;`);
      for (const condition of conditions) writer.line(`if (!(${pairTerms.isTrueCode(condition)})) continue;`);
    };
    if (type === 'inner') {
      if (following === undefined) {
        writer.line(`const ${row} = ${found};`);
        writer.line(`if (${row} < 0) continue;`);
      } else writer.block(`for (let ${row} = ${found}; ${row} >= 0; ${row} = ${after(row)})`);
      skipOthers();
      return pairs;
    }
    const isMatched = writer.name();
    if (type === 'left') {
      writer.block(
        `for (let ${row} = ${found}, ${isMatched} = false; ${row} >= 0 || !${isMatched}; ${row} = ${row} < 0 ? -1 : ${after(row)})`,
      );
      // The conditions apply to matched pairs, so an unmatched row skips them.
      const all = [...isKey(row), ...conditions.map((condition) => pairTerms.isTrueCode(condition))];
      if (all.length > 0) writer.line(`if (${row} >= 0 && !(${all.join(' && ')})) continue;`);
      writer.line(`${isMatched} = true;`);
      return pairs;
    }
    if (type === 'null-aware-anti' && (conditions.length > 0 || keys.length > 1))
      throw new Unsupported('NOT IN with a correlation');
    writer.line(`let ${isMatched} = false;`);
    writer.line(`for (let ${row} = ${found}; ${row} >= 0; ${row} = ${after(row)}) {`);
    skipOthers();
    writer.line(`${isMatched} = true; break; }`);
    if (type === 'semi') writer.line(`if (!${isMatched}) continue;`);
    else if (type === 'anti') writer.line(`if (${isMatched}) continue;`);
    else writer.line(`if (${isMatched} || ${rows}.hasNull || ${isNull(keys[0]!)}) continue;`);
    return columns;
  }
}

/** Returns code for the first row that may match the keys, or −1 if there is none. */
export function firstCandidateRowCode(
  writer: KernelWriter,
  hash: KeyHash,
  keys: readonly CompiledTerm[],
  index: JoinIndex,
): string {
  const { heads, first, shift, isExact } = index;
  const table = writer.constant(index, 'heads', () => heads);
  if (first !== undefined) {
    const { code } = keys[0]!;
    const from = writer.constant(index, 'first', () => first);
    // NaN and fractions find no entry, or one whose key then fails the comparison. Reading an array out of bounds, or
    // at such an index, is much slower than checking for it.
    const offset = writer.bind(`${code} - ${from}`);
    const at = writer.bind(`${offset} >> ${shift}`);
    const isWhole = isExact ? `${at} === ${offset} && ` : '';
    return `(${isWhole}${at} >= 0 && ${at} < ${table}.length ? ${table}[${at}] - 1 : -1)`;
  }
  const hashed = hash.write(writer, keys);
  return `${table}[${hashed} & ${writer.constant(index, 'mask', () => heads.length - 1)}] - 1`;
}

/** Returns the step of a join whose right side is empty. */
function emptyBuildSideStep(type: PhysicalHashJoin['type'], mayPass: boolean, right: readonly FieldType[]): Step {
  const missing = right.map((own) => {
    const form = encodingOfType(own, () => new ValueList());
    const term: CompiledTerm = { ...NULL_TERM, form, code: form.kind === 'id' ? `(${NO_ID})` : 'NaN' };
    return () => term;
  });
  return (writer, columns) => {
    if (!mayPass) writer.line('continue;');
    return type === 'inner' || type === 'left' ? [...columns, ...missing] : columns;
  };
}

/** For `<=>`, returns a key in which NULL is a number that equals itself. */
function nullSafeKeyTerm(writer: KernelWriter, term: CompiledTerm): CompiledTerm {
  if (!term.nullable) return term;
  if (term.form.kind === 'id') return asNonNull(term);
  const code = writer.bind(`(${isNull(term)} ? Infinity : ${term.code})`);
  return { ...term, code, nullable: false, greatest: Number.POSITIVE_INFINITY };
}

/** Marks a term as not nullable, for use after the NULL check. */
function asNonNull(term: CompiledTerm): CompiledTerm {
  return { ...term, nullable: false };
}
