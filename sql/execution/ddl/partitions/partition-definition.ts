/** Builds the partitioning metadata from a PARTITION BY clause, and validates it by MySQL's rules. */

import { mapInSteps, mapSteps, type Steps, type TableId } from '../../../../base/index.ts';
import {
  type ColumnInfo,
  columnAssigner,
  type Datum,
  deriveEvaluation,
  type FieldType,
  isGlobalIndex,
  type PartitionDeclarationStyle,
  type PartitionInfo,
  type PartitioningInfo,
  type PartitionPart,
  type PartitionRule,
  partitionLeaves,
  SqlError,
  sqlErrors,
  type TableInfo,
} from '../../../../engine/index.ts';
import type * as ddl from '../../../../parser/index.ts';
import type { Expression } from '../../../../parser/index.ts';
import { expressionText } from '../../../planning/binder/expression-text.ts';
import { bindRowExpression } from '../../../planning/binder/table-expression.ts';
import { bindPartitionExpression } from '../../../schema/partition/partition-expression.ts';
import { isUniqueAcrossPartitions, partitionFunction } from '../../../schema/partition/partition-function.ts';
import { MAXVALUE, valueText } from '../../../schema/partition/partition-value.ts';
import { type DdlContext, evaluateConstant } from '../ddl-context.ts';
import { optionsWithPolicy } from '../placement-options.ts';
import { partitionOptions } from './partition-options.ts';
import { checkPartitionColumns, checkPartitionFunction } from './partition-rules.ts';

export const MAX_PARTITIONS = 8192;

/** `nextId` allocates the id of a key range. Throws MySQL's errors for invalid definitions. */
export function* buildPartitioning(
  context: DdlContext,
  node: ddl.Partitioning,
  table: TableInfo,
  nextId: () => number,
): Steps<PartitioningInfo> {
  const builder = new PartitionBuilder(context, table, nextId);
  const rule = builder.rule(node.method);
  const byRange = rule.method === 'range' || rule.method === 'list';
  if (node.subpartition !== undefined && !byRange) throw sqlErrors.subpartition();
  const { definitions } = node;
  if (byRange && definitions.length === 0) throw sqlErrors.partitionsMustBeDefined(rule.method.toUpperCase());
  if (node.count === 0) throw sqlErrors.noParts('partitions');
  if (node.subpartition?.count === 0) throw sqlErrors.noParts('subpartitions');
  if (node.count !== undefined && definitions.length > 0 && node.count !== definitions.length) {
    throw sqlErrors.partitionWrongNoPart();
  }
  const inner = node.subpartition;
  if (inner === undefined && definitions.some(({ subpartitions }) => subpartitions.length > 0)) {
    throw sqlErrors.subpartition();
  }
  const subpartitions = inner && builder.rule(inner.method);
  const given = definitions[0]?.subpartitions.length ?? 0;
  const perPartition = inner === undefined ? 0 : (inner.count ?? Math.max(1, given));
  const count = definitions.length || (node.count ?? 1);
  if (count * Math.max(1, perPartition) > MAX_PARTITIONS) throw sqlErrors.tooManyPartitions();
  if (given > 0 && definitions.some((definition) => definition.subpartitions.length !== perPartition)) {
    throw sqlErrors.partitionWrongNoSubpart();
  }
  const partitions =
    definitions.length > 0
      ? yield* mapSteps(definitions, (definition) => builder.partition(rule, definition, perPartition))
      : Array.from({ length: count }, (_, at) => builder.defaultPartition(`p${at}`));
  const partitioning: PartitioningInfo = {
    ...rule,
    ...(subpartitions && { subpartitions, subpartitionListing: declarationStyleOf(given > 0, inner?.count) }),
    partitions,
    listing: declarationStyleOf(definitions.length > 0, node.count),
  };
  yield;
  checkPartitioning(table, partitioning);
  return partitioning;
}

function declarationStyleOf(hasNames: boolean, count: number | undefined): PartitionDeclarationStyle {
  if (hasNames) return 'names';
  return count === undefined ? 'nothing' : 'number';
}

/** Validates a complete partitioning, whether new or altered. */
export function checkPartitioning(table: TableInfo, partitioning: PartitioningInfo): void {
  if (partitionLeaves(partitioning).length > MAX_PARTITIONS) throw sqlErrors.tooManyPartitions();
  checkNames(partitioning);
  checkValues(table, partitioning);
  checkUniqueKeys(table, partitioning);
}

