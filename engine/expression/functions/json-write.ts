/** The JSON functions that create and modify documents, such as JSON_OBJECT, JSON_SET and JSON_MERGE_PATCH. */

import { sqlErrors } from '../../errors/sql-errors.ts';
import type { Datum } from '../../types/datum.ts';
import { Json, type JsonNode, jsonObject } from '../../types/json.ts';
import { quoteJson } from '../../types/json-text.ts';
import type { FunctionDefinition, ResolvedResultType } from '../definition.ts';
import type { Expression } from '../expression.ts';
import {
  appendJson,
  type ChangeMode,
  insertArrayElement,
  mergePatch,
  mergePreserving,
  putJson,
  removeJson,
} from '../json/change-json.ts';
import type { JsonPath, PathLeg } from '../json/json-path.ts';
import { jsonType, stringType, textLength } from '../result-types.ts';
import {
  answer,
  type JsonArgumentRole,
  type JsonArguments,
  jsonFunction,
  jsonTextCollation,
  refuseNonText,
} from './json-arguments.ts';

const JSON_RESULT = (): ResolvedResultType => ({ type: jsonType() });

const jsonArray = jsonFunction({
  name: 'json_array',
  minArgs: 0,
  role: () => 'value',
  result: JSON_RESULT,
  nullPropagates: false,
  evaluate: (args) => new Json(args.values.map((_, i) => args.node(i) ?? null)),
});

const jsonObjectFunction: FunctionDefinition = requirePairedArguments(
  jsonFunction({
    name: 'json_object',
    minArgs: 0,
    role: (index) => (index % 2 === 0 ? 'key' : 'value'),
    result: JSON_RESULT,
    nullPropagates: false,
    evaluate: (args) => {
      const members: [string, JsonNode][] = [];
      for (let i = 0; i < args.count; i += 2) {
        const key = args.text(i);
        if (key === undefined) throw sqlErrors.jsonDocumentNullKey();
        members.push([key, args.node(i + 1) ?? null]);
      }
      return new Json(jsonObject(members));
    },
  }),
  0,
);

/** Requires the arguments after the first `leading` to come in pairs, and throws error 1582 otherwise. */
function requirePairedArguments(definition: FunctionDefinition, leading: number): FunctionDefinition {
  return {
    ...definition,
    resolve: (args, options) => {
      if ((args.length - leading) % 2 !== 0) throw sqlErrors.wrongParamcountToNativeFct(definition.name);
      return definition.resolve(args, options);
    },
  };
}

const quoteOfText = jsonFunction({
  name: 'json_quote',
  minArgs: 1,
  maxArgs: 1,
  role: () => 'text',
  result: ([arg]) => jsonQuoteResultType(arg),
  nullPropagates: true,
  evaluate: (args) => quoteJson(args.text(0) as string),
});

const jsonQuote: FunctionDefinition = {
  ...quoteOfText,
  resolve: (args, options) => {
    refuseNonText(args, 'json_quote');
    return quoteOfText.resolve(args, options);
  },
};

function jsonQuoteResultType(argument: Expression | undefined): ResolvedResultType {
  const length = argument === undefined ? 0 : textLength(argument.type);
  return { type: stringType(length * 6 + 2, jsonTextCollation), coercibility: 4 };
}

/** Returns the legs of a path, and throws error 3149 if it can match several values. */
function legsWithoutWildcards(path: JsonPath): readonly PathLeg[] {
  if (path.isMulti) throw sqlErrors.invalidJsonPathWildcard();
  return path.legs;
}

const pathValueArgumentRole = (index: number): JsonArgumentRole =>
  index === 0 ? 'document' : index % 2 === 1 ? 'path' : 'value';

/** Defines a function of a document and (path, value) pairs. It returns NULL if the document or a path is NULL. */
function definePathValueFunction(
  name: string,
  change: (root: JsonNode, legs: readonly PathLeg[], value: JsonNode) => JsonNode,
): FunctionDefinition {
  const definition = jsonFunction({
    name,
    minArgs: 3,
    role: pathValueArgumentRole,
    result: JSON_RESULT,
    nullPropagates: false,
    evaluate: (args) => {
      let root = args.node(0);
      for (let i = 1; i < args.count; i += 2) {
        const path = args.path(i);
        if (root === undefined || path === undefined) return null;
        root = change(root, legsWithoutWildcards(path), args.node(i + 1) ?? null);
      }
      return answer(root);
    },
  });
  return requirePairedArguments(definition, 1);
}

function pathWriter(mode: ChangeMode): (root: JsonNode, legs: readonly PathLeg[], value: JsonNode) => JsonNode {
  return (root, legs, value) => putJson(root, legs, value, mode);
}

const jsonRemove = jsonFunction({
  name: 'json_remove',
  minArgs: 2,
  role: (index) => (index === 0 ? 'document' : 'path'),
  result: JSON_RESULT,
  nullPropagates: true,
  evaluate: (args) => {
    let root = args.node(0) as JsonNode;
    for (let i = 1; i < args.count; i++) {
      const legs = legsWithoutWildcards(args.path(i) as JsonPath);
      if (legs.length === 0) throw sqlErrors.jsonVacuousPath();
      root = removeJson(root, legs);
    }
    return new Json(root);
  },
});

function insertAt(root: JsonNode, legs: readonly PathLeg[], value: JsonNode): JsonNode {
  if (legs.at(-1)?.kind !== 'cell') throw sqlErrors.invalidJsonPathArrayCell();
  return insertArrayElement(root, legs, value);
}

function defineMergeFunction(name: string, evaluate: (args: JsonArguments) => Datum): FunctionDefinition {
  return jsonFunction({
    name,
    minArgs: 2,
    role: () => 'document',
    result: JSON_RESULT,
    nullPropagates: false,
    evaluate,
  });
}

function mergeAll(args: JsonArguments): Datum {
  if (args.hasNull()) return null;
  let merged = args.node(0) as JsonNode;
  for (let i = 1; i < args.count; i++) merged = mergePreserving(merged, args.node(i) as JsonNode);
  return new Json(merged);
}

/**
 * A NULL argument makes the result NULL, unless a later argument that is not an object replaces everything before it.
 */
function patchAll(args: JsonArguments): Datum {
  let merged = args.node(0);
  for (let i = 1; i < args.count; i++) {
    const patch = args.node(i);
    if (patch === undefined) merged = undefined;
    else if (!(patch instanceof Map)) merged = patch;
    else if (merged !== undefined) merged = mergePatch(merged, patch);
  }
  return answer(merged);
}

export const jsonWriteFunctions: readonly FunctionDefinition[] = [
  jsonArray,
  jsonObjectFunction,
  jsonQuote,
  definePathValueFunction('json_set', pathWriter('set')),
  definePathValueFunction('json_insert', pathWriter('insert')),
  definePathValueFunction('json_replace', pathWriter('replace')),
  definePathValueFunction('json_array_append', appendJson),
  definePathValueFunction('json_array_insert', insertAt),
  jsonRemove,
  defineMergeFunction('json_merge_preserve', mergeAll),
  defineMergeFunction('json_merge', mergeAll),
  defineMergeFunction('json_merge_patch', patchAll),
];
