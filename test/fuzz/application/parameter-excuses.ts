/**
 * The known differences of prepared statements. Each predicts Shoal's whole answer: from MySQL's answer to the same
 * statement, or to an explicit form of it.
 */

import { type Answer, differences } from '../answers.ts';
import type { Binding, ValueKind } from './drivers.ts';

export interface Execution {
  readonly sql: string;
  readonly bindings: readonly Binding[];
  /** The kind of the column's values, or undefined if the parameters need not suit their column. */
  readonly operand: ValueKind | undefined;
  readonly ours: Answer;
  readonly theirs: Answer;
}

export type ExecuteOnMySql = (sql: string, values: readonly unknown[]) => Promise<Answer>;

/** A statement for MySQL, in which the parameters that `literalOf` knows are written as literals. */
interface ExplicitForm {
  readonly sql: string;
  readonly literalOf: (binding: Binding) => string | undefined;
}

/** Each function returns undefined if its kind does not apply. */
const EXPLICIT_FORMS: Readonly<Record<string, (execution: Execution) => ExplicitForm | undefined>> = {
  'parameter-in-message': ({ sql }) => ({ sql, literalOf: () => undefined }),
  'typed-parameter': ({ sql }) => ({ sql, literalOf: ({ literal }) => literal }),
  'string-beside-typed-parameter': ({ sql, operand }) =>
    /IF\(id > 2, \?, \?\)|\? [*+] \?|LEAST\(\?, \w+, \?\)/.test(sql) && operand !== undefined
      ? { sql, literalOf: ({ literal, text }) => literal ?? (/^ *[+-]?[\d.]+$/.test(text ?? '') ? text : undefined) }
      : undefined,
  'unsuitable-parameter': ({ sql, operand }) =>
    operand === undefined ? { sql, literalOf: ({ literal, text }) => literal ?? `'${text}'` } : undefined,
};

export const PARAMETER_EXCUSES: readonly string[] = Object.keys(EXPLICIT_FORMS);

/** Returns the kind of a known difference. */
export async function explainExecution(execution: Execution, execute: ExecuteOnMySql): Promise<string | undefined> {
  const { bindings, ours, theirs } = execution;
  for (const [kind, formOf] of Object.entries(EXPLICIT_FORMS)) {
    const form = formOf(execution);
    if (form === undefined) continue;
    const literals = bindings.map(form.literalOf);
    let next = 0;
    const sql = form.sql.replaceAll('?', () => literals[next++] ?? '?');
    const values = bindings.filter((_, i) => literals[i] === undefined).map(({ wire }) => wire);
    const predicted = sql === execution.sql ? theirs : await execute(sql, values);
    const [own, expected] = [withPlainMessages(ours), withPlainMessages(predicted)];
    // MySQL warns about a literal when it prepares the form, so only the original execution confirms that warning.
    const confirmed = withPlainMessages(theirs).warnings.filter((line) => own.warnings.includes(line));
    const warnings = [...new Set([...expected.warnings, ...confirmed])].sort();
    if (differences(own, { ...expected, warnings }, true).length === 0) return kind;
  }
  return undefined;
}

/** MySQL's messages about a parameter name the type or column that it was meant for, and show it half converted. */
function withPlainMessages(answer: Answer): Answer {
  const warning = (message: string): string =>
    message.replace(
      /^(Warning 1292) (?:Truncated i|I)ncorrect \w+ value: ('.*?')(?: for column '.*' at row \d+)?$/,
      '$1 $2',
    );
  const error = answer.error
    ?.replace(/^(1292 Incorrect \w+ value): '.*' for column/, '$1 for column')
    .replace(/^(1690 \w+)(?: UNSIGNED)? value is out of range in '.*/, '$1');
  return {
    ...answer,
    warnings: [...new Set(answer.warnings.map(warning))].sort(),
    ...(error !== undefined && { error }),
  };
}
