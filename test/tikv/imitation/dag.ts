/**
 * Rewrites a DAG request so that Shoal's engine computes what TiKV 8.5 would, for the TiKV-only mode. It throws WireError
 * where TiKV refuses a request, panics or misreads the data.
 *
 * - The aggregates precede the group columns, and a top-N does not prefer the first of equal rows.
 * - A function compares strings under the collation of its result type. Under PAD SPACE it removes trailing spaces.
 * - No argument is converted, the casts have other signatures, and SET and most collations are unknown.
 * - An index scan lists the columns of the handle after those of the index, even if it has them twice.
 */

import { tipb } from '../../../base/rpc/index.ts';
import { type FieldType, fieldTypes, isStringOrBytes } from '../../../engine/index.ts';
import { functionOf } from '../../../tikv-lite/coprocessor/signatures.ts';
import { TIKV_SIGNATURES } from '../../../tikv-lite/coprocessor/tikv/expression.ts';
import { collationNamed } from '../../../tikv-lite/coprocessor/tikv/types.ts';
import { WireError } from '../../../tikv-lite/coprocessor/wire/expression.ts';
import { fieldTypeFromProto, fieldTypeToProto, typeCode } from '../../../tikv-lite/coprocessor/wire/field-type.ts';

const { ExprType } = tipb;
const KNOWN_COLLATIONS: ReadonlySet<number> = new Set([
  28, 33, 45, 46, 47, 63, 65, 83, 87, 192, 224, 248, 249, 255, 309,
]);
const UTF8MB4_BIN = collationNamed('utf8mb4_bin');
const NO_PAD_BIN = collationNamed('utf8mb4_0900_bin');
const SET_TYPE_CODE = typeCode(fieldTypes.set([]));
/** Above the id of every stored column. */
const FIRST_HANDLE_COLUMN_ID = 2 ** 30;

/** The signatures of Shoal's stores. */
const INT_CAST_SIGNATURE = 0;
const STRING_CAST_SIGNATURE = 33;
const RTRIM_SIGNATURE = 7042;
const SHOAL_SIGNATURES: ReadonlyMap<number, number> = new Map([
  [TIKV_SIGNATURES['int as real'], 1],
  [TIKV_SIGNATURES['int as decimal'], 2],
  [TIKV_SIGNATURES['binary instr'], 7024],
]);
const OPERATORS: ReadonlySet<string> = new Set(['<', '<=', '>', '>=', '=', '<>', '<=>', 'in', '+', '-', '*']);

export function inShoalDialect(message: tipb.DAGRequest): tipb.DAGRequest {
  const hasTopN = message.executors.some(({ topN }) => topN !== undefined);
  const executors = message.executors.map((executor) => translateExecutor(executor, hasTopN));
  const { groupBy = [], aggFunc = [] } = executors.at(-1)?.aggregation ?? {};
  const outputOffsets = message.outputOffsets.map((offset) =>
    offset < aggFunc.length ? groupBy.length + offset : offset - aggFunc.length,
  );
  return { ...message, executors, outputOffsets };
}

function translateExecutor(executor: tipb.Executor, hasTopN: boolean): tipb.Executor {
  const { tblScan, idxScan, selection, aggregation, topN, limit, Projection: projection } = executor;
  if (limit?.limit === 0n) throw new WireError('TiKV panics on a limit of 0');
  // Scanning backward makes the top-N keep the last of equal rows.
  const desc = ((tblScan ?? idxScan)?.desc === true) !== hasTopN;
  return {
    ...executor,
    tblScan: tblScan && { ...tblScan, desc, columns: translateColumns(tblScan.columns, 0) },
    idxScan: idxScan && translateIndexScan({ ...idxScan, desc }),
    selection: selection && { ...selection, conditions: selection.conditions.map(translateExpression) },
    Projection: projection && { ...projection, exprs: projection.exprs.map(translateExpression) },
    aggregation: aggregation && {
      ...aggregation,
      groupBy: aggregation.groupBy.map(translateExpression),
      aggFunc: aggregation.aggFunc.map(translateExpression),
    },
    topN: topN && {
      ...topN,
      orderBy: topN.orderBy.map((by) => ({ ...by, expr: by.expr && translateSortKey(by.expr) })),
    },
  };
}

