/** The functions JSON_SCHEMA_VALID and JSON_SCHEMA_VALIDATION_REPORT. The validator is in `json/json-schema.ts`. */

import { sqlErrors } from '../../errors/sql-errors.ts';
import type { Datum } from '../../types/datum.ts';
import type { FieldType } from '../../types/field-type.ts';
import { isJsonObject, Json, type JsonNode, jsonObject } from '../../types/json.ts';
import type { FunctionDefinition } from '../definition.ts';
import { JsonSchema, type SchemaFailure } from '../json/json-schema.ts';
import { memoizeLast } from '../memoize-last.ts';
import { bigintType, jsonType } from '../result-types.ts';
import { jsonFunction } from './json-arguments.ts';
import { cachedRegexLimitsReader } from './regexp.ts';

/**
 * Caches the compiled schema, which is usually the same for all rows. Equal argument strings yield the same parsed
 * document.
 */
function schemaFunction(
  name: string,
  type: FieldType,
  resultOf: (failure: SchemaFailure | undefined) => Datum,
): FunctionDefinition {
  const limits = cachedRegexLimitsReader();
  const schemaOf = memoizeLast((root: JsonNode) => {
    if (!isJsonObject(root)) throw sqlErrors.invalidJsonType(1, name, 'an object');
    return new JsonSchema(root);
  });
  return jsonFunction({
    name,
    minArgs: 2,
    maxArgs: 2,
    role: () => 'document',
    result: () => ({ type }),
    evaluate: (args, context) =>
      resultOf(
        schemaOf(args.node(0) as JsonNode).firstValidationFailure(args.node(1) as JsonNode, () => limits(context)),
      ),
  });
}

function failureMessageOf({ document, keyword, schema }: SchemaFailure): string {
  return `The JSON document location '${document}' failed requirement '${keyword}' at JSON Schema location '${schema}'`;
}

function validationReportOf(failure: SchemaFailure | undefined): Json {
  if (failure === undefined) return new Json(jsonObject([['valid', true]]));
  return new Json(
    jsonObject([
      ['valid', false],
      ['reason', failureMessageOf(failure)],
      ['schema-location', failure.schema],
      ['document-location', failure.document],
      ['schema-failed-keyword', failure.keyword],
    ]),
  );
}

export const jsonSchemaFunctions: readonly FunctionDefinition[] = [
  schemaFunction('json_schema_valid', bigintType(false, 1), (failure) => (failure === undefined ? 1 : 0)),
  schemaFunction('json_schema_validation_report', jsonType(), validationReportOf),
];
