/**
 * The abstract syntax tree (AST) of expressions, queries and DML. DDL is in `ast-ddl.ts`, stored programs in
 * `ast-program.ts`, all other statements in `ast-utility.ts`, and the union of all statements in `statement.ts`.
 *
 * Invariants: every property is always present, and absent parts are `undefined` or an empty array. Nodes are
 * immutable. `start` and `end` are byte offsets into the statement's UTF-8 text, with `end` exclusive. Chains of AND
 * and of OR are flat, and `limits.ts` bounds the depth of the tree.
 */

import type { TypeName } from '../engine/index.ts';
import type { LiteralInsertRows } from './plain-rows.ts';

/** Byte offsets into the source text. */
export interface SourceSpan {
  readonly start: number;
  readonly end: number;
}

export interface Identifier {
  /** Unquoted, decoded from UTF-8, in the letter case of the source. */
  readonly name: string;
  readonly quoted: boolean;
}

export interface TableName {
  readonly schema: Identifier | undefined;
  readonly name: Identifier;
}

/* ------------------------------------------------------------------ expressions */

export type Expression =
  | Literal
  | ParameterMarker
  | ColumnReference
  | DefaultValue
  | InsertValuesFunction
  | LogicalExpression
  | UnaryExpression
  | BinaryExpression
  | QuantifiedComparison
  | InList
  | InSubquery
  | BetweenExpression
  | LikeExpression
  | RegexpExpression
  | IsExpression
  | MemberOfExpression
  | RowConstructor
  | ExistsExpression
  | ScalarSubquery
  | CaseExpression
  | CastExpression
  | ConvertUsing
  | CollateExpression
  | FunctionCall
  | TrimFunction
  | ExtractFunction
  | TimestampFunction
  | DateArithmetic
  | CharFunction
  | WeightStringFunction
  | JsonValueFunction
  | JsonExtractOperator
  | MatchAgainst
  | AggregateFunction
  | WindowFunction
  | UserVariable
  | SystemVariable
  | VariableAssignment;

/**
 * A literal. `slot` is its index among the values that `normalize` extracted from the same text (0, 1, 2 … in source
 * order). It is −1 if the text was not normalised or the literal is part of the plan cache key.
 */
export type Literal =
  | StringLiteral
  | IntegerLiteral
  | DecimalLiteral
  | FloatLiteral
  | BytesLiteral
  | NullLiteral
  | BooleanLiteral
  | TemporalLiteral;

export interface StringLiteral extends SourceSpan {
  readonly kind: 'string';
  /** The value with escapes resolved and adjacent literals joined. As in MySQL, `\%` and `\_` keep their backslash. */
  readonly value: string;
  /** N'…'. */
  readonly national: boolean;
  /** Character set introducer in lower case without the underscore: `_latin1'…'` gives 'latin1'. */
  readonly charset: string | undefined;
  /** The bytes as sent; present with an introducer (which reinterprets them) or when they are not valid UTF-8. */
  readonly bytes: Uint8Array | undefined;
  readonly slot: number;
}

/** An unsigned integer up to 2^64 − 1; a leading minus is a unary expression, so −2^63 stays exact. */
export interface IntegerLiteral extends SourceSpan {
  readonly kind: 'integer';
  /** A number up to 2^53 − 1, else a bigint. */
  readonly value: number | bigint;
  /** Digits as written, leading zeros included. */
  readonly text: string;
  readonly slot: number;
}

/** Digits with a point, or an integer beyond 2^64 − 1: exact DECIMAL. */
export interface DecimalLiteral extends SourceSpan {
  readonly kind: 'decimal';
  readonly text: string;
  readonly slot: number;
}

/** A number with an exponent: DOUBLE. */
export interface FloatLiteral extends SourceSpan {
  readonly kind: 'float';
  readonly value: number;
  readonly text: string;
  readonly slot: number;
}