export class PartitionBuilder {
  readonly #context: DdlContext;
  readonly #table: TableInfo;
  readonly #nextId: () => number;

  constructor(context: DdlContext, table: TableInfo, nextId: () => number) {
    this.#context = context;
    this.#table = table;
    this.#nextId = nextId;
  }

  rule(method: ddl.PartitionMethod): PartitionRule {
    const { columns } = this.#table;
    switch (method.kind) {
      case 'hash':
      case 'range':
      case 'list': {
        checkPartitionFunction(method.expression, columns);
        const linear = method.kind === 'hash' && method.linear;
        return { method: method.kind, linear, expression: expressionText(method.expression, columns), columns: [] };
      }
      case 'key': {
        const named = checkPartitionColumns(this.#table, method.columns, 'key');
        const algorithm = method.algorithm === 1 ? { algorithm: 1 as const } : {};
        return { method: 'key', linear: method.linear, expression: undefined, columns: named, ...algorithm };
      }
      case 'range-columns':
      case 'list-columns': {
        const named = checkPartitionColumns(this.#table, method.columns, 'columns');
        const kind = method.kind === 'range-columns' ? 'range' : 'list';
        return {
          method: kind,
          linear: false,
          expression: undefined,
          columns: named,
        };
      }
      case 'system-time':
        throw sqlErrors.notSupportedYet('PARTITION BY SYSTEM_TIME');
    }
  }

  defaultPartition(name: string): PartitionInfo {
    return { ...this.#buildPartitionPart(name), values: [], subpartitions: [] };
  }

  *partition(rule: PartitionRule, definition: ddl.PartitionDefinition, perPartition: number): Steps<PartitionInfo> {
    const { name } = definition.name;
    const { subpartitions: given } = definition;
    const subpartitions =
      given.length > 0
        ? given.map((part) => this.#buildPartitionPart(part.name.name, part.options))
        : Array.from({ length: perPartition }, (_, at) => this.#buildPartitionPart(`${name}sp${at}`));
    return {
      ...this.#buildPartitionPart(name, definition.options),
      values: yield* this.#partitionValues(rule, definition),
      subpartitions,
    };
  }

  #buildPartitionPart(name: string, options: readonly ddl.TableOption[] = []): PartitionPart {
    const { comment, options: others } = partitionOptions(name, options);
    const placed = optionsWithPolicy(this.#context, others, options);
    return { id: this.#nextId() as TableId, name, comment, options: placed };
  }

  *#partitionValues(
    rule: PartitionRule,
    { name: { name }, values }: ddl.PartitionDefinition,
  ): Steps<readonly string[]> {
    const { method } = rule;
    const isRange = method === 'range';
    if (values === undefined) {
      if (method === 'range' || method === 'list') {
        throw sqlErrors.partitionRequiresValues(method.toUpperCase(), isRange ? 'LESS THAN' : 'IN');
      }
      return [];
    }
    if (values.kind === 'less-than' && !isRange) throw sqlErrors.partitionWrongValues('RANGE', 'LESS THAN');
    if (values.kind === 'in' && method !== 'list') throw sqlErrors.partitionWrongValues('LIST', 'IN');
    const types = this.#comparedColumns(rule);
    if (values.kind === 'less-than') {
      if (values.values.length !== types.length) {
        throw rule.expression === undefined ? sqlErrors.partitionColumnList() : sqlErrors.tooManyValues('RANGE');
      }
      return values.values.map((value, i) => {
        if (value === 'maxvalue') return MAXVALUE;
        return this.#partitionValue(value, rule, name, types[i]);
      });
    }
    return yield* mapInSteps(values.values, (value) => {
      if (value === 'default') throw sqlErrors.notSupportedYet('DEFAULT partitions');
      if (types.length === 1 && value.kind === 'row') throw sqlErrors.rowSinglePartitionField();
      if (types.length === 1) return this.#partitionValue(value, rule, name, types[0]);
      if (value.kind !== 'row' || value.items.length !== types.length) throw sqlErrors.partitionColumnList();
      return `(${value.items.map((item, i) => this.#partitionValue(item, rule, name, types[i])).join(',')})`;
    });
  }

  /** Returns the columns that partition values are compared with, or one undefined item for a partition function. */
  #comparedColumns(rule: PartitionRule): readonly (ColumnInfo | undefined)[] {
    if (rule.expression !== undefined) return [undefined];
    return rule.columns.map((name) => this.#table.columns.find((column) => column.name === name));
  }

  #partitionValue(node: Expression, rule: PartitionRule, partition: string, column: ColumnInfo | undefined): string {
    const { value, type } = this.#evaluateConstant(node);
    if (value === null) {
      if (rule.method === 'range') throw sqlErrors.nullInValuesLessThan();
      return 'NULL';
    }
    if (column !== undefined) return valueText(this.#columnValue(value, type, column), column.type);
    if (type.class !== 'int') throw sqlErrors.valuesIsNotIntType(partition);
    if (BigInt(value as number | bigint) < 0n && isUnsigned(this.#table, rule)) throw sqlErrors.partitionConstDomain();
    return String(value);
  }

  #evaluateConstant(node: Expression): { readonly value: Datum; readonly type: FieldType } {
    const { environment } = this.#context;
    try {
      const bound = bindRowExpression(node, this.#table.name, [], environment);
      return { value: evaluateConstant(this.#context, bound), type: bound.type };
    } catch (error) {
      const isUnknown = error instanceof SqlError && error.errno === sqlErrors.badField('', '').errno;
      if (isUnknown && node.kind === 'column') throw sqlErrors.badField(node.name.name, 'partition function');
      throw error;
    }
  }

  /** Converts a value to the column's type. Throws 1654 if it has the wrong type or does not fit. */
  #columnValue(value: Datum, type: FieldType, column: ColumnInfo): Datum {
    const isText = type.class === 'string' || type.class === 'bytes';
    const wantsText = column.type.class !== 'int';
    if (isText !== wantsText && type.class !== column.type.class) throw sqlErrors.wrongTypeColumnValue();
    const { evaluation } = this.#context.statement;
    const sqlMode = { ...evaluation.sqlMode, strict: true, strictAllTables: true };
    try {
      return columnAssigner(type, column)(deriveEvaluation(evaluation, { sqlMode, statementKind: 'insert' }), value, 1);
    } catch (error) {
      if (error instanceof SqlError) throw sqlErrors.wrongTypeColumnValue();
      throw error;
    }
  }
}

function isUnsigned(table: TableInfo, rule: PartitionRule): boolean {
  return bindPartitionExpression(rule.expression ?? '0', table.columns).type.unsigned;
}

/* ------------------------------------------------------------------ checks */

function checkNames({ partitions }: PartitioningInfo): void {
  const seen = new Set<string>();
  for (const { name } of partitions.flatMap((partition) => [partition, ...partition.subpartitions])) {
    if (name === '' || name.endsWith(' ')) throw sqlErrors.wrongPartitionName();
    if (name.length > 64) throw sqlErrors.tooLongIdent(name);
    const lower = name.toLowerCase();
    if (seen.has(lower)) throw sqlErrors.sameNamePartition(name);
    seen.add(lower);
  }
}

function checkValues(table: TableInfo, partitioning: PartitioningInfo): void {
  const { method, partitions } = partitioning;
  if (method === 'range') {
    const isOpen = ({ values }: PartitionInfo): boolean => values.length === 1 && values[0] === MAXVALUE;
    if (partitions.slice(0, -1).some(isOpen)) throw sqlErrors.partitionMaxvalue();
  }
  const compiled = partitionFunction({ ...table, partitioning });
  const { bounds } = compiled.partitions;
  if (bounds.some((bound, at) => at > 0 && bound <= (bounds[at - 1] as string))) throw sqlErrors.rangeNotIncreasing();
  if (compiled.hasRepeatedValues) throw sqlErrors.multipleDefConstInListPart();
}

/** Every local unique key must include all partition columns, because uniqueness is checked per partition. */
export function checkUniqueKeys(table: TableInfo, partitioning: PartitioningInfo): void {
  const whole = { ...table, partitioning };
  const failing = table.indexes.find((index) => !isGlobalIndex(index) && isUniqueAcrossPartitions(whole, index));
  if (failing !== undefined) {
    throw sqlErrors.uniqueKeyNeedAllFieldsInPf(failing.primary ? 'PRIMARY KEY' : 'UNIQUE INDEX');
  }
}
