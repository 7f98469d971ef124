/** MySQL's errors about JSON. They are part of `sqlErrors`. */

import { error } from './sql-error.ts';

export const jsonErrors = {
  invalidJsonText: (reason: string, position: number, column: string) =>
    error(3140, '22032', `Invalid JSON text: "${reason}" at position ${position} in value for column '${column}'.`),
  invalidJsonTextInParam: (argument: number, functionName: string, reason: string, position: number) =>
    error(
      3141,
      '22032',
      `Invalid JSON text in argument ${argument} to function ${functionName}: "${reason}" at position ${position}.`,
    ),
  invalidJsonPath: (position: number) =>
    error(3143, '42000', `Invalid JSON path expression. The error is around character position ${position}.`),
  invalidJsonCharset: (charset: string) =>
    error(3144, '22032', `Cannot create a JSON value from a string with CHARACTER SET '${charset}'.`),
  invalidTypeForJson: (argument: number, functionName: string) =>
    error(
      3146,
      '22032',
      `Invalid data type for JSON data in argument ${argument} to function ${functionName}; a JSON string or JSON type is required.`,
    ),
  invalidJsonPathWildcard: () =>
    error(3149, '42000', 'In this situation, path expressions may not contain the * and ** tokens or an array range.'),
  jsonUsedAsKey: (column: string) =>
    error(
      3152,
      '42000',
      `JSON column '${column}' supports indexing only via generated columns on a specified JSON path.`,
    ),
  jsonKeyTooBig: () => error(3151, '22032', 'The JSON object contains a key name that is too long.'),
  jsonVacuousPath: () => error(3153, '42000', "The path expression '$' is not allowed in this context."),
  jsonBadOneOrAllArg: (functionName: string) =>
    error(3154, '42000', `The oneOrAll argument to ${functionName} may take these values: 'one' or 'all'.`),
  jsonValueOutOfRange: (type: string, column: string, row: number) =>
    error(3155, '22003', `Out of range JSON value for CAST to ${type} from column ${column} at row ${row}`),
  invalidJsonValueForCast: (type: string, column: string, row: number) =>
    error(3156, '22018', `Invalid JSON value for CAST to ${type} from column ${column} at row ${row}`),
  jsonDocumentTooDeep: () => error(3157, '22032', 'The JSON document exceeds the maximum depth.'),
  jsonDocumentNullKey: () => error(3158, '22032', 'JSON documents may not contain NULL member names.'),
  invalidJsonPathArrayCell: () => error(3165, '42000', 'A path expression is not a path to a cell in an array.'),
  missingJsonTableValue: (column: string) => error(3665, '22035', `Missing value for JSON_TABLE column '${column}'`),
  wrongJsonTableValue: (column: string) =>
    error(3666, '2203F', `Can't store an array or an object in the scalar JSON_TABLE column '${column}'`),
  jsonTableValueOutOfRange: (column: string) =>
    error(3669, '22003', `Value is out of range for JSON_TABLE's column '${column}'`),
  invalidJsonType: (argument: number, functionName: string, wanted: string) =>
    error(
      3853,
      '22032',
      `Invalid JSON type in argument ${argument} to function ${functionName}; ${wanted} is required.`,
    ),
  missingJsonValue: (functionName: string) =>
    error(3966, '22035', `No value was found by '${functionName}' on the specified path.`),
  multipleJsonValues: (functionName: string) =>
    error(3967, '22034', `More than one value was found by '${functionName}' on the specified path.`),
};