/** x'…', 0x…, b'…', 0b…: a binary string that acts as an integer in numeric context. */
export interface BytesLiteral extends SourceSpan {
  readonly kind: 'bytes';
  readonly notation: 'hex' | 'bit';
  readonly bytes: Uint8Array;
  readonly charset: string | undefined;
  readonly slot: number;
}

export interface NullLiteral extends SourceSpan {
  readonly kind: 'null';
  readonly slot: number;
}

export interface BooleanLiteral extends SourceSpan {
  readonly kind: 'boolean';
  readonly value: boolean;
  readonly slot: number;
}

/** DATE'…', TIME'…', TIMESTAMP'…' and {d '…'}, {t '…'}, {ts '…'}; the value is not checked here. */
export interface TemporalLiteral extends SourceSpan {
  readonly kind: 'temporal';
  readonly type: 'date' | 'time' | 'timestamp';
  readonly value: string;
}

/** A `?` placeholder. `index` counts from 0 in source order. */
export interface ParameterMarker extends SourceSpan {
  readonly kind: 'parameter';
  /** The marker stands for a variable of a stored program. */
  readonly isVariable?: boolean;
  readonly index: number;
}

export interface ColumnReference extends SourceSpan {
  readonly kind: 'column';
  readonly schema: Identifier | undefined;
  readonly table: Identifier | undefined;
  readonly name: Identifier;
}

/** DEFAULT as a value (column undefined) and DEFAULT(column). */
export interface DefaultValue extends SourceSpan {
  readonly kind: 'default';
  readonly column: ColumnReference | undefined;
}

/** VALUES(column) in ON DUPLICATE KEY UPDATE. */
export interface InsertValuesFunction extends SourceSpan {
  readonly kind: 'inserted-value';
  readonly column: ColumnReference;
}

/** Two or more operands; nested operands of the same operator are merged into one list. */
export interface LogicalExpression extends SourceSpan {
  readonly kind: 'logical';
  readonly operator: 'and' | 'or';
  readonly operands: readonly Expression[];
}

/** `!` is parsed as 'not'. As in MySQL, a unary plus creates no node. */
export interface UnaryExpression extends SourceSpan {
  readonly kind: 'unary';
  readonly operator: '-' | '~' | 'not';
  readonly operand: Expression;
}

export type ComparisonOperator = '=' | '<=>' | '<>' | '<' | '<=' | '>' | '>=';

/** `||` appears here only as concatenation (PIPES_AS_CONCAT). */
export type BinaryOperator =
  | ComparisonOperator
  | 'xor'
  | '|'
  | '&'
  | '<<'
  | '>>'
  | '+'
  | '-'
  | '*'
  | '/'
  | 'div'
  | '%'
  | '^'
  | '||'
  | 'sounds like';

export interface BinaryExpression extends SourceSpan {
  readonly kind: 'binary';
  readonly operator: BinaryOperator;
  readonly left: Expression;
  readonly right: Expression;
}

/** `left = ANY (query)`; SOME is ANY. */
export interface QuantifiedComparison extends SourceSpan {
  readonly kind: 'quantified';
  readonly operator: ComparisonOperator;
  readonly quantifier: 'any' | 'all';
  readonly left: Expression;
  readonly query: QueryExpression;
}

export interface InList extends SourceSpan {
  readonly kind: 'in-list';
  readonly operand: Expression;
  readonly list: readonly Expression[];
  readonly negated: boolean;
}

export interface InSubquery extends SourceSpan {
  readonly kind: 'in-subquery';
  readonly operand: Expression;
  readonly query: QueryExpression;
  readonly negated: boolean;
}

export interface BetweenExpression extends SourceSpan {
  readonly kind: 'between';
  readonly operand: Expression;
  readonly low: Expression;
  readonly high: Expression;
  readonly negated: boolean;
}

export interface LikeExpression extends SourceSpan {
  readonly kind: 'like';
  readonly operand: Expression;
  readonly pattern: Expression;
  readonly escape: Expression | undefined;
  readonly negated: boolean;
}

export interface RegexpExpression extends SourceSpan {
  readonly kind: 'regexp';
  readonly operand: Expression;
  readonly pattern: Expression;
  readonly negated: boolean;
}

