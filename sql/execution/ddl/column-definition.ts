/** Builds and validates one column definition of CREATE or ALTER TABLE. */

import type { ColumnId } from '../../../base/index.ts';
import {
  type Collation,
  type ColumnAssigner,
  type ColumnDefault,
  type ColumnInfo,
  columnAssigner,
  DateTime,
  type Datum,
  deriveEvaluation,
  type EvaluationContext,
  type FieldType,
  findReferenceSystem,
  SqlError,
  spatialErrors,
  sqlErrors,
  timestampToUtc,
  withVectorFormat,
} from '../../../engine/index.ts';
import type * as ast from '../../../parser/index.ts';
import type * as ddl from '../../../parser/index.ts';
import { columnType, isStoredAsBytes } from '../../planning/binder/column-type.ts';
import { expressionText } from '../../planning/binder/expression-text.ts';
import { bindRowExpression } from '../../planning/binder/table-expression.ts';
import { isLegacyVectorType } from './compatibility/logged-vectors.ts';
import { charsetCollation, type DdlContext, evaluateConstant, reportAsWarning } from './ddl-context.ts';
import type { ForeignKeyRequest } from './foreign-key.ts';

export interface BuiltColumn {
  readonly column: ColumnInfo;
  /** The options of the keys that the column's definition declares. */
  readonly primaryKey: Partial<ddl.IndexOptions> | undefined;
  readonly unique: Partial<ddl.IndexOptions> | undefined;
  readonly checks: readonly OptionOf<'check'>[];
  readonly references: readonly ForeignKeyRequest[];
}

type OptionOf<K> = Extract<ddl.ColumnOption, { kind: K }>;

function optionOf<K extends ddl.ColumnOption['kind']>(column: ddl.ColumnDefinition, kind: K): OptionOf<K> | undefined {
  return column.options.findLast((option): option is OptionOf<K> => option.kind === kind);
}

export interface ColumnBuildContext {
  readonly id: number;
  readonly offset: number;
}

const DEFAULT_AUTO_RANDOM_SHARD_BITS = 5;
export const DEFAULT_RANGE_BITS = 64;
const MAX_NAME_LENGTH = 64;
const MAX_COMMENT_LENGTH = 1024;

export function buildColumn(
  context: DdlContext,
  definition: ddl.ColumnDefinition,
  collation: Collation,
  place: ColumnBuildContext,
): BuiltColumn {
  const name = definition.name.name;
  checkColumnName(name);
  const primaryKey = optionOf(definition, 'primary-key');
  const autoIncrement =
    optionOf(definition, 'auto-increment') !== undefined || optionOf(definition, 'serial-default') !== undefined;
  const random = optionOf(definition, 'auto-random');
  const generated = optionOf(definition, 'generated');
  const { statement } = context;
  const note = (error: SqlError): void => reportAsWarning(statement, error, 'Note');
  const tolerate = statement.evaluation.sqlMode.strict ? undefined : note;
  const declared: ast.DataType = isLegacyVectorType(context, definition.type)
    ? { ...definition.type, name: 'longblob' }
    : definition.type;
  const given = columnType(name, withCollation(context, declared), { collation }, tolerate);
  const plain = withNullability(definition, given, primaryKey !== undefined || autoIncrement);
  const type = withDeclaredFormat(definition, withSrid(definition, plain));
  if (autoIncrement && type.class !== 'int' && type.class !== 'real') throw sqlErrors.wrongFieldSpec(name);
  if (generated !== undefined) checkGeneratedOptions(definition);
  const onUpdate = optionOf(definition, 'on-update-now');
  if (onUpdate !== undefined && (!isDatetimeOrTimestamp(type) || onUpdate.fractionDigits !== type.scale)) {
    throw sqlErrors.invalidOnUpdate(name);
  }
  const comment = commentOf(context, definition);
  const initial = optionOf(definition, 'default');
  if (initial !== undefined && autoIncrement) throw sqlErrors.invalidDefault(name);
  const column: ColumnInfo = {
    id: place.id as ColumnId,
    name,
    offset: place.offset,
    type,
    default: initial === undefined ? { kind: 'none' } : defaultValue(context, name, type, initial),
    originDefault: undefined,
    autoIncrement,
    // `sharding.ts` validates it once the whole table is known.
    ...(random && {
      autoRandom: {
        shardBits: random.shardBits ?? DEFAULT_AUTO_RANDOM_SHARD_BITS,
        rangeBits: random.rangeBits ?? DEFAULT_RANGE_BITS,
      },
    }),
    onUpdateNow: onUpdate !== undefined,
    comment,
    ...((definition.type.collation ?? definition.type.charset) === undefined ? {} : { namesCollation: true }),
    ...(isStoredAsBytes(declared) ? { declaredType: declared.name } : {}),
    invisible: definition.options.findLast((o) => o.kind === 'visible' || o.kind === 'invisible')?.kind === 'invisible',
    state: 'public',
    ...(generated && { generated: { text: expressionText(generated.expression), stored: generated.stored } }),
  };
  return {
    column,
    primaryKey,
    unique: optionOf(definition, 'unique') ?? (optionOf(definition, 'serial-default') && {}),
    checks: definition.options.filter((option) => option.kind === 'check'),
    references: definition.options
      .filter((option) => option.kind === 'references')
      .map(({ references }) => ({ name: undefined, indexName: undefined, columns: [name], reference: references })),
  };
}

