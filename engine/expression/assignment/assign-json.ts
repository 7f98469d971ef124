/** Assignment to JSON columns. Strings are parsed and JSON values are kept. Any other type needs an explicit CAST. */

import { runInSlices, type YieldPoint } from '../../../base/index.ts';
import { LargeJson } from '../../encoding/json-binary.ts';
import { sqlErrors } from '../../errors/sql-errors.ts';
import type { FieldType } from '../../types/field-type.ts';
import { Json, type JsonNode } from '../../types/json.ts';
import { yieldOrInterrupt } from '../evaluation-context.ts';
import { JsonSyntaxError, parseJson, parseLargeJson } from '../json/parse-json.ts';
import type { Assignment, AssignmentSite } from './site.ts';

export function assignJson(from: FieldType): Assignment {
  switch (from.class) {
    case 'json':
      return (value) => value;
    case 'string':
      return (value, site) => new Json(parse(value as string, site));
    case 'bytes':
      return () => {
        throw sqlErrors.invalidJsonCharset('binary');
      };
    default:
      return (_value, site) => {
        throw sqlErrors.invalidJsonText('not a JSON text, may need CAST', 0, columnPath(site));
      };
  }
}

function columnPath({ column }: AssignmentSite): string {
  return column.table === undefined ? column.name : `${column.table}.${column.name}`;
}

/** Converts a syntax error into error 3140, which names the column. */
function assignmentError(error: unknown, site: AssignmentSite): unknown {
  return error instanceof JsonSyntaxError
    ? sqlErrors.invalidJsonText(error.message, error.position, columnPath(site))
    : error;
}

function parse(text: string, site: AssignmentSite): JsonNode {
  try {
    return parseJson(text, site.context.memory);
  } catch (error) {
    throw assignmentError(error, site);
  }
}

/** Like `assignJson` for a long string. It also encodes the document, and yields throughout. */
export async function assignLargeJson(text: string, site: AssignmentSite): Promise<Json> {
  const yieldPoint: YieldPoint = () => yieldOrInterrupt(site.context);
  try {
    const root = await parseLargeJson(text, site.context.memory, yieldPoint);
    return await runInSlices(LargeJson.encodeInSteps(root), yieldPoint);
  } catch (error) {
    throw assignmentError(error, site);
  }
}
