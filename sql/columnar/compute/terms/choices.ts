/** Compiles the functions that return one of their arguments: IF, CASE, COALESCE, IFNULL, NULLIF, GREATEST and LEAST. */

import { type CallExpression, computedScaleOf, type Expression, type FieldType } from '../../../../engine/index.ts';
import { type Form, NO_ID } from '../form.ts';
import { JoinedTexts, textRangeOf } from '../text/joined-texts.ts';
import { inFixedZone, withDigits } from '../time/time-code.ts';
import { padded } from './numbers.ts';
import { branchesOf, isNull, isSameForm, NULL_TERM, type Term, type TermContext, withValues } from './term-code.ts';

export const CHOICES: ReadonlySet<string> = new Set([
  'if',
  'case',
  'coalesce',
  'ifnull',
  'nullif',
  'greatest',
  'least',
]);
const MAX_ID = 2 ** 30;

export function choice(context: TermContext, call: CallExpression): Term | undefined {
  const { name, type } = call;
  const { conditions, results } = branchesOf(call);
  const isText = type.class === 'string' || type.class === 'bytes';
  const own = results.map((result) => branch(context, result, type));
  if (!own.every((term) => term !== undefined)) return undefined;
  const terms = isText ? inOneList(context, call, own) : own;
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
      withValues(context.writer, [first], (x) => `${isNullIn(form, x)} ? ${rest} : ${x}`),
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

function isNullIn(form: Form, code: string): string {
  return isNull({ ...NULL_TERM, form, code });
}

function branch(context: TermContext, value: Expression, type: FieldType): Term | undefined {
  if (value.type.class === 'null') return NULL_TERM;
  const term = value.type.class === type.class ? context.operand(value) : undefined;
  if (term !== undefined && type.name === 'datetime') return withDigits(inFixedZone(context.writer, term), type.scale);
  return term && type.class === 'decimal' ? padded(term, computedScaleOf(type)) : term;
}

/** Converts the ids of several lists of strings to those of one joined list. */
function inOneList(context: TermContext, call: CallExpression, terms: readonly Term[]): readonly Term[] | undefined {
  const present = terms.filter((term) => term !== NULL_TERM);
  const ranges = present.flatMap((term) => textRangeOf(term) ?? []);
  if (ranges.length < present.length || !(ranges.reduce((sum, { extent }) => sum + extent, 0) < MAX_ID))
    return undefined;
  const values = context.shared(call, 'joined', () => new JoinedTexts(ranges));
  let list = 0;
  return terms.map((term) => {
    if (term === NULL_TERM) return term;
    const at = list++;
    const start = context.constant(call, `start ${at}`, () => values.starts[at]);
    const code = withValues(context.writer, [term.code], (x) => `${x} < 0 ? ${NO_ID} : ${x} + ${start}`);
    return {
      code,
      form: { kind: 'id', values },
      nullable: term.nullable,
      least: NO_ID,
      greatest: values.starts.at(-1)!,
    };
  });
}
