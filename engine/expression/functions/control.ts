/**
 * The control flow functions IF, IFNULL, NULLIF, COALESCE and CASE, which evaluate only the branch they need, and
 * GREATEST, LEAST and INTERVAL.
 */

import { maxOf } from '../../../base/index.ts';
import type { Datum } from '../../types/datum.ts';
import { Decimal } from '../../types/decimal.ts';
import { type FieldType, paddedScaleOf } from '../../types/field-type.ts';
import { fieldTypes } from '../../types/field-types.ts';
import { castJsonToText, castNode, castTo, castToText, fractionalSecondsPrecision } from '../cast/implicit-cast.ts';
import { castComparedText } from '../cast/lossless-cast.ts';
import { castForDateComparison, dateStringWithFallback, isPlaceholder } from '../cast/operand-cast.ts';
import { coercibilityOf } from '../collation-aggregation.ts';
import { comparatorOf } from '../compare.ts';
import { type CompiledNode, nodeFromRowFunction, type RowFunction, vectorizeVariadic } from '../compiled-node.ts';
import type { FunctionDefinition, ResolveOptions } from '../definition.ts';
import { type CallExpression, callOf, type Expression } from '../expression.ts';
import { IMMUTABLE } from '../function-traits.ts';
import { bigintType, binaryCollation, dateType, datetimeType, withNullable } from '../result-types.ts';
import { asTruthValue, truthOf } from '../truth.ts';
import { aggregateTypes, castToAggregated } from '../type-aggregation.ts';
import { commonNumericClass, numericClassOf } from './arithmetic-types.ts';
import { compareExpressions } from './comparison.ts';
import { isNumeric, isTemporal } from './type-groups.ts';

interface ControlSpec extends Omit<FunctionDefinition, 'traits' | 'compile'> {
  readonly row: (call: CallExpression, args: readonly CompiledNode[]) => RowFunction;
}

function defineControlFlow({ row, ...definition }: ControlSpec): FunctionDefinition {
  return {
    ...definition,
    traits: IMMUTABLE,
    compile: (call, args) => nodeFromRowFunction({ type: call.type, pure: true, quiet: true }, args, row(call, args)),
  };
}

/** IF and CASE return BIT values as bytes. The other functions return them as numbers. */
function withBitAsNumber(type: FieldType): FieldType {
  return type.name === 'bit' ? { ...type, inDigits: true } : withoutYearZerofill(type);
}

/** Only a YEAR column displays the year 0 as 0000. */
function withoutYearZerofill(type: FieldType): FieldType {
  return type.name === 'year' ? { ...type, zerofill: false } : type;
}

/** WHERE compares a JSON value with 0. IF and CASE convert it to a number, so that JSON's false is false. */
function branchCondition(condition: Expression): Expression {
  return condition.type.class === 'json' ? castTo(condition, 'real', binaryCollation) : asTruthValue(condition);
}

/** Binds IF or CASE, whose arguments are (condition, value) pairs and an optional ELSE value. */
function resolveBranches(name: 'if' | 'case', given: readonly Expression[], options: ResolveOptions): Expression {
  const isValue = (index: number): boolean => index % 2 === 1 || index + 1 === given.length;
  const values = given.filter((_, i) => isValue(i));
  const { type: common, coercibility } = aggregateTypes(values, name, options);
  const type = withoutYearZerofill(common);
  const args = given.map((arg, i) =>
    isValue(i) ? castToAggregated(arg, type, { keepDigits: true }) : branchCondition(arg),
  );
  const hasElse = given.length % 2 === 1;
  return { kind: 'call', name, args, type: hasElse ? type : withNullable(type, true), coercibility };
}

const ifFunction = defineControlFlow({
  name: 'if',
  minArgs: 3,
  maxArgs: 3,
  resolve: (args, options) => resolveBranches('if', args, options),
  row: (_call, args) => {
    const [condition, then, otherwise] = args as [CompiledNode, CompiledNode, CompiledNode];
    const truth = truthOf(condition.type);
    return (row, context) => (truth(condition.row(row, context)) === 1 ? then : otherwise).row(row, context);
  },
});

