/**
 * The JSON functions that search and inspect documents: JSON_EXTRACT, ->, ->>, JSON_CONTAINS, JSON_SEARCH and others.
 */

import { pushAll } from '../../../base/index.ts';
import type { Collation } from '../../charset/collation.ts';
import { binaryCollation } from '../../charset/collations.ts';
import { mysqlJsonSize } from '../../encoding/json-mysql-binary.ts';
import { sqlErrors } from '../../errors/sql-errors.ts';
import { type Datum, INT64_MAX } from '../../types/datum.ts';
import { Decimal } from '../../types/decimal.ts';
import {
  isJsonArray,
  isJsonObject,
  Json,
  type JsonNode,
  type JsonOpaque,
  type JsonTemporal,
} from '../../types/json.ts';
import { jsonText, opaqueText, temporalText } from '../../types/json-text.ts';
import { coercibilityOf } from '../collation-aggregation.ts';
import { type FunctionDefinition, immutableUnary, type ResolvedResultType } from '../definition.ts';
import { callOf, type Expression } from '../expression.ts';
import { type JsonPath, locateJson, selectJson, selectOne } from '../json/json-path.ts';
import { parseJsonText, tryParseJson } from '../json/parse-json.ts';
import { prettyJson } from '../json/pretty-json.ts';
import { containsJson, isMemberOf, jsonDepth, jsonLength, overlapsJson, searchStrings } from '../json/search-json.ts';
import { textLength, UNKNOWN_LENGTH, widestIntegerType } from '../result-types.ts';
import {
  defineTextRefusal,
  JSON_RESULT,
  type JsonArgumentRole,
  type JsonArguments,
  jsonFunction,
  jsonTextResult,
  requireText,
  toJsonDatum,
  unaryJsonFunction,
} from './json-arguments.ts';
import { jsonValue } from './json-value.ts';
import { likeMatcher } from './like.ts';
import { isTextual } from './type-groups.ts';

const BIGINT_RESULT = (): ResolvedResultType => ({ type: widestIntegerType() });
const TYPE_NAME_LENGTH = 17;

const documentAndPathRoles = (index: number): JsonArgumentRole => (index === 0 ? 'document' : 'path');
const jsonContainsArgumentRole = (index: number): JsonArgumentRole => (index < 2 ? 'document' : 'path');

/** Returns the text of a JSON value, with a string unquoted. */
function unquotedText(node: JsonNode): string {
  if (typeof node === 'string') return node;
  if (node === null || typeof node !== 'object') return jsonText(node);
  if (node instanceof Decimal || isJsonArray(node) || isJsonObject(node)) return jsonText(node);
  const leaf: JsonTemporal | JsonOpaque = node;
  return leaf.kind === 'opaque' ? opaqueText(leaf) : temporalText(leaf);
}

/** With several paths, or with wildcards, the result is an array of all matches. */
function extract(args: JsonArguments): Datum {
  const root = args.node(0) as JsonNode;
  if (args.count === 2) {
    const path = args.path(1) as JsonPath;
    if (!path.isMulti) return toJsonDatum(selectOne(root, path.legs, path.legs.length));
  }
  const found: JsonNode[] = [];
  for (let i = 1; i < args.count; i++) pushAll(found, selectJson(root, args.path(i) as JsonPath));
  return found.length === 0 ? null : new Json(found);
}

const jsonExtract = jsonFunction({
  name: 'json_extract',
  minArgs: 2,
  role: documentAndPathRoles,
  result: JSON_RESULT,
  evaluate: extract,
});

const unquotedResult = ([arg]: readonly Expression[]): ResolvedResultType => jsonTextResult(textLength(arg!.type));
const jsonUnquote = unaryJsonFunction('json_unquote', 'value', unquotedResult, unquotedText);

const jsonUnquoteText: FunctionDefinition = {
  ...jsonUnquote,
  resolve: (args, options) => {
    if (args[0]!.type.class === 'json') return jsonUnquote.resolve(args, options);
    return unquoteOfText.resolve([requireText(args[0]!, 'json_unquote')], options);
  },
};

/** Text in double quotes is read as a JSON string; other text stays as it is. */
const unquoteOfText = unaryJsonFunction('json_unquote text', 'text', unquotedResult, (node) => {
  const text = node as string;
  if (text.length < 2 || !text.startsWith('"') || !text.endsWith('"')) return text;
  return unquotedText(parseJsonText(text, 1, 'json_unquote'));
});

