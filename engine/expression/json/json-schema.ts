/**
 * A JSON Schema (draft 4) validator that behaves like MySQL's. It reports the first failed requirement, visiting values
 * in document order and children before their parent. Patterns are MySQL regular expressions, and an invalid pattern is
 * ignored.
 */

import { tryOr } from '../../../base/index.ts';
import { sqlErrors } from '../../errors/sql-errors.ts';
import { Decimal } from '../../types/decimal.ts';
import { isJsonArray, isJsonObject, type JsonArray, type JsonNode, type JsonObject } from '../../types/json.ts';
import type { Limits } from '../regex/machine.ts';
import { Regex } from '../regex/regex.ts';
import { codePointLength } from '../text/code-points.ts';
import { compareJson } from './compare-json.ts';

export interface SchemaFailure {
  readonly keyword: string;
  /** JSON pointers, such as #/properties/a. */
  readonly schema: string;
  readonly document: string;
}

/** A subschema and its JSON pointer. */
interface SchemaLocation {
  readonly schema: JsonObject;
  readonly at: string;
}

const EMPTY_SCHEMA: SchemaLocation = { schema: new Map(), at: '#' };
const REGEX_FLAGS = { ignoreCase: false, multiline: false, dotAll: false, unixLines: false, comments: false };
/** How many of the subschemas must be satisfied for each keyword. */
const COMBINATOR_KEYWORDS: readonly (readonly [string, (valid: number, all: number) => boolean])[] = [
  ['allOf', (valid, all) => valid === all],
  ['anyOf', (valid) => valid > 0],
  ['oneOf', (valid) => valid === 1],
];
/** Bounds a chain of `$ref`, which may be cyclic. */
const MAX_REFERENCES = 100;

function escapeJsonPointer(key: string): string {
  return key.replaceAll('~', '~0').replaceAll('/', '~1');
}

function numberOf(node: JsonNode | undefined): number | undefined {
  if (typeof node === 'bigint' || typeof node === 'number') return Number(node);
  return node instanceof Decimal ? node.toNumber() : undefined;
}

function countOf(node: JsonNode | undefined): number | undefined {
  return typeof node === 'bigint' && node >= 0n ? Number(node) : undefined;
}

function isType(node: JsonNode, type: JsonNode): boolean {
  switch (type) {
    case 'null':
      return node === null;
    case 'boolean':
      return typeof node === 'boolean';
    case 'integer':
      return typeof node === 'bigint';
    case 'number':
      return numberOf(node) !== undefined;
    case 'object':
      return isJsonObject(node);
    case 'array':
      return isJsonArray(node);
    case 'string':
      return typeof node === 'string' || (node !== null && typeof node === 'object' && 'kind' in node);
    default:
      return false;
  }
}

function isMultiple(node: JsonNode, factor: JsonNode): boolean {
  if (typeof node === 'bigint' && typeof factor === 'bigint') return factor === 0n || node % factor === 0n;
  const [value, step] = [Math.abs(numberOf(node) ?? 0), Math.abs(numberOf(factor) ?? 0)];
  return step === 0 || value - Math.floor(value / step) * step <= 0;
}

export class JsonSchema {
  readonly #root: JsonObject;
  readonly #patterns = new Map<string, Regex | undefined>();
  /**
   * Memoized results of `$ref` targets for each document location. References may be cyclic, and may fan out
   * exponentially.
   */
  readonly #referenceResultCache = new Map<string, SchemaFailure | undefined>();
  #regexLimits: () => Limits = () => ({ ticks: 0, stackBytes: 0 });

  /** Throws error 1235 for a reference to another document. */
  constructor(root: JsonObject) {
    this.#root = root;
    refuseRemoteReferences(root);
  }

  /** Returns the first failure, or undefined if the document is valid. */
  firstValidationFailure(document: JsonNode, limits: () => Limits): SchemaFailure | undefined {
    this.#regexLimits = limits;
    this.#referenceResultCache.clear();
    return this.#check(document, '#', { schema: this.#root, at: '#' });
  }