function firstNonNull(name: string, minArgs: number, maxArgs: number): FunctionDefinition {
  return defineControlFlow({
    name,
    minArgs,
    maxArgs,
    resolve: (values, options) => {
      const { type: common, coercibility } = aggregateTypes(values, name, options);
      const type = withBitAsNumber(common);
      const args = values.map((value) => castToAggregated(value, type));
      const nullable = values.every((value) => value.type.nullable || value.type.class === 'null');
      return { kind: 'call', name, args, type: withNullable(type, nullable), coercibility };
    },
    row: (call, args) => {
      const scale = call.type.class === 'decimal' ? paddedScaleOf(call.type) : 0;
      return (row, context) => {
        for (const arg of args) {
          const value = arg.row(row, context);
          if (value !== null) return value instanceof Decimal && value.scale < scale ? value.round(scale) : value;
        }
        return null;
      };
    },
  });
}

/** NULLIF(a, b) returns a unless the two are equal. The bound call has two arguments: the value and the comparison. */
const nullIf = defineControlFlow({
  name: 'nullif',
  minArgs: 2,
  maxArgs: 2,
  resolve: ([value, other], options) => {
    // In NULLIF(?, ''), the placeholder is compared as a string even if a date is bound to it.
    const isBoundDate = isPlaceholder(value!) && value!.type.class === 'datetime';
    const compared = isBoundDate && other!.type.class === 'string' ? castToText(value!, other!.type.collation) : value!;
    const isEqual = compareExpressions('=', compared, other!, options);
    // As with IF, a member of an ENUM or SET becomes a string.
    if (value!.type.class === 'enum' || value!.type.class === 'set')
      return resolveBranches(
        'if',
        [isEqual, { kind: 'constant', value: null, type: fieldTypes.null() }, value!],
        options,
      );
    return {
      kind: 'call',
      name: 'nullif',
      args: [value!, isEqual],
      type: withNullable(value!.type, true),
      coercibility: coercibilityOf(value!),
    };
  },
  row: (_call, args) => {
    const [value, equal] = args as [CompiledNode, CompiledNode];
    return (row, context) => (equal.row(row, context) === 1 ? null : value.row(row, context));
  },
});

/** The searched CASE. Its arguments are (condition, value) pairs and an optional ELSE value. */
const caseFunction = defineControlFlow({
  name: 'case',
  minArgs: 2,
  maxArgs: Number.POSITIVE_INFINITY,
  resolve: (args, options) => resolveBranches('case', args, options),
  row: (_call, args) => {
    const branches = Math.floor(args.length / 2);
    const otherwise = args.length % 2 === 1 ? args.at(-1)! : undefined;
    const truths = Array.from({ length: branches }, (_, i) => truthOf(args[2 * i]!.type));
    return (row, context) => {
      for (let i = 0; i < branches; i++) {
        if (truths[i]!(args[2 * i]!.row(row, context)) === 1) return args[2 * i + 1]!.row(row, context);
      }
      return otherwise === undefined ? null : otherwise.row(row, context);
    };
  },
});

/**
 * The simple CASE, with an operand, (value, result) pairs and an optional ELSE value. It is rewritten to a searched
 * CASE.
 */
const simpleCase: FunctionDefinition = {
  ...caseFunction,
  name: 'simple case',
  minArgs: 3,
  resolve: ([operand, ...rest], options) => {
    const args = rest.map((arg, i) =>
      i % 2 === 0 && i + 1 < rest.length ? caseComparison(operand!, arg, options) : arg,
    );
    return caseFunction.resolve(args, options);
  },
};

/**
 * Unlike `=`, CASE compares a JSON document by its text, or as a DOUBLE against a number. A string compared with a date
 * need not be valid, and a number of two digits does not stand for a YEAR.
 */
function caseComparison(operand: Expression, value: Expression, options: ResolveOptions): Expression {
  const isNumber = isNumeric(operand.type.class) || isNumeric(value.type.class);
  const plain = (side: Expression) => {
    if (side.type.name === 'year' && [operand, value].every(({ type }) => isNumeric(type.class)))
      return castNode(side, withNullable(bigintType(), side.type.nullable));
    if (side.type.class !== 'json') return side;
    return isNumber ? castTo(side, 'real', binaryCollation) : castJsonToText(side);
  };
  return compareExpressions('=', plain(operand), plain(value), options, false);
}