/** `column->>path`: JSON_UNQUOTE(JSON_EXTRACT(column, path)). */
const unquotingArrowOperator: FunctionDefinition = {
  ...jsonExtract,
  name: '->>',
  maxArgs: 2,
  resolve: (args, options) => jsonUnquote.resolve([jsonExtract.resolve(args, options)], options),
};

function typeName(node: JsonNode): string {
  if (node === null) return 'NULL';
  switch (typeof node) {
    case 'boolean':
      return 'BOOLEAN';
    case 'bigint':
      return node > INT64_MAX ? 'UNSIGNED INTEGER' : 'INTEGER';
    case 'number':
      return 'DOUBLE';
    case 'string':
      return 'STRING';
    default:
      break;
  }
  if (node instanceof Decimal) return 'DECIMAL';
  if (isJsonArray(node)) return 'ARRAY';
  if (isJsonObject(node)) return 'OBJECT';
  if (node.kind !== 'opaque') return node.kind === 'timestamp' ? 'DATETIME' : node.kind.toUpperCase();
  return node.fieldType === 16 ? 'BIT' : node.fieldType >= 249 && node.fieldType <= 254 ? 'BLOB' : 'OPAQUE';
}

/**
 * Returns the value at an optional path, or undefined if there is none. Throws error 3149 for a path with wildcards.
 */
function valueAtPath(root: JsonNode | undefined, path: JsonPath | undefined): JsonNode | undefined {
  if (path === undefined || root === undefined) return root;
  if (path.isMulti) throw sqlErrors.invalidJsonPathWildcard();
  return selectOne(root, path.legs, path.legs.length);
}

const jsonLengthFunction = jsonFunction({
  name: 'json_length',
  minArgs: 1,
  maxArgs: 2,
  role: documentAndPathRoles,
  result: BIGINT_RESULT,
  evaluate: (args) => {
    const path = args.path(1);
    if (path?.isMulti === true) return selectJson(args.node(0) as JsonNode, path).length || null;
    const node = valueAtPath(args.node(0), path);
    return node === undefined ? null : jsonLength(node);
  },
});

const jsonKeys = jsonFunction({
  name: 'json_keys',
  minArgs: 1,
  maxArgs: 2,
  role: documentAndPathRoles,
  result: JSON_RESULT,
  evaluate: (args) => {
    const path = args.path(1);
    const node = valueAtPath(args.node(0), path);
    // In JSON_KEYS, [0] does not auto-wrap a value that is not an array.
    if (path !== undefined && endsInAutowrappedElement(args.node(0) as JsonNode, path)) return null;
    return isJsonObject(node) ? new Json([...node.keys()]) : null;
  },
});

function endsInAutowrappedElement(root: JsonNode, path: JsonPath): boolean {
  return path.legs.some((leg, i) => {
    const parent = leg.kind === 'cell' ? selectOne(root, path.legs, i) : undefined;
    return parent !== undefined && !isJsonArray(parent);
  });
}

const jsonContains = jsonFunction({
  name: 'json_contains',
  minArgs: 2,
  maxArgs: 3,
  role: jsonContainsArgumentRole,
  result: BIGINT_RESULT,
  evaluate: (args) => {
    const target = valueAtPath(args.node(0), args.path(2));
    if (target === undefined) return null;
    return containsJson(target, args.node(1) as JsonNode) ? 1 : 0;
  },
});

const jsonOverlaps = jsonFunction({
  name: 'json_overlaps',
  minArgs: 2,
  maxArgs: 2,
  role: () => 'document',
  result: BIGINT_RESULT,
  evaluate: (args) => (overlapsJson(args.node(0) as JsonNode, args.node(1) as JsonNode) ? 1 : 0),
});

/** `value MEMBER OF (array)`. */
const memberOf = jsonFunction({
  name: 'member of',
  minArgs: 2,
  maxArgs: 2,
  role: (index) => (index === 0 ? 'value' : 'document'),
  result: BIGINT_RESULT,
  evaluate: (args) => (isMemberOf(args.node(0) as JsonNode, args.node(1) as JsonNode) ? 1 : 0),
});

/** Parses 'one' or 'all', and throws error 3154 for anything else. */
function parseOneOrAll(text: string, functionName: string): boolean {
  const word = text.toLowerCase();
  if (word !== 'one' && word !== 'all') throw sqlErrors.jsonBadOneOrAllArg(functionName);
  return word === 'all';
}

