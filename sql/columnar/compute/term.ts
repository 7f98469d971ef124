/**
 * Compiles expressions to JavaScript over numerically encoded values. Expressions that cannot be compiled this way call
 * the engine's ordinary functions.
 */

import {
  type CompiledExpression,
  compileExpression,
  computedScaleOf,
  countWarnings,
  type Datum,
  deriveEvaluation,
  type EvaluationContext,
  type Expression,
  type FieldType,
  isPure,
  type Vector,
} from '../../../engine/index.ts';
import type { NumberForm } from '../../../tikv-lite/index.ts';
import { isFixed } from './fixed.ts';
import { boxOf, comparableNumber, type Form, formOf, NO_PLACE, Unfit, unboxTo, ValueList } from './form.ts';
import { throughInnerFunction } from './inner-function.ts';
import type { KernelWriter } from './kernel.ts';
import { EntryTest } from './text/entry-test.ts';
import { TextPlaces } from './text/text-places.ts';
import { likeCondition } from './text/text-search.ts';

export interface Term {
  /** JavaScript for the value. It is cheap enough to repeat, typically a name or a literal. */
  readonly code: string;
  readonly form: Form;
  readonly nullable: boolean;
  /** The bounds of the non-NULL values. */
  readonly least: number;
  readonly greatest: number;
}

/** The columns of a row. Calling an entry generates its load once, at its first use. */
export type Columns = readonly (() => Term)[];

type CallExpression = Extract<Expression, { kind: 'call' }>;

const NO_ROW: readonly Datum[] = [];
const EXACT = Number.MAX_SAFE_INTEGER;
/** A function of one column is memoized if the column has fewer possible values than this. */
const MAX_REMEMBERED = 1 << 20;
const MAX_REMEMBERED_LENGTH = 255;

const NEGATED: Readonly<Record<string, string>> = {
  '=': '!==',
  '<>': '===',
  '<': '>=',
  '<=': '>',
  '>': '<=',
  '>=': '<',
};
const OPERATORS: Readonly<Record<string, string>> = {
  '=': '===',
  '<>': '!==',
  '<': '<',
  '<=': '<=',
  '>': '>',
  '>=': '>=',
};

export class TermWriter {
  readonly #writer: KernelWriter;
  readonly #columns: Columns;
  readonly #evaluation: EvaluationContext;
  readonly #scope: string;

  /** `scope` must be the same in all loops of a pipeline, and must differ for a different set of columns. */
  constructor(writer: KernelWriter, columns: Columns, evaluation: EvaluationContext, scope: string) {
    this.#scope = scope;
    this.#writer = writer;
    this.#columns = columns;
    this.#evaluation = evaluation;
  }

