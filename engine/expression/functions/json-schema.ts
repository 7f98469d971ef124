/** The functions JSON_SCHEMA_VALID and JSON_SCHEMA_VALIDATION_REPORT. The validator is in `json/json-schema.ts`. */

import { sqlErrors } from '../../errors/sql-errors.ts';
import { isJsonObject, Json, type JsonNode, jsonObject } from '../../types/json.ts';
import type { FunctionDefinition } from '../definition.ts';
import type { EvaluationContext } from '../evaluation-context.ts';
import { JsonSchema, type SchemaFailure } from '../json/json-schema.ts';
import { bigintType, jsonType, withNullable } from '../result-types.ts';
import { type JsonArguments, jsonFunction } from './json-arguments.ts';
import { cachedRegexLimitsReader } from './regexp.ts';

/**
 * Caches the compiled schema, which is usually the same for all rows. Equal argument strings yield the same parsed
 * document.
 */
function failureFinder(name: string): (args: JsonArguments, context: EvaluationContext) => SchemaFailure | undefined {
  const limits = cachedRegexLimitsReader();
  let root: JsonNode | undefined;
  let schema: JsonSchema | undefined;
  return (args, context) => {
    const given = args.node(0) as JsonNode;
    if (schema === undefined || given !== root) {
      if (!isJsonObject(given)) throw sqlErrors.invalidJsonType(1, name, 'an object');
      schema = new JsonSchema(given);
      root = given;
    }
    return schema.failure(args.node(1) as JsonNode, () => limits(context));
  };
}

function reasonOf({ document, keyword, schema }: SchemaFailure): string {
  return `The JSON document location '${document}' failed requirement '${keyword}' at JSON Schema location '${schema}'`;
}

function reportOf(failure: SchemaFailure | undefined): Json {
  if (failure === undefined) return new Json(jsonObject([['valid', true]]));
  return new Json(
    jsonObject([
      ['valid', false],
      ['reason', reasonOf(failure)],
      ['schema-location', failure.schema],
      ['document-location', failure.document],
      ['schema-failed-keyword', failure.keyword],
    ]),
  );
}

const schemaValidFailureFinder = failureFinder('json_schema_valid');
const reportFailureFinder = failureFinder('json_schema_validation_report');

export const jsonSchemaFunctions: readonly FunctionDefinition[] = [
  jsonFunction({
    name: 'json_schema_valid',
    minArgs: 2,
    maxArgs: 2,
    role: () => 'document',
    result: () => ({ type: withNullable(bigintType(false, 1), true) }),
    nullPropagates: true,
    evaluate: (args, context) => (schemaValidFailureFinder(args, context) === undefined ? 1 : 0),
  }),
  jsonFunction({
    name: 'json_schema_validation_report',
    minArgs: 2,
    maxArgs: 2,
    role: () => 'document',
    result: () => ({ type: withNullable(jsonType(), true) }),
    nullPropagates: true,
    evaluate: (args, context) => reportOf(reportFailureFinder(args, context)),
  }),
];