  #isValid(node: JsonNode, place: SchemaLocation): boolean {
    return this.#check(node, '#', place) === undefined;
  }

  #matches(pattern: string, text: string): boolean | undefined {
    if (!this.#patterns.has(pattern)) this.#patterns.set(pattern, regexOf(pattern));
    const regex = this.#patterns.get(pattern);
    return regex && regex.search(text, this.#regexLimits).find(0) !== undefined;
  }

  #check(node: JsonNode, document: string, given: SchemaLocation): SchemaFailure | undefined {
    const place = this.#resolveReferences(given);
    if (place === given) return this.#findFailure(node, document, place);
    const key = `${document} ${place.at}`;
    if (!this.#referenceResultCache.has(key)) {
      this.#referenceResultCache.set(key, undefined);
      this.#referenceResultCache.set(key, this.#findFailure(node, document, place));
    }
    return this.#referenceResultCache.get(key);
  }

  #findFailure(node: JsonNode, document: string, place: SchemaLocation): SchemaFailure | undefined {
    const { schema, at } = place;
    const failed = (keyword: string): SchemaFailure => ({ keyword, schema: at, document });
    const type = schema.get('type');
    if (typeof type === 'string' && !isType(node, type)) return failed('type');
    if (isJsonArray(type) && !type.some((each) => isType(node, each))) return failed('type');
    const inside = isJsonObject(node)
      ? this.#checkObject(node, document, place)
      : isJsonArray(node)
        ? this.#checkArray(node, document, place)
        : undefined;
    const keyword = inside ?? this.#failingScalarKeyword(node, schema) ?? this.#failingCombinator(node, place);
    return typeof keyword === 'string' ? failed(keyword) : keyword;
  }

  #resolveReferences(given: SchemaLocation): SchemaLocation {
    let place = given;
    for (let i = 0; i < MAX_REFERENCES; i++) {
      const reference = place.schema.get('$ref');
      if (typeof reference !== 'string') return place;
      let target: JsonNode | undefined = this.#root;
      for (const part of decodeURIComponent(reference).split('/').slice(1)) {
        const key = part.replaceAll('~1', '/').replaceAll('~0', '~');
        if (isJsonObject(target)) target = target.get(key);
        else target = isJsonArray(target) ? target[Number(key)] : undefined;
      }
      if (!isJsonObject(target)) return EMPTY_SCHEMA;
      place = { schema: target, at: reference };
    }
    return EMPTY_SCHEMA;
  }

  /** Checks the keywords for numbers and strings, and returns the one that fails. */
  #failingScalarKeyword(node: JsonNode, schema: JsonObject): string | undefined {
    const number = numberOf(node);
    if (number !== undefined) {
      const [least, most, factor] = ['minimum', 'maximum', 'multipleOf'].map((name) => schema.get(name));
      const [low, high] = [least, most].map((limit) =>
        numberOf(limit) === undefined ? undefined : compareJson(node, limit as JsonNode),
      );
      if (low !== undefined && (low < 0 || (low === 0 && schema.get('exclusiveMinimum') === true))) return 'minimum';
      if (high !== undefined && (high > 0 || (high === 0 && schema.get('exclusiveMaximum') === true))) return 'maximum';
      return factor !== undefined && numberOf(factor) !== undefined && !isMultiple(node, factor)
        ? 'multipleOf'
        : undefined;
    }
    if (typeof node !== 'string') return undefined;
    const [least, most] = [countOf(schema.get('minLength')), countOf(schema.get('maxLength'))];
    if (least !== undefined && codePointLength(node) < least) return 'minLength';
    if (most !== undefined && codePointLength(node) > most) return 'maxLength';
    const pattern = schema.get('pattern');
    return typeof pattern === 'string' && this.#matches(pattern, node) === false ? 'pattern' : undefined;
  }

  #failingCombinator(node: JsonNode, { schema, at }: SchemaLocation): string | undefined {
    const values = schema.get('enum');
    if (isJsonArray(values) && !values.some((value) => compareJson(value, node) === 0)) return 'enum';
    for (const [keyword, isEnough] of COMBINATOR_KEYWORDS) {
      const list = schema.get(keyword);
      if (!isJsonArray(list)) continue;
      const valid = list.filter(
        (each, i) => !isJsonObject(each) || this.#isValid(node, { schema: each, at: `${at}/${keyword}/${i}` }),
      );
      if (!isEnough(valid.length, list.length)) return keyword;
    }
    const not = schema.get('not');
    return isJsonObject(not) && this.#isValid(node, { schema: not, at: `${at}/not` }) ? 'not' : undefined;
  }

  #checkArray(node: JsonArray, document: string, { schema, at }: SchemaLocation): SchemaFailure | string | undefined {
    const [items, others] = [schema.get('items'), schema.get('additionalItems')];
    for (const [i, item] of node.entries()) {
      const own = `${document}/${i}`;
      let place = EMPTY_SCHEMA;
      if (isJsonObject(items)) place = { schema: items, at: `${at}/items` };
      else if (isJsonArray(items)) {
        const one = items[i];
        if (one !== undefined) place = isJsonObject(one) ? { schema: one, at: `${at}/items/${i}` } : EMPTY_SCHEMA;
        else if (others === false) return { keyword: 'additionalItems', schema: at, document: own };
        else if (isJsonObject(others)) place = { schema: others, at: `${at}/additionalItems` };
      }
      const failure = this.#check(item, own, place);
      if (failure !== undefined) return failure;
      if (schema.get('uniqueItems') === true && node.slice(0, i).some((before) => compareJson(before, item) === 0))
        return { keyword: 'uniqueItems', schema: at, document: own };
    }
    const [least, most] = [countOf(schema.get('minItems')), countOf(schema.get('maxItems'))];
    if (least !== undefined && node.length < least) return 'minItems';
    return most !== undefined && node.length > most ? 'maxItems' : undefined;
  }

  #checkObject(node: JsonObject, document: string, place: SchemaLocation): SchemaFailure | string | undefined {
    const { schema, at } = place;
    for (const [key, value] of node) {
      const failure = this.#checkMember(key, value, `${document}/${escapeJsonPointer(key)}`, place);
      if (failure !== undefined) return failure;
    }
    const required = schema.get('required');
    if (isJsonArray(required) && !required.every((name) => node.has(String(name)))) return 'required';
    const [least, most] = [countOf(schema.get('minProperties')), countOf(schema.get('maxProperties'))];
    if (least !== undefined && node.size < least) return 'minProperties';
    if (most !== undefined && node.size > most) return 'maxProperties';
    const dependencies = schema.get('dependencies');
    if (!isJsonObject(dependencies)) return undefined;
    for (const [name, needed] of dependencies) {
      if (!node.has(name)) continue;
      const isMet = isJsonArray(needed)
        ? needed.every((other) => node.has(String(other)))
        : !isJsonObject(needed) ||
          this.#isValid(node, { schema: needed, at: `${at}/dependencies/${escapeJsonPointer(name)}` });
      if (!isMet) return 'dependencies';
    }
    return undefined;
  }

  /** Checks a member against the schema for its name and against those of all patterns that its name matches. */
  #checkMember(
    key: string,
    value: JsonNode,
    document: string,
    { schema, at }: SchemaLocation,
  ): SchemaFailure | undefined {
    const byPattern = this.#patternSchemas(key, schema);
    const own = declaredPropertySchema(key, { schema, at });
    const others = schema.get('additionalProperties');
    let place = own;
    if (own === undefined && isJsonObject(others)) place = { schema: others, at: `${at}/additionalProperties` };
    if (byPattern.length === 0) {
      if (place !== undefined) return this.#check(value, document, place);
      return others === false ? { keyword: 'additionalProperties', schema: at, document } : undefined;
    }
    const matchesAll = byPattern.every((each) => this.#isValid(value, { schema: each, at }));
    const isOwnValid = place === undefined || this.#isValid(value, place);
    const isValid = own === undefined && place !== undefined ? matchesAll || isOwnValid : matchesAll && isOwnValid;
    return isValid ? undefined : { keyword: 'patternProperties', schema: '#', document };
  }

  #patternSchemas(key: string, schema: JsonObject): readonly JsonObject[] {
    const patterns = schema.get('patternProperties');
    if (!isJsonObject(patterns)) return [];
    return [...patterns].flatMap(([pattern, each]) =>
      isJsonObject(each) && this.#matches(pattern, key) === true ? [each] : [],
    );
  }
}