  #constant(owner: unknown, purpose: string, make: () => unknown): string {
    return this.#writer.constant(owner, `${purpose} ${this.#scope}`, make);
  }

  // ---- conditions -----------------------------------------------------------------------------------------------------

  /** Returns code that is true if the expression is TRUE, and false if it is FALSE or NULL. */
  truth(expression: Expression): string {
    return this.#condition(expression, true);
  }

  /** Returns code that is true only if the expression is FALSE. */
  #falsity(expression: Expression): string {
    return this.#condition(expression, false);
  }

  #condition(expression: Expression, wanted: boolean): string {
    if (expression.kind === 'call') {
      const { name, args } = expression;
      const [first, second] = args as [Expression, Expression];
      if (name === 'and' || name === 'or') {
        const isAll = (name === 'and') === wanted;
        return `(${args.map((arg) => this.#condition(arg, wanted)).join(isAll ? ' && ' : ' || ')})`;
      }
      if (name === 'not') return this.#condition(first, !wanted);
      if (name === 'is null') {
        const term = this.#tryTerm(first);
        if (term !== undefined) return wanted ? isNull(term) : `!${isNull(term)}`;
      }
      const operator = OPERATORS[name];
      if (operator !== undefined) {
        const compared = this.#compared(first, second);
        if (compared !== undefined) return this.#comparison(name, compared, wanted);
      }
      if (name === 'in') {
        const members = this.#members(args);
        if (members !== undefined) return wanted ? members.truth : members.falsity;
      }
    }
    const boxed = this.#searched(expression) ?? this.#boxedTruth(expression);
    return `(${boxed}) === ${wanted ? 1 : 2}`;
  }

  #comparison(name: string, [left, right]: readonly [Term, Term], wanted: boolean): string {
    const operator = (wanted ? OPERATORS : NEGATED)[name]!;
    const text = `${left.code} ${operator} ${right.code}`;
    if (operator !== '!==') return `(${text})`;
    // NaN (NULL) is unequal to everything, so it must be excluded explicitly.
    const present = [left, right].filter(({ nullable }) => nullable).map(({ code }) => ` && ${code} === ${code}`);
    return `(${text}${present.join('')})`;
  }

  /** Returns both operands in a common numeric form, or undefined if there is none. */
  #compared(left: Expression, right: Expression): readonly [Term, Term] | undefined {
    if (isFixed(left) && isFixed(right)) return undefined;
    if (isFixed(right)) {
      const term = this.#tryTerm(left);
      return term === undefined || term.form.kind === 'place' ? undefined : [term, this.#beside(right, term.form)];
    }
    if (isFixed(left)) {
      const term = this.#tryTerm(right);
      return term === undefined || term.form.kind === 'place' ? undefined : [this.#beside(left, term.form), term];
    }
    const terms = [this.#tryTerm(left), this.#tryTerm(right)] as const;
    if (terms[0] === undefined || terms[1] === undefined) return undefined;
    return this.inOneForm(terms[0], terms[1]);
  }

  /** Converts two terms to a common form. Returns undefined if their numbers are not comparable. */
  inOneForm(left: Term, right: Term): readonly [Term, Term] | undefined {
    const [a, b] = [left.form, right.form];
    if (a.kind === 'place' || b.kind === 'place') return undefined;
    if (a.kind === 'decimal' && b.kind === 'decimal') {
      const scale = Math.max(a.scale, b.scale);
      const terms = [this.#rescaled(left, scale), this.#rescaled(right, scale)] as const;
      return terms[0] === undefined || terms[1] === undefined ? undefined : [terms[0], terms[1]];
    }
    if (a.kind === 'datetime' && b.kind === 'datetime') return a.digits === b.digits ? [left, right] : undefined;
    return a.kind === b.kind ? [left, right] : undefined;
  }

  #rescaled(term: Term, scale: number): Term | undefined {
    const { form } = term;
    if (form.kind !== 'decimal' || form.scale > scale) return undefined;
    if (form.scale === scale) return term;
    const factor = 10 ** (scale - form.scale);
    return this.#exact(`${term.code} * ${factor}`, { kind: 'decimal', scale }, term.nullable, [
      term.least * factor,
      term.greatest * factor,
    ]);
  }

  /** Returns undefined if the result may be too large to be exact. */
  #exact(code: string, form: Form, nullable: boolean, bounds: readonly number[]): Term | undefined {
    const [least, greatest] = [Math.min(...bounds), Math.max(...bounds)];
    if (least < -EXACT || greatest > EXACT) return undefined;
    return { code: `(${code})`, form, nullable, least, greatest };
  }

  /** Encodes a constant expression for comparison with numbers of `form`. */
  #beside(expression: Expression, form: NumberForm): Term {
    const name = this.#constant(expression, `beside ${JSON.stringify(form)}`, () =>
      comparableNumber(form, this.#fixedValue(expression)),
    );
    return { code: name, form, nullable: true, least: Number.NEGATIVE_INFINITY, greatest: Number.POSITIVE_INFINITY };
  }

  #fixedValue(expression: Expression): Datum {
    return compileExpression(expression).evaluateRow(NO_ROW, this.#evaluation);
  }

  /** Compiles IN over a short list of numeric constants. */
  #members(args: readonly Expression[]): { readonly truth: string; readonly falsity: string } | undefined {
    const [value, ...items] = args as [Expression, ...Expression[]];
    if (isFixed(value) || !items.every(isFixed) || items.length > 16) return undefined;
    const term = this.#tryTerm(value);
    if (term === undefined || term.form.kind === 'place') return undefined;
    const { form } = term;
    const codes = items.map((item) => this.#beside(item, form).code);
    return {
      truth: `(${codes.map((code) => `${term.code} === ${code}`).join(' || ')})`,
      falsity: `(${[term.code, ...codes].map((code) => `${code} === ${code}`).join(' && ')} && ${codes
        .map((code) => `${term.code} !== ${code}`)
        .join(' && ')})`,
    };
  }

  // ---- values ---------------------------------------------------------------------------------------------------------

  /** Compiles an expression whose result is used in further computation. It is evaluated unconditionally. */
  term(expression: Expression): Term {
    return this.#bound(this.#tryTerm(expression) ?? this.#boxedTerm(expression, this.#formOf(expression)));
  }

  /** Like `term`, for a result that may also be displayed and must keep its exact digits. */
  value(expression: Expression): Term {
    if (!mayHaveFewerDigits(expression)) return this.term(expression);
    return this.#bound(this.#boxedTerm(expression, { kind: 'place', values: this.#list(expression) }));
  }

  /** Like `term`, for final output, which may be any value of the type. */
  answer(expression: Expression): Term {
    const term = mayHaveFewerDigits(expression) ? undefined : this.#tryTerm(expression);
    if (term !== undefined) return this.#bound(term);
    const isPassing = this.#domainOf(expression) === undefined;
    const values = this.#list(expression, isPassing);
    return this.#bound(this.#boxedTerm(expression, { kind: 'place', values }));
  }

  #bound(term: Term): Term {
    return { ...term, code: this.#writer.bind(term.code) };
  }

  /** Returns undefined if only the engine's function can evaluate the expression. */
  #tryTerm(expression: Expression): Term | undefined {
    switch (expression.kind) {
      case 'column':
        return this.#columns[expression.index]!();
      case 'call':
        return (isFixed(expression) ? this.#fixed(expression) : undefined) ?? this.#tryCall(expression);
      default:
        return this.#fixed(expression);
    }
  }

  #fixed(expression: Expression): Term | undefined {
    const compiled = compileExpression(expression);
    if (!compiled.constant || !compiled.quiet) return undefined;
    const value = this.#fixedValue(expression);
    const form = this.#formOf(expression);
    const name = this.#constant(expression, 'value', () => unboxTo(form)(value));
    if (form.kind === 'place') return { code: name, form, nullable: value === null, ...UNBOUND };
    const number = unboxTo(form)(value);
    return { code: name, form, nullable: value === null, least: number, greatest: number };
  }

  #formOf(expression: Expression): Form {
    return formOf(expression.type, () => this.#list(expression));
  }

  #list(owner: unknown, isPassing = false): ValueList {
    const { state } = this.#writer;
    const slot = state.slot(owner, `list ${this.#scope}`, () => {
      const list = new ValueList(isPassing);
      if (isPassing) state.passing.push(list);
      return list;
    });
    return state.slots[slot] as ValueList;
  }

  #tryCall(call: CallExpression): Term | undefined {
    const { name, args, type } = call;
    switch (name) {
      case '+':
      case '-':
      case '*':
        return this.#arithmetic(name, call);
      case 'to decimal':
      case 'cast':
        return this.#converted(args[0]!, type);
      case 'if':
        return this.#choice([args[0]!], [args[1]!, args[2]!], type);
      case 'case': {
        const conditions = args.filter((_, i) => i % 2 === 0 && i + 1 < args.length);
        const values = args.filter((_, i) => i % 2 === 1 || i + 1 === args.length);
        return this.#choice(conditions, values, type);
      }
      case 'and':
      case 'or':
      case 'not':
      case 'is null':
      case '=':
      case '<>':
      case '<':
      case '<=':
      case '>':
      case '>=': {
        const truth = this.truth(call);
        const code = type.nullable ? `(${truth} ? 1 : ${this.#falsity(call)} ? 0 : NaN)` : `(${truth} ? 1 : 0)`;
        return { code, form: { kind: 'int' }, nullable: type.nullable, least: 0, greatest: 1 };
      }
      default:
        return undefined;
    }
  }

  #arithmetic(operator: string, { args, type }: CallExpression): Term | undefined {
    const operands = args.map((arg) => this.#tryTerm(arg));
    let [left, right] = operands;
    if (left === undefined || right === undefined) return undefined;
    const nullable = left.nullable || right.nullable;
    if (type.class === 'real') {
      if (left.form.kind !== 'real' || right.form.kind !== 'real') return undefined;
      const check = this.#writer.constant('finite', 'check', () => finite);
      const code = `${check}(${left.code} ${operator} ${right.code})`;
      return { code, form: { kind: 'real' }, nullable, ...UNBOUND };
    }
    if (type.class !== 'int' && type.class !== 'decimal') return undefined;
    if (type.class === 'decimal' && operator !== '*') {
      const common = this.inOneForm(left, right);
      if (common === undefined) return undefined;
      [left, right] = common;
    }
    const form = resultForm(type, left.form, right.form, operator);
    if (form === undefined) return undefined;
    const bounds = boundsOf(operator, left, right);
    if (type.unsigned && Math.min(...bounds) < 0) return undefined;
    return this.#exact(`${left.code} ${operator} ${right.code}`, form, nullable, bounds);
  }

  #converted(value: Expression, type: FieldType): Term | undefined {
    const term = this.#tryTerm(value);
    if (term === undefined) return undefined;
    const { form } = term;
    if (form.kind === 'place') {
      // Only the collation changes, which matters to comparisons but not to the value.
      const isSame = value.type.class === 'string' && type.class === 'string' && type.length >= value.type.length;
      return isSame && value.type.collation.charset === type.collation.charset ? term : undefined;
    }
    if (form.kind === 'int' && type.class === 'decimal') return { ...term, form: { kind: 'decimal', scale: 0 } };
    if (form.kind === 'int' && type.class === 'real') return { ...term, form: { kind: 'real' } };
    if (form.kind === 'decimal' && type.class === 'decimal' && type.scale >= form.scale) {
      return value.type.length - value.type.scale <= type.length - type.scale
        ? this.#rescaled(term, type.scale)
        : undefined;
    }
    return undefined;
  }

  #choice(conditions: readonly Expression[], values: readonly Expression[], type: FieldType): Term | undefined {
    const terms = values.map((value) => {
      const term = value.type.class === 'null' ? NULL_TERM : this.#tryTerm(value);
      if (term === undefined || term === NULL_TERM) return term;
      if (type.class === 'decimal') return this.#rescaled(term, computedScaleOf(type));
      return term.form.kind === 'place' || type.class !== value.type.class ? undefined : term;
    });
    if (!terms.every((term) => term !== undefined)) return undefined;
    const form = terms.find((term) => term !== NULL_TERM)?.form;
    if (form === undefined || form.kind === 'place') return undefined;
    if (terms.some((term) => term !== NULL_TERM && JSON.stringify(term.form) !== JSON.stringify(form)))
      return undefined;
    let code = terms[conditions.length]?.code ?? 'NaN';
    for (let i = conditions.length - 1; i >= 0; i--) {
      code = `(${this.truth(conditions[i]!)} ? ${terms[i]!.code} : ${code})`;
    }
    return {
      code,
      form,
      nullable: terms.length === conditions.length || terms.some(({ nullable }) => nullable),
      least: Math.min(...terms.map(({ least }) => least)),
      greatest: Math.max(...terms.map(({ greatest }) => greatest)),
    };
  }

  // ---- the engine's own functions -------------------------------------------------------------------------------------

  /** Compiles LIKE to a search over whole blocks, if the column and pattern allow it. */
  #searched(expression: Expression): string | undefined {
    if (expression.kind !== 'call' || expression.name !== 'like' || expression.args.length !== 2) return undefined;
    const [text, pattern] = expression.args as [Expression, Expression];
    if (text.kind !== 'column' || !isFixed(pattern) || text.type.class !== 'string') return undefined;
    const { form, code } = this.#columns[text.index]!();
    const wanted = this.#fixedValue(pattern);
    const values = form.kind === 'place' ? form.values : undefined;
    if (!(values instanceof TextPlaces) || typeof wanted !== 'string') return undefined;
    const condition = likeCondition(wanted, text.type.collation);
    if (condition === undefined) return undefined;
    const search = this.#constant(expression, 'search', () => new EntryTest(values, condition));
    return `(${search}.truthAt(${code}) || ${this.#boxedTruth(expression)})`;
  }

  /** Returns code that gives 1 for TRUE, 2 for FALSE and 3 for NULL. */
  #boxedTruth(expression: Expression): string {
    return this.#boxed(expression, 'truth', {
      areLasting: true,
      convert: () => (value) => (value === null ? 3 : isTrue(value) ? 1 : 2),
      memory: (size) => new Uint8Array(size),
      remembered: (place, call) => `(${place} || ${call})`,
    });
  }

  #boxedTerm(expression: Expression, form: Form): Term {
    const isPassing = form.kind === 'place' && form.values instanceof ValueList && form.values.isPassing;
    if (!isPassing && !(form.kind === 'place' && this.#domainOf(expression))) this.#writer.state.mayBeUnfit = true;
    const code = this.#boxed(expression, 'number', {
      areLasting: form.kind !== 'place' || !(form.values instanceof ValueList && form.values.isPassing),
      convert: () => unboxTo(form),
      memory: (size) => new Float64Array(size).fill(Number.POSITIVE_INFINITY),
      remembered: (place, call) => {
        const value = this.#writer.name();
        this.#writer.head(`let ${value};`);
        return `((${value} = ${place}) === undefined || ${value} === Infinity ? ${call} : ${value})`;
      },
    });
    return { code, form, nullable: true, ...UNBOUND };
  }

  /** Returns the domain of a pure function's only column, if it is small enough for memoization. */
  #domainOf(expression: Expression): ReturnType<typeof domainOf> {
    const [column, ...others] = compileExpression(expression).columns;
    if (column === undefined || others.length > 0 || !isPure(expression) || isLong(expression.type)) return undefined;
    return domainOf(this.#columns[column]!());
  }

  #boxed(expression: Expression, purpose: string, answers: Answers): string {
    const compiled = compileExpression(expression);
    const terms = compiled.columns.map((column) => this.#columns[column]!());
    const codes = terms.map(({ code }) => code).join(', ');
    const domain = this.#domainOf(expression);
    const make = (evaluation: EvaluationContext): ((...numbers: number[]) => number) =>
      functionOf(expression, terms, answers, evaluation);
    if (domain === undefined) return `${this.#constant(expression, purpose, () => make(this.#evaluation))}(${codes})`;
    const memory = answers.memory(domain.size);
    const name = this.#constant(expression, `${purpose} memory`, () => memory);
    const first = this.#constant(expression, `${purpose} first`, () => domain.first);
    const call = this.#constant(expression, purpose, () => {
      const { evaluation, count } = countWarnings(this.#evaluation);
      const one = remembering(make(evaluation), count, memory, domain.first);
      const convert = answers.convert();
      return withNeighbours(
        { compiled, box: boxOf(terms[0]!.form), convert, memory, one, ...domain },
        this.#evaluation,
      );
    });
    return answers.remembered(`${name}[${codes} - ${first}]`, `${call}(${codes})`);
  }
}