export interface IsExpression extends SourceSpan {
  readonly kind: 'is';
  readonly operand: Expression;
  readonly test: 'null' | 'true' | 'false' | 'unknown';
  readonly negated: boolean;
}

export interface MemberOfExpression extends SourceSpan {
  readonly kind: 'member-of';
  readonly operand: Expression;
  readonly array: Expression;
}

/** Two or more items: (a, b) or ROW(a, b). */
export interface RowConstructor extends SourceSpan {
  readonly kind: 'row';
  readonly items: readonly Expression[];
}

export interface ExistsExpression extends SourceSpan {
  readonly kind: 'exists';
  readonly query: QueryExpression;
}

/** A query in parentheses used as a value or row. */
export interface ScalarSubquery extends SourceSpan {
  readonly kind: 'subquery';
  readonly query: QueryExpression;
}

export interface CaseExpression extends SourceSpan {
  readonly kind: 'case';
  readonly operand: Expression | undefined;
  readonly branches: readonly { readonly when: Expression; readonly result: Expression }[];
  readonly otherwise: Expression | undefined;
}

/** The targets of CAST that have an optional length and nothing else. */
export const SIMPLE_CAST_TYPES = ['BINARY', 'DATE', 'DATETIME', 'TIME', 'YEAR', 'FLOAT', 'DOUBLE', 'JSON'] as const;

export type CastTypeName =
  | Lowercase<(typeof SIMPLE_CAST_TYPES)[number]>
  | 'char'
  | 'signed'
  | 'unsigned'
  | 'decimal'
  | 'vector'
  | SpatialTypeName;

export const SPATIAL_TYPES = [
  'GEOMETRY',
  'POINT',
  'LINESTRING',
  'POLYGON',
  'MULTIPOINT',
  'MULTILINESTRING',
  'MULTIPOLYGON',
  'GEOMETRYCOLLECTION',
] as const;

export type SpatialTypeName = Lowercase<(typeof SPATIAL_TYPES)[number]>;

export interface CastType {
  readonly name: CastTypeName;
  /** Length, precision of DECIMAL and FLOAT, fraction digits of DATETIME and TIME. */
  readonly length: number | undefined;
  /** Scale of DECIMAL. */
  readonly scale: number | undefined;
  /** The character set, which only CHAR has. For CHAR … BINARY it is left to the session (see `binaryCollation`). */
  readonly charset: string | undefined;
  /** CHAR(n) BINARY: the binary collation of the character set. */
  readonly binaryCollation: boolean;
  /** CAST(… AS type ARRAY), in functional key parts only. */
  readonly array: boolean;
}

/** CAST(operand AS type), CONVERT(operand, type), BINARY operand. */
export interface CastExpression extends SourceSpan {
  readonly kind: 'cast';
  readonly operand: Expression;
  readonly type: CastType;
  /** CAST(operand AT TIME ZONE '…' AS DATETIME). */
  readonly timeZone: string | undefined;
}

export interface ConvertUsing extends SourceSpan {
  readonly kind: 'convert-using';
  readonly operand: Expression;
  /** The name in lower case. */
  readonly charset: string;
}

export interface CollateExpression extends SourceSpan {
  readonly kind: 'collate';
  readonly operand: Expression;
  /** The name in lower case. */
  readonly collation: string;
}

/**
 * A call of a named function. `name` is in lower case. Keyword forms use the function's name: CURRENT_TIMESTAMP,
 * LOCALTIME, LOCALTIMESTAMP and NOW become 'now', CURRENT_DATE 'curdate', and CURRENT_TIME 'curtime'. POSITION(a IN b)
 * becomes 'locate'(a, b), and SUBSTR, SUBSTRING and MID with FROM … FOR become 'substring'(a, from, for). `a MOD b` is
 * the operator '%'.
 */
export interface FunctionCall extends SourceSpan {
  readonly kind: 'call';
  /** For stored functions: db.f(…). */
  readonly schema: Identifier | undefined;
  readonly name: string;
  readonly args: readonly Expression[];
}