/** Returns the type in which GREATEST and LEAST compare a mix of dates with strings or numbers. */
function commonDateType(args: readonly Expression[]): FieldType | undefined {
  const dates = args.filter((arg) => arg.type.class === 'datetime');
  if (dates.length === 0 || args.some((arg) => arg.type.class === 'json')) return undefined;
  if (dates.every((arg) => arg.type.name === 'date')) return dateType();
  return datetimeType(maxOf(args.map(fractionalSecondsPrecision)));
}

/** A string or number is read as text, and counts as the zero date if it is invalid. */
function asComparedDate(arg: Expression, date: FieldType, options: ResolveOptions): Expression {
  if (isTemporal(arg.type.class) || arg.type.class === 'null') return arg;
  const text = isNumeric(arg.type.class) ? castToText(arg, options.collationConnection) : arg;
  return castForDateComparison(text, date, options);
}

function defineGreatestOrLeast(name: 'greatest' | 'least', sign: 1 | -1): FunctionDefinition {
  return {
    name,
    minArgs: 2,
    maxArgs: Number.POSITIVE_INFINITY,
    traits: IMMUTABLE,
    resolve: (given, options) => {
      // JSON values are compared and returned as text, so 9 is greater than 10.
      const isJson = given.every(({ type }) => type.class === 'json' || type.class === 'null');
      const args = given.map((arg) => (isJson && arg.type.class === 'json' ? castJsonToText(arg) : arg));
      const { type: common, coercibility } = aggregateTypes(args, name, options);
      const type = withBitAsNumber(common);
      const date = type.class === 'string' || type.class === 'bytes' ? commonDateType(args) : undefined;
      const converted = args.map((arg) =>
        arg.type.class === 'string' && type.class === 'string'
          ? castComparedText(arg, type.collation, options)
          : castToAggregated(arg, type),
      );
      const call: Expression = { kind: 'call', name, args: converted, type, coercibility };
      if (date === undefined) return call;
      const dates = args.map((arg) => castNode(asComparedDate(arg, date, options), date));
      return dateStringWithFallback(callOf(name, dates, withNullable(date, true)), call);
    },
    compile: (call, args) => {
      const compare = comparatorOf(call.type);
      return vectorizeVariadic({ type: call.type, pure: true, quiet: true }, args, 'propagate', (_context, values) => {
        let best: Datum = values[0]!;
        for (let i = 1; i < values.length; i++) {
          const order = compare(values[i]!, best) * sign;
          // Among equal strings, GREATEST returns the last and LEAST the first.
          if (order > 0 || (order === 0 && sign > 0)) best = values[i]!;
        }
        return best;
      });
    },
  };
}

/** INTERVAL(n, n1, n2, …) returns how many of the ascending bounds are ≤ n, or −1 if n is NULL. */
const intervalFunction: FunctionDefinition = {
  name: 'interval',
  minArgs: 2,
  maxArgs: Number.POSITIVE_INFINITY,
  traits: IMMUTABLE,
  resolve: (args) => {
    const meeting = args.map(numericClassOf).reduce(commonNumericClass);
    const numbers = args.map((arg) => castTo(arg, meeting, binaryCollation));
    return callOf('interval', numbers, withNullable(bigintType(false, 2), false));
  },
  compile: (call, args) => {
    const compare = comparatorOf(call.args[0]!.type);
    return vectorizeVariadic({ type: call.type, pure: true, quiet: true }, args, 'pass', (_context, values) => {
      const value = values[0]!;
      if (value === null) return -1;
      let count = 0;
      for (let i = 1; i < values.length; i++) {
        const limit = values[i]!;
        if (limit !== null && compare(limit, value) > 0) break;
        count = i;
      }
      return count;
    });
  },
};

export const controlFunctions: readonly FunctionDefinition[] = [
  ifFunction,
  firstNonNull('ifnull', 2, 2),
  firstNonNull('coalesce', 1, Number.POSITIVE_INFINITY),
  nullIf,
  caseFunction,
  simpleCase,
  defineGreatestOrLeast('greatest', 1),
  defineGreatestOrLeast('least', -1),
  intervalFunction,
];