interface Answers {
  /** A number keeps standing for the same value until the loop ends. */
  readonly areLasting: boolean;
  convert(): (value: Datum) => number;
  memory(size: number): Uint8Array | Float64Array;
  /** Returns code that reads the memoized result at `place`, or evaluates `call` if there is none yet. */
  remembered(place: string, call: string): string;
}

const UNBOUND = { least: Number.NEGATIVE_INFINITY, greatest: Number.POSITIVE_INFINITY };

export const NULL_TERM: Term = {
  code: 'NaN',
  form: { kind: 'int' },
  nullable: true,
  least: Number.POSITIVE_INFINITY,
  greatest: Number.NEGATIVE_INFINITY,
};

/** Returns whether results of this type may be too large to memoize. */
function isLong({ class: typeClass, length }: FieldType): boolean {
  return ['string', 'bytes', 'json'].includes(typeClass) && !(length <= MAX_REMEMBERED_LENGTH);
}

/** The functions whose DECIMAL result always has the scale of its type. Others may return an argument unchanged. */
const ALL_DIGITS: ReadonlySet<string> = new Set(['+', '-', '*', '/', '%', 'unary -', 'round', 'cast', 'to decimal']);

function mayHaveFewerDigits(expression: Expression): boolean {
  const { class: typeClass, scale } = expression.type;
  return expression.kind === 'call' && typeClass === 'decimal' && scale > 0 && !ALL_DIGITS.has(expression.name);
}

