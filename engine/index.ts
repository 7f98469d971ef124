/** The public API of `engine`. */

export { allCharsets, codeUnitBytes, findCharset, padToCodeUnits } from './charset/charset.ts';
export type { Charset, Collation } from './charset/collation.ts';
export {
  allCollations,
  binaryCollation,
  COMPLETE_CHARSETS,
  defaultCollation,
  findCollation,
  hasInexactOrder,
  rootOrderOf,
  systemCollation,
  UNICODE_CHARSETS,
} from './charset/collations.ts';
export { resultDecoderOf } from './charset/result-text.ts';
export { replaceUnmappedCodes } from './charset/unmapped-codes.ts';
export { escapeUnprintableBytes, formatBytesForError, validPrefixBytes } from './charset/valid-prefix.ts';
export { trimEndSpaces } from './charset/weighted-order.ts';
export { INDEX_FUNCTIONS, type IndexMetric, vectorDistance } from './embedding/distance.ts';
export { FLOAT_BYTES, parseVector, unpackVector, vectorText, vectorType } from './embedding/vector-value.ts';
export { lazyWasmWorkspace, type WasmWorkspace, wasmWorkspaceFactory } from './embedding/workspace.ts';
export { decodeBatch, encodeBatch } from './encoding/batch-codec.ts';
export { decimalBinarySize, decodeDecimalBinary, encodeDecimalBinary } from './encoding/decimal-binary.ts';
export { FixedWidthPairs } from './encoding/fixed-width-pairs.ts';
export {
  type EntryLayout,
  encodeCommonHandle,
  encodeHandleValues,
  handleOfEntry,
  IndexCodec,
  type IndexEntry,
  partitionOfEntry,
  truncateToPrefix,
  withEntryPartition,
} from './encoding/index-codec.ts';
export { handlesOfEntries } from './encoding/index-entries.ts';
export { BinaryJsonCursor, decodeJson, encodeJson, LARGE_JSON_BYTES, LargeJson } from './encoding/json-binary.ts';
export { encodeMysqlJson } from './encoding/json-mysql-binary.ts';
export { decodeMysqlJson } from './encoding/json-mysql-reader.ts';
export {
  decodeKeyPart,
  encodeKeyDatum,
  encodeKeyPart,
  needsRestoredData,
  STRING_KEY_FORMAT,
  skipKeyPart,
} from './encoding/key-datum.ts';
export { type PackedRowsToColumns, packedAppender } from './encoding/packed-appender.ts';
export {
  encodeInValueOrder,
  encodeWeights,
  isPadded,
  paddedRunStart,
  paddedUpperBound,
  spaceWeightOf,
  stemLength,
  valueOrderPrefix,
  weightsInValueOrder,
} from './encoding/padded-order.ts';
export { indexAppender, type RowAppender, recordAppender } from './encoding/row-appender.ts';
export {
  appendIntHandles,
  type BorrowedRows,
  type ByteSpan,
  handleLayoutOf,
  isStoredInHandle,
  keyOfRow,
  type PackedRows,
  packedRowsBytes,
  RowDecoder,
  storedColumnIds,
  type UndecodedRows,
} from './encoding/row-decoder.ts';
export { RowEncoder } from './encoding/row-encoder.ts';
export { HEADER_BYTES as ROW_HEADER_BYTES, LARGE_FLAG as LARGE_ROW } from './encoding/row-format.ts';
export { StoredBatch, type StoredLayout } from './encoding/stored-batch.ts';
export {
  decodeIntHandle,
  enclosingIndexRange,
  encodeIntHandle,
  HANDLE_START,
  type Handle,
  handleInIndexKey,
  handleOfRecordKey,
  INDEX_VALUES_START,
  indexIdOfKey,
  indexPrefix,
  indexRange,
  isIndexKey,
  isRecordKey,
  recordKey,
  recordPrefix,
  recordRange,
  tableIdOfKey,
  tablePrefix,
  tableRange,
} from './encoding/table-keys.ts';
export {
  indexRanges,
  keyRangeTableIds,
  physicalIds,
  recordRanges,
  tableRanges,
  withTablePrefix,
} from './encoding/table-ranges.ts';
export { binaryStringOf, binaryToText, bytesOfBinaryString, textToBinary } from './encoding/text-bytes.ts';
export {
  instantOf,
  isInDstGap,
  laterAmbiguousTime,
  localTimeAt,
  timestampFromUtc,
  timestampToUtc,
} from './encoding/time-zone-shift.ts';
export { loadErrorNames } from './errors/error-names.ts';
export { spatialErrors } from './errors/spatial-errors.ts';
export { SqlError, type SqlWarning, StatementSuspended, type WarningLevel } from './errors/sql-error.ts';
export { sqlErrors } from './errors/sql-errors.ts';
export { compileAggregate } from './expression/aggregate/compile-aggregate.ts';
export { Concatenation, concatOrderOf } from './expression/aggregate/concatenation.ts';
export {
  type AggregateDescriptor,
  type AggregateOptions,
  type OrderByItem,
  resolveAggregate,
  splitAggregate,
} from './expression/aggregate/descriptor.ts';
export { averageOf } from './expression/aggregate/sum.ts';
export {
  type ColumnAssigner,
  columnAssigner,
  implicitDefault,
  timestampForNull,
  zeroValue,
} from './expression/assignment/assign.ts';
export { assignLargeJson } from './expression/assignment/assign-json.ts';
export { notePackedFloats } from './expression/assignment/assign-vector.ts';
export { asColumnValue } from './expression/assignment/column-value.ts';
export type { JsonMember, OnEmptyOrErrorAction } from './expression/assignment/json-member.ts';
export { CONDITIONAL_FUNCTIONS, converter } from './expression/cast/cast.ts';
export { isNarrowing, resolveCast, resolveCollate, resolveConvertUsing } from './expression/cast/explicit-cast.ts';
export { castNode, castTo, castToOwnDigits } from './expression/cast/implicit-cast.ts';
export { isBooleanCall } from './expression/cast/json-cast.ts';
export {
  castBoundDate,
  castForTimeComparison,
  isPlaceholder,
  jsonEqualityKey,
} from './expression/cast/operand-cast.ts';
export { temporalOf } from './expression/cast/temporal-cast.ts';
export { valueFormatterOf } from './expression/cast/text-of.ts';
export { asLocalTime, localTimeOperand, localTimeToTimestampBound } from './expression/cast/timestamp-comparison.ts';
export { involvesVectors, isVector } from './expression/cast/vector-cast.ts';
export { coercibilityOf, jsonCollation } from './expression/collation-aggregation.ts';
export { comparatorOf, sortComparatorOf } from './expression/compare.ts';
export {
  allRows,
  type CompiledExpression,
  type CompiledPredicate,
  compileExpression,
  compilePredicate,
  isPure,
} from './expression/compile.ts';
export { NO_ROW } from './expression/compiled-node.ts';
export { hasComputedScale, roundedToDeclaredScale } from './expression/computed-scale.ts';
export { type CompiledConjunction, compileConjunction } from './expression/conjunction.ts';
export type { CollationDerivation, OperandCheck, ResolveOptions, StringChecks } from './expression/definition.ts';
export {
  countWarnings,
  deriveEvaluation,
  withIgnore,
  withoutWarnings,
  withStrictMode,
} from './expression/derived-evaluation.ts';
export { divisionByZero, reportDataError, tooLongForPacket } from './expression/diagnostics.ts';
export type {
  EvaluationContext,
  FileContents,
  MemoryTracker,
  ResumableCallStep,
  SessionFunctions,
  SourcePositionWait,
  SpillPurpose,
  SpillSpace,
  SqlMode,
  TypedValue,
} from './expression/evaluation-context.ts';
export { yieldOrInterrupt } from './expression/evaluation-context.ts';
export {
  type CallExpression,
  type Coercibility,
  type ColumnExpression,
  type ConstantExpression,
  type Expression,
  operandsOf,
  type ParameterExpression,
} from './expression/expression.ts';
export { evaluateIfWarningFree, tryEvaluate } from './expression/fold.ts';
export { DATE_ADD_SIGNS } from './expression/functions/date-arithmetic.ts';
export { MAX_UNIX_SECONDS, resolveTimeZoneName } from './expression/functions/date-convert.ts';
export { MATCH } from './expression/functions/fulltext.ts';
export { resolveAssignment, resolveUserVariable } from './expression/functions/information.ts';
export { jsonValueCollation, resolveJsonValue } from './expression/functions/json-value.ts';
export { type LikeSegment, likeMatcher, likeSegments, nameMatcher } from './expression/functions/like.ts';
export { invalidLogarithm, roundDouble } from './expression/functions/numeric.ts';
export { isStrongEnough } from './expression/functions/password-strength.ts';
export { limitValue, reportSeveralRows } from './expression/functions/subquery-checks.ts';
export { isNumeric, isTemporal, isTextual } from './expression/functions/type-groups.ts';
export { isMetricName, isVectorFunction } from './expression/functions/vector.ts';
export { type GroupKey, groupKeyOf } from './expression/group-key.ts';
export type { CipherRequest, HostCodecs, KeyDerivation } from './expression/host-codecs.ts';
export { JsonEditor, mergePatch } from './expression/json/change-json.ts';
export { compareJson } from './expression/json/compare-json.ts';
export { parseJsonPath } from './expression/json/json-path.ts';
export { parseJsonText, tryParseJson } from './expression/json/parse-json.ts';
export { isHashableEquality } from './expression/keyed-or.ts';
export { maxBatchRowsFor, mayTakeLong } from './expression/long-calls.ts';
export { printExpression } from './expression/print.ts';
export { callsFunction, findFunction, functionNames, functionTraits } from './expression/registry.ts';
export { resolveFunction } from './expression/resolve.ts';
export {
  bigintType,
  booleanType,
  bytesType,
  dateType,
  datetimeType,
  decimalType,
  doubleType,
  jsonType,
  nullType,
  stringType,
  timeType,
  withNullable,
  yearType,
} from './expression/result-types.ts';
export { MAX_ROW_SET_WIDTH, RowSet } from './expression/row-set.ts';
export { twoDigits } from './expression/temporal/format.ts';
export { type Interval, simpleInterval } from './expression/temporal/interval.ts';
export { hasTurkishCase } from './expression/text/case-mapping.ts';
export { takeCodePoints } from './expression/text/code-points.ts';
export { asTruthValue, hasTruthValue, truthOf } from './expression/truth.ts';
export {
  aggregateTypes,
  castToResultColumn,
  commonNonStringType,
  padToCommonScale,
} from './expression/type-aggregation.ts';
export {
  type Frame,
  resolveRangeBound,
  resolveWindowFunction,
  type WindowDescriptor,
} from './expression/window/window-function.ts';
export { checkMemoryFor } from './expression/working-memory.ts';
export { prefixStatisticsKey, type SearchStatistics, TokenizedRow } from './fulltext/relevance.ts';
export { parseSearch, type SearchNode } from './fulltext/search-query.ts';
export { type FulltextTokenizer, STOPWORDS, tokenizerFor } from './fulltext/words.ts';
export { findReferenceSystem, REFERENCE_SYSTEMS } from './geometry/reference-systems.ts';
export { SPATIAL_INDEX_FORMAT, SpatialQueryWindow, sizeClassKeyRange, spatialKeyOf } from './geometry/spatial-key.ts';
export { LENGTH_UNITS } from './geometry/units.ts';
export { Apply, type ApplyOptions } from './operator/apply.ts';
export { columnExpressions } from './operator/columns.ts';
export { Filter } from './operator/filter.ts';
export { ForwardingOperator, MappedBatches } from './operator/forwarding-operator.ts';
export { HashAggregation } from './operator/hash-aggregation.ts';
export { HashJoin, type JoinKind, type JoinOptions } from './operator/hash-join.ts';
export { compileJsonTable, JsonTable, type JsonTablePathClause } from './operator/json-table.ts';
export { type FoundRows, Limit } from './operator/limit.ts';
export type { Operator } from './operator/operator.ts';
export { OrderedMerge } from './operator/ordered-merge.ts';
export { Projection } from './operator/projection.ts';
export { drainBatches, forEachSequentially } from './operator/pull.ts';
export { RecursiveUnion } from './operator/recursive-union.ts';
export { TopNCutoff } from './operator/row-bound.ts';
export { type BufferContext, LazyOperator, SpillableRowBuffer } from './operator/row-buffer.ts';
export { Distinct, SetOperation } from './operator/set-operation.ts';
export { Sort } from './operator/sort.ts';
export { BatchSpillFile } from './operator/spill-file.ts';
export { Spool } from './operator/spool.ts';
export { StreamingAggregation } from './operator/streaming-aggregation.ts';
export { inBatchesOf, TimeSlicer, timeSliced } from './operator/time-slicer.ts';
export { TopN } from './operator/top-n.ts';
export { UnionAll } from './operator/union-all.ts';
export { Values } from './operator/values.ts';
export { makeWindow, Window, type WindowOptions } from './operator/window.ts';
export { compileWindowFunction } from './operator/window-partition.ts';
export {
  type PartitionDeclarationStyle,
  type PartitionInfo,
  type PartitioningInfo,
  type PartitionPart,
  type PartitionRule,
  partitionLeaves,
} from './schema/partitioning.ts';
export { plainColumn, tableWithDefaults } from './schema/plain.ts';
export {
  type CheckInfo,
  type ColumnDefault,
  type ColumnInfo,
  type DatabaseInfo,
  type ForeignKeyInfo,
  generatesIds,
  hasEntryPerRow,
  hasLeftovers,
  type IndexColumn,
  type IndexInfo,
  isCascading,
  isClusteredKey,
  isGlobalIndex,
  isOrderedIndex,
  isVectorIndex,
  publicForeignKeys,
  type ReferentialAction,
  type SchemaState,
  stableTableId,
  type TableInfo,
  type ViewInfo,
  withoutLeftovers,
} from './schema/schema.ts';
export {
  DateTime,
  daysInMonth,
  EPOCH_DAY_NUMBER,
  MICROS_PER_DAY,
  MICROS_PER_HOUR,
  MICROS_PER_MINUTE,
  MICROS_PER_SECOND,
  packTimeOfDay,
  timeOfDayText,
} from './types/date-time.ts';
export { dateTimeFromNumber, LENIENT_DATES, parseDateTime } from './types/date-time-parse.ts';
export { canonicalInt, type Datum, INT64_MAX, INT64_MIN, UINT64_MAX } from './types/datum.ts';
export { Decimal, MAX_DECIMAL_SCALE, parseDecimalPrefix } from './types/decimal.ts';
export { quotientScale } from './types/decimal-division.ts';
export {
  computedScaleOf,
  declaredName,
  type FieldType,
  isBitString,
  isStringOrBytes,
  isTextVector,
  type TypeClass,
  type TypeName,
  type VectorFormat,
  type VectorInfo,
  withoutComputedScale,
  withVectorFormat,
} from './types/field-type.ts';
export { asNullable, fieldTypes, INTEGER_BYTES, notNull } from './types/field-types.ts';
export {
  automaticGtidTag,
  type Gtid,
  GtidSet,
  gtidTagBytes,
  isTaggedSource,
  parseGtid,
  readGtidTag,
  taggedSource,
  uuidFromBytes,
  uuidToBytes,
} from './types/gtid-set.ts';
export {
  isJsonArray,
  isJsonObject,
  Json,
  type JsonArray,
  type JsonNode,
  type JsonObject,
  type JsonTemporal,
  jsonObject,
} from './types/json.ts';
export { findMember } from './types/members.ts';
export { doubleCastText, doubleText, fixedPointText, floatCastText, floatText } from './types/number-text.ts';
export { correctlyRoundedPower } from './types/power.ts';
export { MAX_TIME_MICROS, parseTime, timeFromNumber, timeText } from './types/time-value.ts';
export { findTimeZone, isObsoleteZoneName, type TimeZone, UTC } from './types/time-zone.ts';
export type { Batch, Vector } from './vector/batch.ts';
export { RetainedSizeEstimator } from './vector/retained-size.ts';
export {
  batchBytes,
  batchOf,
  datumBytes,
  emptyVectors,
  gatherBatch,
  gatherRows,
  gatherValues,
  nullRow,
  nullVector,
  plainVector,
  RowStore,
  rowAt,
  sliceBatch,
  TARGET_BATCH_BYTES,
} from './vector/row-store.ts';
export { newInt32s } from './vector/small-arrays.ts';
