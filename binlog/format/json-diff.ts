/** Decodes the partial JSON updates that MySQL logs with binlog_row_value_options = PARTIAL_JSON. */

import { ByteReader } from '../../base/index.ts';
import { decodeMysqlJson, Json, JsonEditor, type JsonNode, parseJsonPath } from '../../engine/index.ts';
import { DamagedLog } from './event-reader.ts';
import { readPackedInteger } from './table-reader.ts';

const OPERATION = { replace: 0, insert: 1, remove: 2 } as const;

/** Reads a column's list of changes, and returns the function that applies them to the column's old value. */
export function readJsonDiffs(row: ByteReader): (before: Json) => Json {
  const reader = new ByteReader(row.bytes(row.u32le()));
  const changes: ((root: JsonNode) => JsonNode)[] = [];
  while (!reader.atEnd) changes.push(readDiff(reader));
  return (before) => new Json(changes.reduce((root, change) => change(root), before.root));
}

function readDiff(reader: ByteReader): (root: JsonNode) => JsonNode {
  const operation = reader.u8();
  const { legs } = parseJsonPath(reader.utf8(readPackedInteger(reader)));
  if (operation === OPERATION.remove) return (root) => new JsonEditor(root).remove(legs).finish();
  const value = decodeMysqlJson(reader.bytes(readPackedInteger(reader))).root;
  if (operation === OPERATION.replace) return (root) => new JsonEditor(root).put(legs, value, 'replace').finish();
  if (operation !== OPERATION.insert) throw new DamagedLog(`unknown operation ${operation} in a partial JSON update`);
  return (root) =>
    legs.at(-1)?.kind === 'cell'
      ? new JsonEditor(root).insertElement(legs, value).finish()
      : new JsonEditor(root).put(legs, value, 'insert').finish();
}