export function isNull({ code, form, nullable }: Term): string {
  if (!nullable) return 'false';
  return form.kind === 'place' ? `(${code} < 0)` : `(${code} !== ${code})`;
}

/** Returns the range of the term's possible numbers, if there are fewer than `limit`. */
export function domainOf(
  { form, least, greatest }: Term,
  limit = MAX_REMEMBERED,
): { readonly first: number; readonly size: number } | undefined {
  if (form.kind === 'place') {
    const { size } = form.values;
    return size < limit ? { first: NO_PLACE, size: size + 1 } : undefined;
  }
  const size = greatest - least + 1;
  return form.kind !== 'real' && size > 0 && size < limit ? { first: least, size } : undefined;
}

/** Memoizes `compute`. A result that raised a warning is not cached, so that it warns every time. */
function remembering(
  compute: (...numbers: number[]) => number,
  countWarned: () => number,
  memory: Uint8Array | Float64Array,
  first: number,
): (number: number) => number {
  return (number) => {
    const before = countWarned();
    const answer = compute(number);
    // NaN is not a valid array index.
    if (countWarned() === before && number - first >= 0) memory[number - first] = answer;
    return answer;
  };
}

interface Neighbourhood {
  readonly compiled: CompiledExpression;
  readonly box: (number: number) => Datum;
  readonly convert: (value: Datum) => number;
  readonly memory: Uint8Array | Float64Array;
  readonly first: number;
  readonly size: number;
  /** Computes and memoizes the result for one value. */
  one(number: number): number;
}

