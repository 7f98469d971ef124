/** A table definition that can leave the JavaScript heap, and is decoded again when it is next used. */

import { defined } from '../../base/index.ts';
import type { TableInfo } from '../../engine/index.ts';
import { decodeTable, encodeTable } from '../../sql/index.ts';

export class ReleasableDefinition {
  readonly databaseId: TableInfo['databaseId'];
  #info: TableInfo | undefined;
  #record: Uint8Array | undefined;

  constructor(info: TableInfo) {
    this.databaseId = info.databaseId;
    this.#info = info;
  }

  get info(): TableInfo {
    this.#info ??= decodeTable(this.databaseId, defined(this.#record, 'a released definition has its record'));
    return this.#info;
  }

  release(): void {
    this.#record ??= encodeTable(this.info);
    this.#info = undefined;
  }
}