/** Applies default_collation_for_utf8mb4. */
function withCollation(context: DdlContext, type: ast.DataType): ast.DataType {
  if (type.charset?.toLowerCase() !== 'utf8mb4' || type.collation !== undefined || type.binaryCollation) return type;
  return { ...type, collation: charsetCollation(context, type.charset).name };
}

/**
 * Returns the column comment. One that is too long throws 1629 in strict mode, and is otherwise truncated with a
 * warning.
 */
function commentOf({ statement }: DdlContext, definition: ddl.ColumnDefinition): string {
  const characters = [...(optionOf(definition, 'comment')?.text ?? '')];
  if (characters.length > MAX_COMMENT_LENGTH) {
    const error = sqlErrors.tooLongFieldComment(definition.name.name, MAX_COMMENT_LENGTH);
    if (statement.evaluation.sqlMode.strict) throw error;
    reportAsWarning(statement, error);
  }
  return characters.slice(0, MAX_COMMENT_LENGTH).join('');
}

/** Applies the SRID option. Throws 1221 for a non-spatial column and 3548 for an unknown reference system. */
function withSrid(definition: ddl.ColumnDefinition, type: FieldType): FieldType {
  const option = optionOf(definition, 'srid');
  if (option === undefined) return type;
  if (type.geometry === undefined) throw sqlErrors.wrongUsage('SRID', 'non-geometry column');
  if (findReferenceSystem(option.srid) === undefined) throw spatialErrors.srsNotFound(option.srid);
  return { ...type, geometry: { ...type.geometry, srid: option.srid } };
}

const CLAUSES_FORBIDDEN_IF_GENERATED: Readonly<Partial<Record<ddl.ColumnOption['kind'], string>>> = {
  default: 'DEFAULT',
  'on-update-now': 'ON UPDATE',
  'auto-increment': 'AUTO_INCREMENT',
  'serial-default': 'AUTO_INCREMENT',
};

function checkGeneratedOptions(definition: ddl.ColumnDefinition): void {
  for (const { kind } of definition.options) {
    const clause = CLAUSES_FORBIDDEN_IF_GENERATED[kind];
    if (clause !== undefined) throw sqlErrors.wrongUsage(clause, 'generated column');
  }
}

function isDatetimeOrTimestamp({ name }: FieldType): boolean {
  return name === 'datetime' || name === 'timestamp';
}

export function checkColumnName(name: string, wrongName: (name: string) => SqlError = sqlErrors.wrongColumnName): void {
  if (name.length > MAX_NAME_LENGTH) throw sqlErrors.tooLongIdent(name);
  if (name === '' || name.endsWith(' ')) throw wrongName(name);
}

function withNullability(definition: ddl.ColumnDefinition, type: FieldType, implied: boolean): FieldType {
  const last = definition.options.findLast((option) => option.kind === 'null' || option.kind === 'not-null');
  return { ...type, nullable: last?.kind !== 'not-null' && !implied };
}

export type DefaultClause = Pick<OptionOf<'default'>, 'value' | 'parenthesised'>;

