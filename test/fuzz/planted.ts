/** Mutation tests for the fuzzer: faults that are patched into the compiled code and that it must detect. */

export interface Planted {
  readonly name: string;
  /** Below `dist`. */
  readonly module: string;
  readonly from: string;
  readonly to: string;
}

export const PLANTED: readonly Planted[] = [
  {
    name: 'a hash join throws',
    module: 'engine/operator/hash-join.js',
    from: '    open() {',
    to: "    open() { throw new TypeError('planted');",
  },
  {
    name: 'IN is wrong',
    module: 'engine/expression/functions/comparison.js',
    from: "makeCallExpression('in', castListOperands(args, ' IN ', options))",
    to: "makeCallExpression('in', castListOperands(args, ' IN ', options).slice(0, -1))",
  },
  {
    name: 'string = is wrong',
    module: 'engine/expression/functions/comparison.js',
    from: 'const compare = comparatorOf(call.args[0].type);\n    return vectorizeBinary(',
    to: "const compare = name === '=' && call.args[0].type.class === 'string' ? () => 1 : comparatorOf(call.args[0].type);\n    return vectorizeBinary(",
  },
  {
    name: 'a quotient is rounded at once',
    module: 'engine/types/decimal-division.js',
    from: 'type.computedScale === undefined',
    to: 'true',
  },
  {
    name: 'LIMIT lets one row more through',
    module: 'engine/operator/limit.js',
    from: 'Math.min(batch.length, start + this.#remainingRows)',
    to: 'Math.min(batch.length, start + this.#remainingRows + 1)',
  },
  {
    name: 'a year has eleven months',
    module: 'engine/expression/temporal/interval.js',
    from: 'quarter: 3, year: 12',
    to: 'quarter: 3, year: 11',
  },
  {
    name: 'IN forgets the NULL in its list',
    module: 'engine/expression/functions/in-list.js',
    from: 'return sawNull ? null : 0;',
    to: 'return 0;',
  },
  {
    name: 'LIKE takes _ for a letter',
    module: 'engine/expression/functions/like.js',
    from: 'elements.push(ANY_CHARACTER)',
    to: "elements.push('_')",
  },
  {
    name: 'DESC sorts upwards',
    module: 'engine/operator/sorted-rows.js',
    from: 'type: expression.type, descending }',
    to: 'type: expression.type, descending: false }',
  },
  {
    name: 'NULLIF answers its second value',
    module: 'engine/expression/functions/control.js',
    from: '=== 1 ? null : value.row(row, context)',
    to: '=== 1 ? equal.row(row, context) : value.row(row, context)',
  },
  {
    name: 'DATEDIFF counts from the other end',
    module: 'engine/expression/functions/date-arithmetic.js',
    from: 'left.dayNumber - right.dayNumber;',
    to: 'right.dayNumber - left.dayNumber;',
  },
  {
    name: 'a message has other words',
    module: 'engine/errors/sql-errors.js',
    from: '`Data truncated for column',
    to: '`Data cut for column',
  },
  {
    name: 'UPDATE counts rows that it left alone',
    module: 'sql/execution/dml/update.js',
    from: 'run.matched++',
    to: 'run.changed += run.matched++ % 2',
  },
  {
    name: 'GREATEST answers the least',
    module: 'engine/expression/functions/control.js',
    from: "defineGreatestOrLeast('greatest', 1)",
    to: "defineGreatestOrLeast('greatest', -1)",
  },
];