export interface TrimFunction extends SourceSpan {
  readonly kind: 'trim';
  readonly side: 'both' | 'leading' | 'trailing';
  /** Undefined means spaces. */
  readonly remove: Expression | undefined;
  readonly operand: Expression;
}

export const INTERVAL_UNITS = [
  'microsecond',
  'second',
  'minute',
  'hour',
  'day',
  'week',
  'month',
  'quarter',
  'year',
  'second_microsecond',
  'minute_microsecond',
  'minute_second',
  'hour_microsecond',
  'hour_second',
  'hour_minute',
  'day_microsecond',
  'day_second',
  'day_minute',
  'day_hour',
  'year_month',
] as const;

export type IntervalUnit = (typeof INTERVAL_UNITS)[number];

export interface ExtractFunction extends SourceSpan {
  readonly kind: 'extract';
  readonly unit: IntervalUnit;
  readonly operand: Expression;
}

/** TIMESTAMPADD(unit, left, right) and TIMESTAMPDIFF(unit, left, right). */
export interface TimestampFunction extends SourceSpan {
  readonly kind: 'timestamp-function';
  readonly name: 'timestampadd' | 'timestampdiff';
  readonly unit: IntervalUnit;
  readonly left: Expression;
  readonly right: Expression;
}

/** `d + INTERVAL n unit`, DATE_ADD and ADDDATE, and the corresponding subtractions. */
export interface DateArithmetic extends SourceSpan {
  readonly kind: 'date-arithmetic';
  readonly operator: '+' | '-';
  readonly operand: Expression;
  readonly amount: Expression;
  readonly unit: IntervalUnit;
}

/** CHAR(65, 66 USING utf8mb4). */
export interface CharFunction extends SourceSpan {
  readonly kind: 'char';
  readonly args: readonly Expression[];
  readonly charset: string | undefined;
}

export interface WeightStringFunction extends SourceSpan {
  readonly kind: 'weight-string';
  readonly operand: Expression;
  readonly as: 'char' | 'binary' | undefined;
  readonly length: number | undefined;
}

export type JsonOnEmptyOrError =
  { readonly kind: 'null' } | { readonly kind: 'error' } | { readonly kind: 'default'; readonly value: Expression };

/** JSON_VALUE(document, path RETURNING type … ON EMPTY … ON ERROR). */
export interface JsonValueFunction extends SourceSpan {
  readonly kind: 'json-value';
  readonly document: Expression;
  readonly path: Expression;
  readonly returning: CastType | undefined;
  readonly onEmpty: JsonOnEmptyOrError | undefined;
  readonly onError: JsonOnEmptyOrError | undefined;
}

/** `column->'$.path'`, `column->>'$.path'` (unquote). */
export interface JsonExtractOperator extends SourceSpan {
  readonly kind: 'json-extract';
  readonly column: ColumnReference;
  readonly path: StringLiteral;
  readonly unquote: boolean;
}

export interface MatchAgainst extends SourceSpan {
  readonly kind: 'match';
  readonly columns: readonly ColumnReference[];
  readonly against: Expression;
  readonly mode: 'natural' | 'natural with query expansion' | 'boolean' | 'query expansion' | undefined;
}

export const AGGREGATE_NAMES = [
  'count',
  'sum',
  'avg',
  'min',
  'max',
  'bit_and',
  'bit_or',
  'bit_xor',
  'stddev_pop',
  'stddev_samp',
  'var_pop',
  'var_samp',
  'group_concat',
  'st_collect',
  'json_arrayagg',
  'json_objectagg',
  'approx_count_distinct',
  'approx_percentile',
] as const;

/** Canonical names: STD, STDDEV → stddev_pop; VARIANCE → var_pop. */
export type AggregateName = (typeof AGGREGATE_NAMES)[number];