/** Returns the schema of a declared property. Names listed in `required` or `dependencies` count as declared too. */
function declaredPropertySchema(key: string, { schema, at }: SchemaLocation): SchemaLocation | undefined {
  const [properties, required, dependencies] = ['properties', 'required', 'dependencies'].map((name) =>
    schema.get(name),
  );
  const own = isJsonObject(properties) ? properties.get(key) : undefined;
  if (own !== undefined)
    return isJsonObject(own) ? { schema: own, at: `${at}/properties/${escapeJsonPointer(key)}` } : EMPTY_SCHEMA;
  const isRequired = isJsonArray(required) && required.includes(key);
  const isDepended = isJsonObject(dependencies) && dependencies.has(key);
  return isRequired || isDepended ? EMPTY_SCHEMA : undefined;
}

function regexOf(pattern: string): Regex | undefined {
  return tryOr(undefined, () => new Regex(pattern, REGEX_FLAGS));
}

function refuseRemoteReferences(node: JsonNode): void {
  if (isJsonArray(node)) for (const each of node) refuseRemoteReferences(each);
  if (!isJsonObject(node)) return;
  const reference = node.get('$ref');
  if (typeof reference === 'string' && !reference.startsWith('#'))
    throw sqlErrors.notSupportedYet('references in JSON Schema');
  for (const each of node.values()) refuseRemoteReferences(each);
}
