/** Compiles the functions that return one of their arguments: IF, CASE, COALESCE, IFNULL, NULLIF, GREATEST and LEAST. */

import { type CallExpression, computedScaleOf, type Expression, type FieldType } from '../../../../engine/index.ts';
import { type Form, NO_ID } from '../form.ts';
import { idShape } from '../number-rows.ts';
import { CombinedStringPool, stringIdRangeOf } from '../text/joined-texts.ts';
import { inFixedZone, withFractionDigits } from '../time/time-code.ts';
import { padToScale } from './numbers.ts';
import {
  branchesOf,
  type CompiledTerm,
  isNull,
  isSameForm,
  NULL_TERM,
  type TermContext,
  withTemporaries,
} from './term-code.ts';

const MAX_VALUE_ID = 2 ** 30;

export function compileConditional(context: TermContext, call: CallExpression): CompiledTerm | undefined {
  const { name, type } = call;
  const { conditions, results } = branchesOf(call);
  const isText = type.class === 'string' || type.class === 'bytes';
  const own = results.map((result) => compileBranch(context, result, type));
  if (!own.every((term) => term !== undefined)) return undefined;
  const terms = isText ? toCommonValuePool(context, call, own) : own;
  const present = terms?.filter((term) => term !== NULL_TERM) ?? [];
  const form = present[0]?.form;
  if (terms === undefined || form === undefined) return undefined;
  if (!isText && !present.every((term) => isSameForm(term.form, form))) return undefined;
  const missing = isText ? `${NO_ID}` : 'NaN';
  const codes = terms.map((term) => (term === NULL_TERM ? missing : term.code));
  const shape = {
    form,
    nullable: name === 'nullif' || terms.length === conditions.length || terms.some(({ nullable }) => nullable),
    least: Math.min(...present.map(({ least }) => least)),
    greatest: Math.max(...present.map(({ greatest }) => greatest)),
  };
  if (name === 'greatest' || name === 'least') {
    // Math.max and Math.min return NaN if any argument is, and order −0 and 0.
    return isText || type.class === 'real'
      ? undefined
      : { ...shape, code: `Math.${name === 'least' ? 'min' : 'max'}(${codes.join(', ')})` };
  }
  if (conditions.length === 0) {
    const code = codes.reduceRight((rest, first) =>
      withTemporaries(context.writer, [first], (x) => `${nullTestCode(form, x)} ? ${rest} : ${x}`),
    );
    return { ...shape, code, nullable: terms.every(({ nullable }) => nullable) };
  }
  if (name === 'nullif') codes.unshift(missing);
  const code = conditions.reduceRight(
    (rest, condition, at) => `(${context.condition(condition, true)} ? ${codes[at]} : ${rest})`,
    codes[conditions.length] ?? missing,
  );
  return { ...shape, code };
}

function nullTestCode(form: Form, code: string): string {
  return isNull({ ...NULL_TERM, form, code });
}

function compileBranch(context: TermContext, value: Expression, type: FieldType): CompiledTerm | undefined {
  if (value.type.class === 'null') return NULL_TERM;
  const term = value.type.class === type.class ? context.operand(value) : undefined;
  if (term !== undefined && type.name === 'datetime')
    return withFractionDigits(inFixedZone(context.writer, term), type.scale);
  return term && type.class === 'decimal' ? padToScale(term, computedScaleOf(type)) : term;
}

/** Converts the ids of several lists of strings to those of one joined list. */
function toCommonValuePool(
  context: TermContext,
  call: CallExpression,
  terms: readonly CompiledTerm[],
): readonly CompiledTerm[] | undefined {
  const present = terms.filter((term) => term !== NULL_TERM);
  const ranges = present.flatMap((term) => stringIdRangeOf(term) ?? []);
  if (ranges.length < present.length || !(ranges.reduce((sum, { extent }) => sum + extent, 0) < MAX_VALUE_ID))
    return undefined;
  const values = context.sharedState(call, 'joined', () => new CombinedStringPool(ranges));
  let list = 0;
  return terms.map((term) => {
    if (term === NULL_TERM) return term;
    const at = list++;
    const start = context.constant(call, `start ${at}`, () => values.starts[at]);
    const code = withTemporaries(context.writer, [term.code], (x) => `${x} < 0 ? ${NO_ID} : ${x} + ${start}`);
    return { code, ...idShape(values, term.nullable, values.starts.at(-1)!) };
  });
}
