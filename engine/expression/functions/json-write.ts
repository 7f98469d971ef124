/** The JSON functions that create and modify documents, such as JSON_OBJECT, JSON_SET and JSON_MERGE_PATCH. */

import { sqlErrors } from '../../errors/sql-errors.ts';
import type { Datum } from '../../types/datum.ts';
import { Json, type JsonNode, jsonObject } from '../../types/json.ts';
import { quoteJson } from '../../types/json-text.ts';
import type { FunctionDefinition, ResolvedResultType } from '../definition.ts';
import type { Expression } from '../expression.ts';
import { type ChangeMode, JsonEditor, mergePatch, mergePreserving } from '../json/change-json.ts';
import type { JsonPath, PathLeg } from '../json/json-path.ts';
import { textLength } from '../result-types.ts';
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

const jsonArray = jsonFunction({
  name: 'json_array',
  minArgs: 0,
  role: () => 'value',
  result: JSON_RESULT,
  acceptsNull: true,
  evaluate: (args) => new Json(args.values.map((_, i) => args.node(i) ?? null)),
});

const jsonObjectFunction = jsonFunction({
  name: 'json_object',
  minArgs: 0,
  role: (index) => (index % 2 === 0 ? 'key' : 'value'),
  result: (args) => resultTypeForPairedArguments('json_object', args.length),
  acceptsNull: true,
  evaluate: (args) => {
    const members: [string, JsonNode][] = [];
    for (let i = 0; i < args.count; i += 2) {
      const key = args.text(i);
      if (key === undefined) throw sqlErrors.jsonDocumentNullKey();
      members.push([key, args.node(i + 1) ?? null]);
    }
    return new Json(jsonObject(members));
  },
});

/** Returns the JSON type if `count` arguments come in pairs, and throws error 1582 otherwise. */
function resultTypeForPairedArguments(name: string, count: number): ResolvedResultType {
  if (count % 2 !== 0) throw sqlErrors.wrongParamcountToNativeFct(name);
  return JSON_RESULT();
}

function jsonQuoteResultType(args: readonly Expression[]): ResolvedResultType {
  return jsonTextResult(textLength(args[0]!.type) * 6 + 2);
}

const quoteOfText = unaryJsonFunction('json_quote', 'text', jsonQuoteResultType, (text) => quoteJson(text as string));

const jsonQuote: FunctionDefinition = {
  ...quoteOfText,
  resolve: ([text], options) => quoteOfText.resolve([requireText(text!, 'json_quote')], options),
};

/** Returns the legs of a path, and throws error 3149 if it can match several values. */
function legsWithoutWildcards(path: JsonPath): readonly PathLeg[] {
  if (path.isMulti) throw sqlErrors.invalidJsonPathWildcard();
  return path.legs;
}

const pathValueArgumentRole = (index: number): JsonArgumentRole =>
  index === 0 ? 'document' : index % 2 === 1 ? 'path' : 'value';

type PathChange = (editor: JsonEditor, legs: readonly PathLeg[], value: JsonNode) => void;

/** Defines a function of a document and (path, value) pairs. It returns NULL if the document or a path is NULL. */
function definePathValueFunction(name: string, change: PathChange): FunctionDefinition {
  return jsonFunction({
    name,
    minArgs: 3,
    role: pathValueArgumentRole,
    result: (args) => resultTypeForPairedArguments(name, args.length - 1),
    acceptsNull: true,
    evaluate: (args) => {
      const root = args.node(0);
      const editor = root === undefined ? undefined : new JsonEditor(root);
      for (let i = 1; i < args.count; i += 2) {
        const path = args.path(i);
        if (editor === undefined || path === undefined) return null;
        change(editor, legsWithoutWildcards(path), args.node(i + 1) ?? null);
      }
      return toJsonDatum(editor?.finish());
    },
  });
}

function pathWriter(mode: ChangeMode): PathChange {
  return (editor, legs, value) => editor.put(legs, value, mode);
}

const jsonRemove = jsonFunction({
  name: 'json_remove',
  minArgs: 2,
  role: (index) => (index === 0 ? 'document' : 'path'),
  result: JSON_RESULT,
  evaluate: (args) => {
    const editor = new JsonEditor(args.node(0) as JsonNode);
    for (let i = 1; i < args.count; i++) {
      const legs = legsWithoutWildcards(args.path(i) as JsonPath);
      if (legs.length === 0) throw sqlErrors.jsonVacuousPath();
      editor.remove(legs);
    }
    return new Json(editor.finish());
  },
});

function insertAt(editor: JsonEditor, legs: readonly PathLeg[], value: JsonNode): void {
  if (legs.at(-1)?.kind !== 'cell') throw sqlErrors.invalidJsonPathArrayCell();
  editor.insertElement(legs, value);
}

function defineMergeFunction(
  name: string,
  evaluate: (args: JsonArguments) => Datum,
  acceptsNull = false,
): FunctionDefinition {
  return jsonFunction({
    name,
    minArgs: 2,
    role: () => 'document',
    result: JSON_RESULT,
    acceptsNull,
    evaluate,
  });
}

function mergeAll(args: JsonArguments): Datum {
  return new Json(mergePreserving(args.values.map((_, i) => args.node(i) as JsonNode)));
}

/**
 * A NULL argument makes the result NULL, unless a later argument that is not an object replaces everything before it.
 */
function patchAll(args: JsonArguments): Datum {
  const nodes = args.values.map((_, i) => args.node(i));
  const from = Math.max(
    0,
    nodes.findLastIndex((node) => !(node instanceof Map)),
  );
  const target = nodes[from];
  return toJsonDatum(target === undefined ? undefined : mergePatch(target, nodes.slice(from + 1) as JsonNode[]));
}

export const jsonWriteFunctions: readonly FunctionDefinition[] = [
  jsonArray,
  jsonObjectFunction,
  jsonQuote,
  defineTextRefusal('json_quote'),
  definePathValueFunction('json_set', pathWriter('set')),
  definePathValueFunction('json_insert', pathWriter('insert')),
  definePathValueFunction('json_replace', pathWriter('replace')),
  definePathValueFunction('json_array_append', (editor, legs, value) => editor.append(legs, value)),
  definePathValueFunction('json_array_insert', insertAt),
  jsonRemove,
  defineMergeFunction('json_merge_preserve', mergeAll),
  defineMergeFunction('json_merge', mergeAll),
  defineMergeFunction('json_merge_patch', patchAll, true),
];