const NEIGHBOURS_BITS = 6;

/**
 * Memoizes a whole batch of neighbouring values on a miss, because they are likely to be needed and vectorized
 * evaluation is cheaper. If the batch warns or fails, its values are computed one by one on demand.
 */
function withNeighbours(
  { compiled, box, convert, memory, first, size, one }: Neighbourhood,
  base: EvaluationContext,
): (number: number) => number {
  const unknown = memory[0]!;
  const tried = new Uint8Array((size >> NEIGHBOURS_BITS) + 1);
  const [column = 0] = compiled.columns;
  let hasWarned = false;
  const silent = deriveEvaluation(base, {
    hear: () => {
      hasWarned = true;
    },
  });
  const compute = (from: number, to: number): void => {
    hasWarned = false;
    const columns: Vector[] = [];
    const values = Array.from({ length: to - from }, (_, i) => box(first + from + i));
    columns[column] = { kind: 'plain', type: compiled.type, values };
    const found = compiled.evaluate({ length: values.length, columns }, silent).values;
    if (!hasWarned) for (let i = 0; i < values.length; i++) memory[from + i] = convert(found[i]!);
  };
  return (number) => {
    const at = number - first;
    const part = at >> NEIGHBOURS_BITS;
    // NaN is not a valid array index.
    if (!(at >= 0) || tried[part] === 1) return one(number);
    tried[part] = 1;
    try {
      compute(part << NEIGHBOURS_BITS, Math.min(size, (part + 1) << NEIGHBOURS_BITS));
    } catch {
      // The error is raised again if the failing value is actually requested.
    }
    const known = memory[at]!;
    return known === unknown ? one(number) : known;
  };
}