export interface AggregateFunction extends SourceSpan {
  readonly kind: 'aggregate';
  readonly name: AggregateName;
  readonly distinct: boolean;
  /** Empty for COUNT(*). */
  readonly args: readonly Expression[];
  /** GROUP_CONCAT only. */
  readonly orderBy: readonly OrderItem[];
  /** GROUP_CONCAT's separator. Undefined means a comma. */
  readonly separator: string | undefined;
  /** Set if the aggregate is computed over a window. */
  readonly over: Window | undefined;
}

export const WINDOW_FUNCTION_ARITY = {
  row_number: [0, 0],
  rank: [0, 0],
  dense_rank: [0, 0],
  cume_dist: [0, 0],
  percent_rank: [0, 0],
  ntile: [1, 1],
  lead: [1, 3],
  lag: [1, 3],
  first_value: [1, 1],
  last_value: [1, 1],
  nth_value: [2, 2],
} as const;

export interface WindowFunction extends SourceSpan {
  readonly kind: 'window-function';
  readonly name: keyof typeof WINDOW_FUNCTION_ARITY;
  readonly args: readonly Expression[];
  readonly nulls: 'respect' | 'ignore' | undefined;
  /** NTH_VALUE … FROM LAST. */
  readonly fromLast: boolean;
  readonly over: Window;
}

/** @name, as written; MySQL compares these names without regard to case. */
export interface UserVariable extends SourceSpan {
  readonly kind: 'user-variable';
  readonly name: string;
}

export type VariableScope = 'global' | 'session' | 'persist' | 'persist_only';

/** @@name, @@session.name; `name` in lower case, with a dot for structured variables (`hot.key_buffer_size`). */
export interface SystemVariable extends SourceSpan {
  readonly kind: 'system-variable';
  /** LOCAL is parsed as 'session'. */
  readonly scope: VariableScope | undefined;
  readonly name: string;
}

/** `@name := value`. */
export interface VariableAssignment extends SourceSpan {
  readonly kind: 'variable-assignment';
  readonly name: string;
  readonly value: Expression;
}

/* ------------------------------------------------------------------ windows */

/** OVER name, or OVER (…); the latter may inherit from `name`. */
export type Window =
  | { readonly kind: 'window-name'; readonly name: Identifier }
  | { readonly kind: 'window-specification'; readonly specification: WindowSpecification };

export interface WindowSpecification {
  readonly name: Identifier | undefined;
  readonly partitionBy: readonly Expression[];
  readonly orderBy: readonly OrderItem[];
  readonly frame: WindowFrame | undefined;
}

export interface WindowFrame {
  readonly unit: 'rows' | 'range' | 'groups';
  readonly start: FrameBound;
  /** Undefined for the short form `ROWS start`, which ends at the current row. */
  readonly end: FrameBound | undefined;
  readonly exclusion: 'current row' | 'group' | 'ties' | 'no others' | undefined;
}

export type FrameBound =
  | { readonly kind: 'current-row' }
  | { readonly kind: 'unbounded-preceding' }
  | { readonly kind: 'unbounded-following' }
  | {
      readonly kind: 'preceding' | 'following';
      readonly value: Expression;
      /** RANGE INTERVAL value unit. */
      readonly unit: IntervalUnit | undefined;
    };

export interface NamedWindow {
  readonly name: Identifier;
  readonly specification: WindowSpecification;
}

/* ------------------------------------------------------------------ queries */

/**
 * A query body with its WITH, ORDER BY, LIMIT, locking and INTO clauses. Redundant parentheses are removed, so a nested
 * QueryExpression appears as `body` or as an operand only if it has clauses of its own.
 */
export interface QueryExpression extends SourceSpan {
  readonly kind: 'query';
  readonly with: WithClause | undefined;
  readonly body: QueryBody;
  readonly orderBy: readonly OrderItem[];
  readonly limit: Limit | undefined;
  readonly locking: readonly LockingClause[];
  readonly into: IntoClause | undefined;
}

export type QueryBody = Select | SetOperation | ValuesRows | TableQuery | QueryExpression;