/** Throws 1067 for a value that the column cannot hold. */
export function defaultValue(context: DdlContext, name: string, type: FieldType, clause: DefaultClause): ColumnDefault {
  const { value, parenthesised } = clause;
  if (value.kind === 'call' && value.name === 'now' && !parenthesised)
    return currentTimestampDefault(name, type, value);
  // MySQL accepts only constants without parentheses. A call such as CURRENT_DATE is stored as an expression, so that
  // it is not frozen at its current value.
  if (parenthesised || value.kind === 'call') return { kind: 'expression', text: `(${expressionText(value)})` };
  if (value.kind === 'null') {
    if (!type.nullable) throw sqlErrors.invalidDefault(name);
    return { kind: 'value', value: null };
  }
  if (forbidsLiteralDefault(type)) {
    const error = sqlErrors.blobCantHaveDefault(name);
    const isEmpty = value.kind === 'string' && value.value === '';
    if (!isEmpty || context.statement.evaluation.sqlMode.strict) throw error;
    reportAsWarning(context.statement, error);
    return { kind: 'none' };
  }
  const bound = bindRowExpression(value, '', [], context.environment);
  try {
    const datum = evaluateConstant(context, bound);
    if (type.name === 'bit' && value.kind === 'bytes' && value.bytes.length === 0) throw sqlErrors.invalidDefault(name);
    if (type.class === 'time' && typeof datum === 'string' && datum.trim() === '') throw sqlErrors.invalidDefault(name);
    const strict = strictForDefault(context.statement.evaluation, type);
    if (type.class === 'enum' || type.class === 'set') rejectNumericEnumDefault(name, type, datum);
    const isHexLiteral = bound.kind === 'constant' && bound.isHexLiteral === true;
    const assign = columnAssigner(bound.type, { name, type }, { isHexLiteral });
    const stored = context.statement.evaluation.sqlMode.strict
      ? assign(strict, datum, 1)
      : lenientDefault(strict, assign, datum, { name, type });
    // Only a date with a zero part may become the zero TIMESTAMP. Earlier versions have logged others too.
    if (
      type.name === 'timestamp' &&
      stored instanceof DateTime &&
      stored.isZero &&
      !isZeroText(datum) &&
      context.statement.replicatedStep === undefined
    ) {
      const wider = { ...type, name: 'datetime' } as const;
      const given = columnAssigner(bound.type, { name, type: wider })(strictForDefault(strict, wider), datum, 1);
      if (given instanceof DateTime && !(typeof datum === 'string' ? given.hasZeroPart : given.isZero))
        throw sqlErrors.invalidDefault(name);
    }
    if (type.name !== 'timestamp' || !(stored instanceof DateTime) || stored.hasZeroPart)
      return { kind: 'value', value: stored };
    return { kind: 'value', value: stored, utc: timestampToUtc(stored, strict.timeZone) };
  } catch (error) {
    if (error instanceof SqlError) throw sqlErrors.invalidDefault(name);
    throw error;
  }
}

/** Returns true for TEXT, BLOB and JSON, which accept only expression defaults. */
export function forbidsLiteralDefault({ name }: FieldType): boolean {
  return name === 'json' || name.endsWith('text') || name.endsWith('blob');
}

/**
 * Returns a strict context, because a default must fit its column in every sql_mode. Zero dates, and TIMESTAMP values
 * that become zero, still follow the session's mode.
 */
function strictForDefault(evaluation: EvaluationContext, type: FieldType): EvaluationContext {
  const own = evaluation.sqlMode;
  const isAsGiven = own.strict || type.name === 'timestamp';
  const sqlMode = isAsGiven ? own : { ...own, strict: true, noZeroDate: false, noZeroInDate: false };
  return deriveEvaluation(evaluation, { sqlMode, statementKind: 'insert', ignoreErrors: false });
}

const OUT_OF_RANGE = 1264;

function isZeroText(datum: Datum): boolean {
  return typeof datum === 'string' && /^0[0.]*$/.test(datum);
}

/**
 * Converts a default without strict mode. It still has to fit, but a DECIMAL or TIME ignores the rest of a string, and
 * '0' is the zero date.
 */
function lenientDefault(
  strict: EvaluationContext,
  assign: ColumnAssigner,
  datum: Datum,
  { name, type }: Pick<ColumnInfo, 'name' | 'type'>,
): Datum {
  const lenient = deriveEvaluation(strict, { sqlMode: { ...strict.sqlMode, strict: false } });
  const mayBeCut =
    typeof datum === 'string' && (type.class === 'decimal' || (type.class === 'time' && /^\s*-?\d/.test(datum)));
  const isZeroDate = type.class === 'datetime' && isZeroText(datum);
  const hear = (errno: number): void => {
    if (mayBeCut && errno === OUT_OF_RANGE) throw sqlErrors.invalidDefault(name);
  };
  assign(deriveEvaluation(mayBeCut || isZeroDate ? lenient : strict, { hear }), datum, 1);
  return assign(lenient, datum, 1);
}

/** Rejects a member number as the default of an ENUM or SET. The default must be given by name. */
function rejectNumericEnumDefault(name: string, { elements = [] }: FieldType, value: Datum): void {
  const text = String(value instanceof Uint8Array ? Buffer.from(value) : value);
  if (/^-?[\d.]+$/.test(text) && !elements.includes(text)) throw sqlErrors.invalidDefault(name);
}

function currentTimestampDefault(name: string, type: FieldType, value: ast.FunctionCall): ColumnDefault {
  if (!isDatetimeOrTimestamp(type)) throw sqlErrors.invalidDefault(name);
  const [digits] = value.args;
  const given = digits?.kind === 'integer' ? Number(digits.value) : 0;
  if (given !== type.scale) throw sqlErrors.invalidDefault(name);
  return { kind: 'expression', text: given === 0 ? 'CURRENT_TIMESTAMP' : `CURRENT_TIMESTAMP(${given})` };
}

/** Throws 1063 for a VECTOR FORMAT on another type. */
function withDeclaredFormat(definition: ddl.ColumnDefinition, type: FieldType): FieldType {
  const option = optionOf(definition, 'vector-format');
  if (option === undefined) return withVectorFormat(type, 'undecided');
  if (type.vector === undefined) throw sqlErrors.wrongFieldSpec(definition.name.name);
  return withVectorFormat(type, option.format);
}
