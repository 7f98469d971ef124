/**
 * Expands the placeholders that stand for more than one value, in the forms that mysql2's `query` accepts. Values stay
 * parameters of a prepared statement, and only quoted identifiers become SQL text.
 *
 * Unlike in mysql2, the position of a placeholder decides whether an array or object is expanded. One from a request
 * can therefore not change the meaning of `WHERE name = ?`.
 */

import { quoteIdentifier } from '../parser/index.ts';
import type { Parameter } from './api.ts';
import { ArgumentError, SqlError } from './errors.ts';
import { builtInTypeOf, type CapturedParameter, captureParameter } from './parameters.ts';
import { type PlaceholderSite, placeholderSites, type SqlList } from './placeholder-sites.ts';

export interface ExpandedSql {
  readonly text: string;
  readonly values: readonly CapturedParameter[];
  /** The index of an array that was expanded, although the caller may have meant one value. */
  readonly doubtfulArray: number | undefined;
}

/** These lists take any number of items of the same meaning. */
const VARIADIC_LIST = /^(IN|LIMIT|FIELD|ELT|CONCAT|CONCAT_WS|GREATEST|LEAST|INTERVAL|MAKE_SET|CHAR|JSON_ARRAY)$/;
/** These functions take JSON paths after their first arguments. */
const PATH_FUNCTION = /^JSON_(EXTRACT|REMOVE|CONTAINS_PATH)$/;
/** An array may be all arguments of these functions. As one of several, it would shift or hide the others. */
const ALL_ARGUMENTS_FUNCTION = /^(COALESCE|JSON_OBJECT)$/;
/** An array in these places can only be meant as a JSON document or a vector. OF belongs to MEMBER OF. */
const DOCUMENT_FUNCTION = /^(JSON_|VEC_|OF$|DISTANCE$)|VECTOR/;
/** These errors report a wrong number of columns, operands or arguments. */
const ITEM_COUNT_ERRORS: ReadonlySet<number> = new Set([1136, 1241, 1318, 1582]);
const SPACE = 0x20;

function arrayError(index: number, options?: ErrorOptions): ArgumentError {
  const advice = 'pass JSON.stringify(array) for JSON, or a Float32Array for a vector';
  return new ArgumentError(`parameter ${index + 1} is an array, but a list does not fit there; ${advice}`, options);
}

/** Replaces an error that the expansion of an array has caused with one that names the array. */
export function explainArrayError(error: unknown, doubtfulArray: number | undefined): unknown {
  const isCause = doubtfulArray !== undefined && error instanceof SqlError && ITEM_COUNT_ERRORS.has(error.errno);
  return isCause ? arrayError(doubtfulArray, { cause: error }) : error;
}

export function checkParameterCount(expected: number, given: number): void {
  if (expected !== given)
    throw new ArgumentError(`the statement has ${expected} parameters, ${given} values were given`);
}

function isRecord(value: unknown): value is Readonly<Record<string, unknown>> {
  return typeof value === 'object' && builtInTypeOf(value) === 'Object';
}

function isContainer(value: unknown): boolean {
  return Array.isArray(value) || isRecord(value);
}

function qualifiedName(name: unknown): string {
  if (typeof name !== 'string') throw new ArgumentError('?? takes a name, or an array of names');
  return name.split('.').map(quoteIdentifier).join('.');
}

/** Returns whether the array can be expanded without the risk that one value silently turns into another. */
function fitsList({ name, items }: SqlList, array: readonly Parameter[]): boolean {
  if (VARIADIC_LIST.test(name)) return true;
  if (PATH_FUNCTION.test(name)) return array.every((path) => typeof path === 'string' && path.startsWith('$'));
  if (ALL_ARGUMENTS_FUNCTION.test(name)) return items === 1;
  if (DOCUMENT_FUNCTION.test(name)) return false;
  return array.length > 1 || (items === 1 && (name === 'VALUES' || name === 'CALL') && !isContainer(array[0]));
}