/** Gives the integer handle, or the last `handleColumns` columns, ids that no other column has. */
function translateColumns(columns: readonly tipb.ColumnInfo[], handleColumns: number): tipb.ColumnInfo[] {
  return columns.map((column, at) => {
    if (column.tp === SET_TYPE_CODE) throw new WireError('Unsupported type: Set');
    const isHandle = column.pkHandle === true || at >= columns.length - handleColumns;
    return isHandle ? { ...column, columnId: BigInt(FIRST_HANDLE_COLUMN_ID + at) } : column;
  });
}

function translateIndexScan(scan: tipb.IndexScan): tipb.IndexScan {
  const handleColumns = scan.primaryColumnIds.length;
  if (handleColumns > 0 && scan.columns.some(({ collation }) => collation === -UTF8MB4_BIN.id))
    throw new WireError('TiKV would read the restored data of a _bin column as a number of spaces');
  const columns = translateColumns(scan.columns, handleColumns);
  const primaryColumnIds = columns.slice(columns.length - handleColumns).map(({ columnId = 0n }) => columnId);
  // TiKV finds a handle in the value of an entry whether or not the request calls the index unique.
  return { ...scan, columns, primaryColumnIds, unique: true };
}

function typeOf({ fieldType }: tipb.Expr): FieldType {
  const collation = -(fieldType?.collate ?? 0);
  if (fieldType === undefined || fieldType.tp === SET_TYPE_CODE) throw new WireError('Unsupported type');
  if (collation > 0 && !KNOWN_COLLATIONS.has(collation)) throw new WireError(`Unsupported collation ${-collation}`);
  return fieldTypeFromProto(fieldType);
}

function unaryCallExpr(sig: number, child: tipb.Expr, type: FieldType): tipb.Expr {
  return { tp: ExprType.ScalarFunc, sig, children: [child], fieldType: fieldTypeToProto(type), orderBy: [] };
}

function translateExpression(expr: tipb.Expr): tipb.Expr {
  const type = typeOf(expr);
  if (expr.children.length === 0) return expr;
  const isFunction = expr.tp === ExprType.ScalarFunc;
  const { sig = 0 } = expr;
  const name = isFunction ? functionOf(sig) : undefined;
  if (name === 'cast' && !SHOAL_SIGNATURES.has(sig)) throw new WireError(`cast ${sig} is not imitated`);
  const classes = new Set(expr.children.map(typeOf).map((each) => (isStringOrBytes(each) ? 'string' : each.class)));
  if (name !== undefined && OPERATORS.has(name) && classes.size > 1) throw new WireError(`Invalid ${name} signature`);
  const text = type.charset.name === 'binary' ? fieldTypes.longblob() : fieldTypes.longtext(type.collation);
  const children = expr.children.map((child) => {
    const own = typeOf(child);
    // An integer has the signedness of the type that it is read as.
    if (name === 'coalesce' && own.class === 'int')
      return unaryCallExpr(INT_CAST_SIGNATURE, translateExpression(child), type);
    if (!isStringOrBytes(own)) return translateExpression(child);
    const collated = unaryCallExpr(STRING_CAST_SIGNATURE, translateExpression(child), text);
    return name !== undefined && OPERATORS.has(name) ? withoutTrailingSpaces(collated) : collated;
  });
  return { ...expr, children, ...(isFunction && { sig: SHOAL_SIGNATURES.get(sig) ?? sig }) };
}

function translateSortKey(expr: tipb.Expr): tipb.Expr {
  return withoutTrailingSpaces(translateExpression(expr));
}

/** Only utf8mb4_bin has a variant without padding that can stand in for it. */
function withoutTrailingSpaces(expr: tipb.Expr): tipb.Expr {
  if (typeOf(expr).collation !== UTF8MB4_BIN) return expr;
  return unaryCallExpr(RTRIM_SIGNATURE, expr, fieldTypes.longtext(NO_PAD_BIN));
}
