/** Reads one column of a Parquet row group from start to end, and assembles nested values from their definition and repetition levels. */

import type { ColumnMetaData, SchemaTree } from 'hyparquet';
import { assembleColumn } from 'hyparquet/src/assemble.js';
import { DEFAULT_PARSERS } from 'hyparquet/src/convert.js';
import { getMaxDefinitionLevel } from 'hyparquet/src/schema.js';
import type { RandomAccessFile } from '../../../../base/index.ts';
import { dataPages, type Page } from './pages.ts';

/** Returns the values of the next rows. A missing value is null or undefined. */
export type ColumnReader = (rowCount: number) => Promise<ArrayLike<unknown>>;

/** The levels of one primitive field, and its values other than null. */
interface Entries {
  readonly skipped: 0;
  readonly data: [unknown[]];
  readonly definitionLevels: Uint8Array;
  readonly repetitionLevels: Uint8Array;
}

/** `chunks` are those of one row group that belong to the column, in schema order. */
export function columnReader(
  file: RandomAccessFile,
  root: SchemaTree,
  annotated: SchemaTree,
  chunks: readonly ColumnMetaData[],
): ColumnReader {
  const column = withoutAnnotations(annotated);
  const { name } = column.element;
  const paths = leafPaths(column);
  if (paths.length !== chunks.length) throw new Error(`a row group does not match the schema of column ${name}`);
  const leaves = chunks.map((chunk, at) => new LeafReader(file, chunk, [root, ...paths[at]!]));
  return async (rowCount) => {
    const entries = new Map<string, Entries>();
    for (const leaf of leaves) entries.set(leaf.name, await leaf.read(rowCount));
    return assembleColumn(column, entries, DEFAULT_PARSERS, 0, rowCount);
  };
}

/** Without type annotations, the library returns physical values, an object for every group and an array for every repeated field. */
function withoutAnnotations(node: SchemaTree): SchemaTree {
  const { converted_type: _converted, logical_type: _logical, ...element } = node.element;
  return { ...node, element, children: node.children.map(withoutAnnotations) };
}

function leafPaths(node: SchemaTree): readonly (readonly SchemaTree[])[] {
  return node.children.length === 0 ? [[node]] : node.children.flatMap(leafPaths).map((path) => [node, ...path]);
}

/** Reads one primitive field. The entries of a row may continue on the next page. */
class LeafReader {
  readonly name: string;
  readonly #schemaPath: SchemaTree[];
  readonly #pages: AsyncGenerator<Page, void>;
  #page: Page | undefined;
  /** The positions of the next entry and the next value in the page. */
  #entryIndex = 0;
  #valueIndex = 0;

  constructor(file: RandomAccessFile, chunk: ColumnMetaData, schemaPath: SchemaTree[]) {
    this.name = chunk.path_in_schema.join('.');
    this.#schemaPath = schemaPath;
    this.#pages = dataPages(file, chunk, schemaPath);
  }

  async read(rowCount: number): Promise<Entries> {
    const maxLevel = getMaxDefinitionLevel(this.#schemaPath);
    const definitions: number[] = [];
    const repetitions: number[] = [];
    const values: unknown[] = [];
    let rows = 0;
    for (; this.#entryIndex < (this.#page?.length ?? 0) || (await this.#nextPage()); this.#entryIndex++) {
      const page = this.#page as Page;
      const repetition = page.repetitionLevels[this.#entryIndex] ?? 0;
      if (repetition === 0 && rows++ === rowCount) break;
      const definition = page.definitionLevels[this.#entryIndex] ?? maxLevel;
      definitions.push(definition);
      repetitions.push(repetition);
      if (definition === maxLevel) values.push(page.valueAt(this.#valueIndex++));
    }
    if (values.includes(undefined)) throw new Error(`a page of column ${this.name} lacks some of its values`);
    if (rows < rowCount) throw new Error(`column ${this.name} has fewer rows than its row group`);
    return {
      skipped: 0,
      data: [values],
      definitionLevels: new Uint8Array(definitions),
      repetitionLevels: new Uint8Array(repetitions),
    };
  }

  async #nextPage(): Promise<boolean> {
    do this.#page = (await this.#pages.next()).value ?? undefined;
    while (this.#page?.length === 0);
    this.#entryIndex = 0;
    this.#valueIndex = 0;
    return this.#page !== undefined;
  }
}