const jsonContainsPath = jsonFunction({
  name: 'json_contains_path',
  minArgs: 3,
  role: (index) => (index === 0 ? 'document' : index === 1 ? 'text' : 'path'),
  result: BIGINT_RESULT,
  evaluate: (args) => {
    const all = parseOneOrAll(args.text(1) as string, 'json_contains_path');
    for (let i = 2; i < args.count; i++) {
      const present = selectJson(args.node(0) as JsonNode, args.path(i) as JsonPath).length > 0;
      if (present !== all) return all ? 0 : 1;
    }
    return all ? 1 : 0;
  },
});

/** JSON_SEARCH(document, one | all, pattern [, escape [, path …]]): the paths of matching strings. */
const jsonSearch = jsonFunction({
  name: 'json_search',
  minArgs: 3,
  role: (index) => (index === 0 ? 'document' : index < 4 ? 'text' : 'path'),
  result: JSON_RESULT,
  acceptsNull: true,
  evaluate: (args, _context, call) => {
    if (args.hasNull(0, 3) || args.hasNull(4)) return null;
    const all = parseOneOrAll(args.text(1) as string, 'json_search');
    const escapeCharacter = args.text(3) || '\\';
    if ([...escapeCharacter].length > 1) throw sqlErrors.wrongArguments('ESCAPE');
    const found = new Set<string>();
    const add = (location: string): boolean => {
      found.add(location);
      return all;
    };
    const matches = likeMatcher(args.text(2) as string, escapeCharacter, searchCollation(call.args[2] as Expression));
    searchUnderPaths(args, matches, add);
    const [first] = found;
    if (first === undefined) return null;
    return new Json(found.size === 1 ? first : [...found]);
  },
});

/**
 * The strings of a document compare as binary, unless the pattern is less coercible than a literal and imposes its
 * collation.
 */
function searchCollation(converted: Expression): Collation {
  // A pattern in another character set has been cast to that of JSON.
  const isCast = converted.kind === 'call' && converted.name === 'cast' && converted.coercibility === undefined;
  const source = isCast ? converted.args[0] : undefined;
  const pattern = source !== undefined && isTextual(source.type.class) ? source : converted;
  return coercibilityOf(pattern) < 4 ? pattern.type.collation : binaryCollation;
}

function searchUnderPaths(args: JsonArguments, matches: (text: string) => boolean, add: (at: string) => boolean): void {
  const root = args.node(0) as JsonNode;
  if (args.count <= 4) {
    searchStrings(root, '$', matches, add);
    return;
  }
  for (let i = 4; i < args.count; i++) {
    for (const [location, node] of locateJson(root, args.path(i) as JsonPath)) {
      if (!searchStrings(node, `$${location}`, matches, add)) return;
    }
  }
}

/** JSON_VALID parses strings. It returns 1 for JSON values and 0 for all other types. */
const jsonValid = immutableUnary('json_valid', {
  quiet: true,
  resolve: (arg) => callOf('json_valid', [arg], widestIntegerType()),
  bind: (call) => {
    const { class: typeClass } = call.args[0]!.type;
    if (typeClass !== 'string') return () => (typeClass === 'json' ? 1 : 0);
    return (context, text: string) => (tryParseJson(text, context.memory) === undefined ? 0 : 1);
  },
});

export const jsonReadFunctions: readonly FunctionDefinition[] = [
  jsonExtract,
  { ...jsonExtract, name: '->', maxArgs: 2 },
  unquotingArrowOperator,
  jsonUnquoteText,
  defineTextRefusal('json_unquote'),
  unquoteOfText,
  jsonValue,
  unaryJsonFunction('json_type', 'document', () => jsonTextResult(TYPE_NAME_LENGTH), typeName),
  jsonLengthFunction,
  unaryJsonFunction('json_depth', 'document', BIGINT_RESULT, jsonDepth),
  jsonKeys,
  jsonContains,
  jsonContainsPath,
  jsonOverlaps,
  memberOf,
  jsonSearch,
  jsonValid,
  unaryJsonFunction('json_pretty', 'document', () => jsonTextResult(UNKNOWN_LENGTH), prettyJson),
  unaryJsonFunction('json_storage_size', 'document', BIGINT_RESULT, (node) => mysqlJsonSize(new Json(node))),
  unaryJsonFunction('json_storage_free', 'document', BIGINT_RESULT, () => 0),
];
