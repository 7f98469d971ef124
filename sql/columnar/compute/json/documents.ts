/** JSON documents in their binary encoding, of which an expression decodes only the members that it reads. */

import {
  BinaryJsonCursor,
  type ColumnInfo,
  type Datum,
  decodeJson,
  encodeJson,
  Json,
  type JsonNode,
} from '../../../../engine/index.ts';
import type { BlockView } from '../../storage/table-view.ts';
import type { ColumnReader } from '../column-reader.ts';
import type { ValuePool } from '../form.ts';
import { ByteStringInterner } from '../memo/byte-keys.ts';
import type { TextBuilder } from '../text/text-builder.ts';
import { textReader } from '../text/text-column.ts';
import type { TextPool } from '../text/text-pool.ts';

/** The keys that lead from a document's root to a nested member. The empty path stands for the whole document. */
export type MemberPath = readonly string[];

/** The type byte of a member that does not exist. */
const MISSING_MEMBER_TYPE = 0;

export class JsonDocumentPool implements ValuePool {
  readonly encoded: TextPool;
  readonly size: number;
  readonly hasManyBlocks: boolean;
  readonly #cursor = new BinaryJsonCursor();

  constructor(encoded: TextPool & ValuePool) {
    this.encoded = encoded;
    this.size = encoded.size;
    this.hasManyBlocks = encoded.hasManyBlocks === true;
  }

  at(id: number): Datum {
    const { bytes, ends, first } = this.encoded.chunkOf(id);
    return decodeJson(bytes.subarray(ends[id - first], ends[id - first + 1]));
  }

  /** Returns a function whose results are equal only for documents that agree in these members. */
  keysOf(paths: readonly MemberPath[]): (id: number) => number {
    const [keys, names, cursor] = [new ByteStringInterner(), paths.map(encodedPath), this.#cursor];
    return (id) => {
      let key = 0;
      for (const path of names) {
        key = this.#seek(id, path)
          ? keys.keyOf(cursor.bytes, cursor.start, cursor.end, cursor.type, key)
          : keys.keyOf(cursor.bytes, 0, 0, MISSING_MEMBER_TYPE, key);
      }
      return key;
    };
  }

  /** Returns a decoder of documents that have only these members. No path may be a prefix of another. */
  decoderOf(paths: readonly MemberPath[]): (id: number) => Datum {
    if (paths[0]?.length === 0) return (id) => (id < 0 ? null : this.at(id));
    const names = paths.map(encodedPath);
    return (id) => {
      if (id < 0) return null;
      const root = new Map<string, JsonNode>();
      for (let at = 0; at < paths.length; at++)
        if (this.#seek(id, names[at]!)) setMember(root, paths[at]!, this.#cursor.decode());
      return new Json(root);
    };
  }

  /** Returns a function that appends a member as `->>` shows it, provided that it is a number or an accepted string. */
  appenderOf(path: MemberPath, acceptsStrings: boolean): (builder: TextBuilder, id: number) => boolean {
    const [names, cursor] = [encodedPath(path), this.#cursor];
    return (builder, id) => {
      if (id < 0 || !this.#seek(id, names)) return false;
      const { stringStart, integer, double } = cursor;
      if (stringStart !== undefined)
        return acceptsStrings && builder.appendBytes(cursor.bytes, stringStart, cursor.end);
      if (integer !== undefined) return builder.appendInteger(integer);
      return double !== undefined && builder.appendAscii(new Json(double).toString());
    };
  }

  #seek(id: number, path: readonly Uint8Array[]): boolean {
    const { bytes, words, ends, first } = this.encoded.chunkOf(id);
    const cursor = this.#cursor;
    cursor.open(bytes, words, ends[id - first]!);
    for (const key of path) if (!cursor.enter(key)) return false;
    return true;
  }
}

function encodedPath(path: MemberPath): readonly Uint8Array[] {
  return path.map((key) => Buffer.from(key));
}

function setMember(root: Map<string, JsonNode>, path: MemberPath, value: JsonNode): void {
  let parent = root;
  for (let depth = 0; depth < path.length - 1; depth++) {
    if (!parent.has(path[depth]!)) parent.set(path[depth]!, new Map());
    parent = parent.get(path[depth]!) as Map<string, JsonNode>;
  }
  parent.set(path[path.length - 1]!, value);
}

/** Returns undefined unless the column has the type JSON, and all blocks store its binary encoding. */
export function documentReader(column: ColumnInfo, blocks: readonly BlockView[]): ColumnReader | undefined {
  if (column.type.class !== 'json') return undefined;
  const originDefault = column.originDefault instanceof Json ? encodeJson(column.originDefault) : null;
  const reader = textReader({ ...column, originDefault, type: { ...column.type, class: 'bytes' } }, blocks);
  if (reader?.shape.form.kind !== 'id') return undefined;
  const values = new JsonDocumentPool(reader.shape.form.values as TextPool);
  return { ...reader, shape: { ...reader.shape, form: { kind: 'id', values } } };
}
