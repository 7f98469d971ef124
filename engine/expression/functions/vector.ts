/** The vector functions and operators of TiDB, and their names in MySQL 9 and MariaDB. */

import { type Metric, requireSameDimension, vectorDistance } from '../../embedding/distance.ts';
import {
  dimensionOf,
  MAX_DIMENSION,
  packVector,
  unpackVector,
  vectorText,
  vectorType,
} from '../../embedding/vector-value.ts';
import { sqlErrors } from '../../errors/sql-errors.ts';
import type { Datum } from '../../types/datum.ts';
import { withInputFormat } from '../assignment/assign-vector.ts';
import { castToVector } from '../cast/vector-cast.ts';
import type { FunctionDefinition, ResultTypeRule } from '../definition.ts';
import { tooLongForPacket } from '../diagnostics.ts';
import type { EvaluationContext } from '../evaluation-context.ts';
import { IMMUTABLE } from '../function-traits.ts';
import { bigintType, doubleType, stringType } from '../result-types.ts';
import { nullableIfArgumentsNullable, scalar } from '../scalar.ts';
import { requiresNumericArguments } from '../spatial/refuse-geometries.ts';

/** An element takes at most 22 characters and a comma. */
const MAX_TEXT_LENGTH = 23 * MAX_DIMENSION + 1;
const DISTANCE_RESULT_TYPE = doubleType();
const VECTOR_RESULT_TYPE = nullableIfArgumentsNullable(vectorType());

/** Defines a function of one or two vectors. */
function vectorFunction(
  name: string,
  count: 1 | 2,
  result: ResultTypeRule,
  evaluate: (context: EvaluationContext, ...vectors: Uint8Array[]) => Datum,
): FunctionDefinition {
  const definition = scalar({
    name,
    traits: IMMUTABLE,
    args: new Array<'bytes'>(count).fill('bytes'),
    result,
    evaluate,
  });
  return { ...definition, resolve: (args, options) => definition.resolve(args.map(castToVector), options) };
}

function formatWithinPacketLimit(context: EvaluationContext, vector: Uint8Array): Datum {
  const text = vectorText(vector);
  return text.length > context.maxAllowedPacket ? tooLongForPacket(context, 'vec_as_text') : text;
}

function defineDistanceFunction(name: string, metric: Metric): FunctionDefinition {
  return vectorFunction(name, 2, DISTANCE_RESULT_TYPE, (_context, left, right) => vectorDistance(metric, left, right));
}

function elementWise(operator: string, apply: (left: number, right: number) => number): [string, FunctionDefinition] {
  const definition = vectorFunction(`vector ${operator}`, 2, VECTOR_RESULT_TYPE, (_context, left, right) => {
    requireSameDimension(left, right);
    const others = unpackVector(right);
    // Adding 0 turns -0 into 0.
    return packVector(unpackVector(left).map((element, i) => apply(element, others[i]!) + 0));
  });
  return [operator, definition];
}

/** A call by another name resolves to the original, so the optimizer needs to know only one. */
function withAliases(definition: FunctionDefinition, ...names: readonly string[]): FunctionDefinition[] {
  return [definition, ...names.map((name) => ({ ...definition, name }))];
}

const OPERATORS = new Map([
  elementWise('+', (left, right) => left + right),
  elementWise('-', (left, right) => left - right),
  elementWise('*', (left, right) => left * right),
]);
const cosine = defineDistanceFunction('vec_cosine_distance', 'cosine');
const euclidean = defineDistanceFunction('vec_l2_distance', 'l2');
const manhattan = defineDistanceFunction('vec_l1_distance', 'l1');
const dot = defineDistanceFunction('inner product', 'dot');
const METRICS = new Map(Object.entries({ cosine, euclidean, manhattan, dot }));

/** Returns whether DISTANCE knows the metric. */
export function isMetricName(name: string): boolean {
  return METRICS.has(name.toLowerCase());
}

const distanceByMetricName: FunctionDefinition = {
  ...cosine,
  name: 'vector_distance',
  minArgs: 3,
  maxArgs: 3,
  resolve: ([left, right, metric], options) => {
    if (metric?.kind !== 'constant') throw sqlErrors.notSupportedYet('a distance metric that is not a constant');
    const definition = METRICS.get(String(metric.value).toLowerCase());
    if (definition === undefined) throw sqlErrors.unknownMetric(String(metric.value));
    return definition.resolve([left!, right!], options);
  },
};

/** MariaDB's VEC_DISTANCE. The binder replaces it if an argument is a column with a vector index. */
const vectorIndexDistanceFunction: FunctionDefinition = {
  ...cosine,
  name: 'vec_distance',
  resolve: () => {
    throw sqlErrors.noVectorIndexForDistance();
  },
};

export const vectorFunctions: readonly FunctionDefinition[] = [
  ...OPERATORS.values(),
  ...withAliases(cosine, 'vec_distance_cosine'),
  ...withAliases(euclidean, 'vec_distance_euclidean'),
  ...withAliases(distanceByMetricName, 'distance'),
  vectorIndexDistanceFunction,
  manhattan,
  dot,
  vectorFunction(
    'vec_negative_inner_product',
    2,
    DISTANCE_RESULT_TYPE,
    (_context, left, right) => 0 - (vectorDistance('dot', left, right) ?? 0),
  ),
  vectorFunction('vec_l2_norm', 1, DISTANCE_RESULT_TYPE, (_context, vector) =>
    Math.sqrt(vectorDistance('dot', vector, vector) ?? 0),
  ),
  ...withAliases(
    vectorFunction('vec_dims', 1, nullableIfArgumentsNullable(bigintType()), (_context, vector) => dimensionOf(vector)),
    'vector_dim',
  ),
  vectorFunction('vec_from_text', 1, VECTOR_RESULT_TYPE, (_context, vector) => vector),
  // In MySQL and MariaDB these produce packed floats, which their programs expect to read back.
  ...withAliases(
    vectorFunction('string_to_vector', 1, VECTOR_RESULT_TYPE, (_context, vector) => withInputFormat(vector, 'binary')),
    'to_vector',
    'vec_fromtext',
  ),
  ...withAliases(
    vectorFunction(
      'vec_as_text',
      1,
      ({ collation }) => stringType(MAX_TEXT_LENGTH, collation),
      formatWithinPacketLimit,
    ),
    'vector_to_string',
    'from_vector',
    'vec_totext',
  ),
];

const VECTOR_FUNCTION_NAMES: ReadonlySet<string> = new Set(vectorFunctions.map(({ name }) => name));

export function isVectorFunction(name: string): boolean {
  return VECTOR_FUNCTION_NAMES.has(name);
}

/** Returns the function to call instead of `definition` if an argument is a vector. Throws error 1210. */
export function overloadForVectors(definition: FunctionDefinition): FunctionDefinition {
  const operator = OPERATORS.get(definition.name);
  if (operator === undefined && requiresNumericArguments(definition.name))
    throw sqlErrors.wrongArguments(definition.name);
  return operator ?? definition;
}