function functionOf(
  expression: Expression,
  terms: readonly Term[],
  answers: Answers,
  evaluation: EvaluationContext,
): (...numbers: number[]) => number {
  const convert = answers.convert();
  const { columns, evaluateRow } = compileExpression(expression);
  const boxes = terms.map(({ form }) => boxOf(form));
  const row: Datum[] = new Array<Datum>((columns.at(-1) ?? -1) + 1).fill(null);
  const [column = 0] = columns;
  const [box] = boxes;
  if (terms.length === 1) {
    const mayRemember = answers.areLasting && isPure(expression);
    const compute = mayRemember ? throughInnerFunction(expression, convert, evaluation) : undefined;
    if (compute !== undefined) {
      return (number) => {
        row[column] = box!(number);
        return compute(row);
      };
    }
    return (number) => {
      row[column] = box!(number);
      return convert(evaluateRow(row, evaluation));
    };
  }
  return (...numbers) => {
    for (let i = 0; i < numbers.length; i++) row[columns[i]!] = boxes[i]!(numbers[i]!);
    return convert(evaluateRow(row, evaluation));
  };
}

function isTrue(value: Datum): boolean {
  if (typeof value === 'object' && value !== null && 'coefficient' in value) return value.coefficient !== 0;
  return value !== 0;
}

/** DOUBLE overflow is a SQL error, which the engine's function raises after the fallback. */
function finite(value: number): number {
  if (value === Number.POSITIVE_INFINITY || value === Number.NEGATIVE_INFINITY)
    throw new Unfit('a DOUBLE out of range');
  return value;
}

function resultForm(type: FieldType, left: Form, right: Form, operator: string): Form | undefined {
  if (type.class === 'int') return left.kind === 'int' && right.kind === 'int' ? { kind: 'int' } : undefined;
  if (left.kind !== 'decimal' || right.kind !== 'decimal') return undefined;
  const scale = operator === '*' ? left.scale + right.scale : left.scale;
  return scale === computedScaleOf(type) ? { kind: 'decimal', scale } : undefined;
}

function boundsOf(operator: string, left: Term, right: Term): readonly number[] {
  switch (operator) {
    case '+':
      return [left.least + right.least, left.greatest + right.greatest];
    case '-':
      return [left.least - right.greatest, left.greatest - right.least];
    default:
      return [left.least, left.greatest].flatMap((a) => [a * right.least, a * right.greatest]);
  }
}