/** UNION, EXCEPT or INTERSECT. The tree reflects that INTERSECT binds tighter than the other two. */
export interface SetOperation extends SourceSpan {
  readonly kind: 'set-operation';
  readonly operator: 'union' | 'except' | 'intersect';
  readonly all: boolean;
  readonly left: QueryBody;
  readonly right: QueryBody;
}

/** VALUES ROW(…), ROW(…). */
export interface ValuesRows extends SourceSpan {
  readonly kind: 'values';
  readonly rows: readonly (readonly Expression[])[];
}

/** TABLE t. */
export interface TableQuery extends SourceSpan {
  readonly kind: 'table-query';
  readonly table: TableName;
}

export interface WithClause {
  readonly recursive: boolean;
  readonly tables: readonly CommonTableExpression[];
}

export interface CommonTableExpression {
  readonly name: Identifier;
  /** If this is empty, the query's own column names are used. */
  readonly columns: readonly Identifier[];
  readonly query: QueryExpression;
}

export interface Select extends SourceSpan {
  readonly kind: 'select';
  readonly hints: readonly Hint[];
  readonly distinct: boolean;
  readonly straightJoin: boolean;
  readonly calcFoundRows: boolean;
  /** HIGH_PRIORITY, SQL_SMALL_RESULT, SQL_BIG_RESULT, SQL_BUFFER_RESULT, SQL_NO_CACHE, SQL_CACHE in lower case; they change no result. */
  readonly options: readonly string[];
  readonly items: readonly SelectItem[];
  /** Comma-separated references; empty without FROM and for FROM DUAL. */
  readonly from: readonly TableReference[];
  readonly where: Expression | undefined;
  readonly groupBy: GroupBy | undefined;
  readonly having: Expression | undefined;
  readonly windows: readonly NamedWindow[];
  readonly qualify?: Expression;
}

export interface GroupBy {
  readonly items: readonly OrderItem[];
  /** The whole list is one ROLLUP, in MySQL's sense. */
  readonly rollup: boolean;
  /** The result of expanding CUBE, GROUPING SETS and any other ROLLUP. */
  readonly sets?: readonly GroupingSet[];
}

/** Positions in the items of GROUP BY. */
export type GroupingSet = readonly number[];

export type SelectItem = SelectExpression | SelectWildcard;

export interface SelectExpression {
  readonly kind: 'expression';
  readonly expression: Expression;
  readonly alias: Identifier | undefined;
  /** The result column's name by MySQL's rules: the alias without leading spaces, a column's own name, a string's text, or the source text as written. */
  readonly name: string;
}

/** `*`, `t.*`, `db.t.*`. */
export interface SelectWildcard extends SourceSpan {
  readonly kind: 'wildcard';
  readonly schema: Identifier | undefined;
  readonly table: Identifier | undefined;
}

/** An optimizer hint as written, name in upper case: MAX_EXECUTION_TIME(1000) gives {name, argument: '1000'}. */
export interface Hint {
  readonly name: string;
  readonly argument: string;
}

export interface OrderItem {
  readonly expression: Expression;
  readonly descending: boolean;
}

/** A LIMIT clause. Its values are integer literals, `?` placeholders or local variables. */
export interface Limit {
  readonly count: Expression;
  readonly offset: Expression | undefined;
}

export interface LockingClause {
  readonly strength: 'update' | 'share';
  /** The tables of OF t1, t2. An empty list means all tables. */
  readonly tables: readonly TableName[];
  readonly wait: 'wait' | 'nowait' | 'skip locked';
  /** FOR UPDATE WAIT n (TiDB), in seconds. */
  readonly waitSeconds: number | undefined;
  /** LOCK IN SHARE MODE. */
  readonly legacy: boolean;
}

export type IntoClause =
  | { readonly kind: 'variables'; readonly targets: readonly (UserVariable | LocalVariable)[] }
  | {
      readonly kind: 'outfile';
      readonly file: string;
      readonly charset: string | undefined;
      readonly format: DelimitedFileFormat;
    }
  | { readonly kind: 'dumpfile'; readonly file: string }
  /** INTO OUTFILE … FORMAT PARQUET. */
  | { readonly kind: 'parquet'; readonly file: string };