class Expansion {
  readonly #sql: Buffer;
  readonly #values: CapturedParameter[] = [];
  #doubtfulArray: number | undefined;

  constructor(sql: string) {
    this.#sql = Buffer.from(sql);
  }

  expand(parameters: readonly Parameter[]): ExpandedSql {
    const sites = placeholderSites(this.#sql);
    checkParameterCount(sites.length, parameters.length);
    let text = '';
    let from = 0;
    for (const [i, site] of sites.entries()) {
      const replacement = this.#placeholder(site, parameters[i], i);
      text += this.#sql.toString('utf8', from, site.start) + replacement;
      from = site.end;
    }
    return { text: text + this.#sql.toString('utf8', from), values: this.#values, doubtfulArray: this.#doubtfulArray };
  }

  #placeholder(site: PlaceholderSite, value: Parameter, index: number): string {
    const { kind, list } = site;
    if (kind === 'identifier') return (Array.isArray(value) ? value : [value]).map(qualifiedName).join(', ');
    if (kind === 'assignments' && isRecord(value)) return this.#assignments(value);
    if (!Array.isArray(value)) return this.#value(value);
    if (kind === 'rows') return this.#rows(value, 'VALUES ?');
    if (kind !== 'item' || !fitsList(list, value)) throw arrayError(index);
    if (value.length === 0) return this.#emptyList(site, index);
    if (list.name === 'IN' && value.some(Array.isArray)) {
      this.#doubtfulArray ??= index;
      return this.#rows(value, '(a, b) IN (?)');
    }
    if (!VARIADIC_LIST.test(list.name)) this.#doubtfulArray ??= index;
    return this.#list(value);
  }

  #value(value: Parameter): string {
    this.#values.push(captureParameter(value));
    return '?';
  }

  #list(values: readonly Parameter[]): string {
    return Array.from(values, (value) => this.#value(value)).join(',');
  }

  #rows(rows: readonly Parameter[], form: string): string {
    const dense = [...rows];
    if (dense.length === 0 || !dense.every((row): row is Parameter[] => Array.isArray(row) && row.length > 0))
      throw new ArgumentError(`${form} takes an array of one or more rows, each of which is an array of values`);
    return dense.map((row) => `(${this.#list(row)})`).join(',');
  }

  #assignments(record: Readonly<Record<string, unknown>>): string {
    const entries = Object.entries(record);
    if (entries.length === 0) throw new ArgumentError('SET ? takes an object with at least one column');
    return entries.map(([name, value]) => `${qualifiedName(name)} = ${this.#value(value)}`).join(', ');
  }

  #emptyList({ list, commaBefore, commaAfter }: PlaceholderSite, index: number): string {
    // These functions need an argument, and a NULL at the end does not change their result.
    if (/^(FIELD|ELT|CONCAT_WS|COALESCE)$/.test(list.name) && commaAfter === undefined) return 'NULL';
    if (list.name !== 'IN' && list.name !== 'JSON_ARRAY') throw arrayError(index);
    const comma = [commaBefore, commaAfter].find((at) => at !== undefined && this.#sql[at] !== SPACE);
    if (comma !== undefined) this.#sql[comma] = SPACE;
    if (comma !== undefined || list.name !== 'IN') return '';
    // SQL has no empty list. With a NULL in its place, NOT IN would match nothing either.
    return `SELECT ${new Array(list.width).fill('NULL').join(',')} FROM DUAL WHERE FALSE`;
  }
}

export function expandPlaceholders(sql: string, parameters: readonly Parameter[]): ExpandedSql {
  if (parameters.some(isContainer) || (parameters.length > 0 && sql.includes('??')))
    return new Expansion(sql).expand(parameters);
  return { text: sql, values: [...parameters].map(captureParameter), doubtfulArray: undefined };
}