/** A stored program's variable or parameter. */
export interface LocalVariable {
  readonly kind: 'local-variable';
  readonly name: Identifier;
}

/** The FIELDS and LINES clauses of LOAD DATA and INTO OUTFILE. Undefined means MySQL's default. */
export interface DelimitedFileFormat {
  readonly fieldsTerminatedBy: string | undefined;
  readonly fieldsEnclosedBy: string | undefined;
  readonly fieldsOptionallyEnclosed: boolean;
  readonly fieldsEscapedBy: string | undefined;
  readonly linesStartingBy: string | undefined;
  readonly linesTerminatedBy: string | undefined;
}

/* ------------------------------------------------------------------ tables */

export type TableReference = BaseTable | DerivedTable | JsonTable | Join;

export interface BaseTable extends SourceSpan {
  readonly kind: 'table';
  readonly table: TableName;
  readonly alias: Identifier | undefined;
  readonly partitions: readonly Identifier[];
  readonly indexHints: readonly IndexHint[];
  /** AS OF TIMESTAMP expression: a stale read. */
  readonly asOf: Expression | undefined;
  readonly sample: TableSample | undefined;
}

export interface TableSample {
  readonly method: 'system' | 'bernoulli' | 'regions' | undefined;
  readonly percentage: Expression | undefined;
}

export interface IndexHint {
  readonly action: 'use' | 'force' | 'ignore';
  readonly scope: 'join' | 'order by' | 'group by' | undefined;
  /** PRIMARY is an identifier; empty for USE INDEX (). */
  readonly indexes: readonly Identifier[];
}

export interface DerivedTable extends SourceSpan {
  readonly kind: 'derived-table';
  readonly query: QueryExpression;
  readonly alias: Identifier;
  readonly columns: readonly Identifier[];
  readonly lateral: boolean;
}

export interface JsonTable extends SourceSpan {
  readonly kind: 'json-table';
  readonly document: Expression;
  readonly path: string;
  readonly columns: readonly JsonTableColumn[];
  readonly alias: Identifier;
}

export type JsonTableColumn =
  | { readonly kind: 'ordinality'; readonly name: Identifier }
  | {
      readonly kind: 'value' | 'exists';
      readonly name: Identifier;
      readonly type: DataType;
      readonly path: string;
      readonly onEmpty: JsonOnEmptyOrError | undefined;
      readonly onError: JsonOnEmptyOrError | undefined;
    }
  | { readonly kind: 'nested'; readonly path: string; readonly columns: readonly JsonTableColumn[] };

/** Joins without condition are CROSS; a parenthesised comma list is a chain of cross joins. */
export interface Join extends SourceSpan {
  readonly kind: 'join';
  readonly type: 'inner' | 'cross' | 'left' | 'right' | 'full' | 'straight';
  readonly natural: boolean;
  readonly left: TableReference;
  readonly right: TableReference;
  readonly on: Expression | undefined;
  /** Empty if there is no USING clause. */
  readonly using: readonly Identifier[];
}

/* ------------------------------------------------------------------ types */

/** The types of column definitions; synonyms are resolved (BOOL → tinyint(1), NUMERIC → decimal, LONG → mediumtext …). */
export type DataTypeName = Exclude<TypeName, 'null'> | 'vector' | SpatialTypeName;

export interface DataType {
  readonly name: DataTypeName;
  /** VECTOR was written after LONGBLOB, as the binlog does. */
  readonly followsBlob?: true;
  /** Characters, bytes, bits, display width, precision of DECIMAL and FLOAT(p), or fraction digits of temporal types. */
  readonly length: number | undefined;
  /** Scale of DECIMAL(p,s), FLOAT(m,d), DOUBLE(m,d). */
  readonly scale: number | undefined;
  readonly unsigned: boolean;
  readonly zerofill: boolean;
  /** CHARACTER SET, CHARSET, ASCII ('latin1'), UNICODE ('ucs2'), BYTE ('binary'), NATIONAL ('utf8mb3'); lower case. */
  readonly charset: string | undefined;
  /** COLLATE directly in the type or among the column's options; lower case. */
  readonly collation: string | undefined;
  /** The BINARY attribute: the binary collation of the character set. */
  readonly binaryCollation: boolean;
  /** ENUM and SET members. */
  readonly elements: readonly string[];
}

/* ------------------------------------------------------------------ data manipulation */

export interface Assignment {
  readonly column: ColumnReference;
  readonly value: Expression;
}

export interface ReturningClause {
  /** The select list after RETURNING. It is absent if the statement has none. */
  readonly returning?: readonly SelectItem[];
}

/** INSERT and REPLACE. INSERT … SET is represented as a column list with one row. */
export interface Insert extends SourceSpan, ReturningClause {
  readonly kind: 'insert';
  readonly hints: readonly Hint[];
  readonly replace: boolean;
  readonly ignore: boolean;
  readonly priority: 'low' | 'high' | 'delayed' | undefined;
  readonly table: TableName;
  readonly partitions: readonly Identifier[];
  /** Undefined if there is no column list. `()` is an empty list. */
  readonly columns: readonly ColumnReference[] | undefined;
  readonly source: InsertSource;
  readonly rowAlias: { readonly name: Identifier; readonly columns: readonly Identifier[] } | undefined;
  readonly onDuplicateKeyUpdate: readonly Assignment[];
}

export type InsertSource =
  /**
   * A row may be empty, as in VALUES (), and its items may be `DefaultValue`. The rows in `plain` precede `rows`; see
   * `ParseOptions.passesPlainRows`.
   */
  | {
      readonly kind: 'rows';
      readonly plain: LiteralInsertRows | undefined;
      readonly rows: readonly (readonly Expression[])[];
    }
  | { readonly kind: 'query'; readonly query: QueryExpression };

/** The clauses that UPDATE and DELETE have in common. */
interface UpdateDeleteClauses extends SourceSpan, ReturningClause {
  readonly with: WithClause | undefined;
  readonly hints: readonly Hint[];
  readonly ignore: boolean;
  readonly where: Expression | undefined;
  readonly orderBy: readonly OrderItem[];
  readonly limit: Limit | undefined;
}

export interface Update extends UpdateDeleteClauses {
  readonly kind: 'update';
  /** One BaseTable for the single-table form; anything else is a multi-table update. */
  readonly tables: readonly TableReference[];
  readonly assignments: readonly Assignment[];
}

export interface Delete extends UpdateDeleteClauses {
  readonly kind: 'delete';
  /** Multi-table form: the tables to delete from, which name references of `from`. Undefined for the single-table form. */
  readonly targets: readonly TableName[] | undefined;
  readonly from: readonly TableReference[];
}

export interface LoadData extends SourceSpan {
  readonly kind: 'load-data';
  readonly format: 'data' | 'xml' | 'parquet';
  readonly local: boolean;
  readonly file: string;
  readonly duplicates: 'replace' | 'ignore' | undefined;
  readonly table: TableName;
  readonly partitions: readonly Identifier[];
  readonly charset: string | undefined;
  readonly fields: DelimitedFileFormat;
  /** LOAD XML … ROWS IDENTIFIED BY. */
  readonly rowsIdentifiedBy: string | undefined;
  readonly ignoreLines: number;
  /** An empty list means all columns in order. */
  readonly columns: readonly (ColumnReference | UserVariable)[];
  readonly assignments: readonly Assignment[];
  /** The clauses that only IMPORT INTO has. The statement's handler validates them and derives the fields above. */
  readonly importClauses?: ImportClauses;
}

export interface ImportClauses {
  /** FROM STREAM: the client sends the data, and no file is named. */
  readonly isStream: boolean;
  readonly format: string | undefined;
  /** The WITH list. Names are in lower case. */
  readonly options: readonly { readonly name: string; readonly value: string | number | undefined }[];
}
