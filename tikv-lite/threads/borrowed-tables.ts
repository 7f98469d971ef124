/** The SSTables of a reading thread. The store's thread keeps their files open. */

import { type Disk, reportIfBug } from '../../base/index.ts';
import { forEachTable, OpenTables, type OpenTablesOptions } from '../leveldb/read/open-tables.ts';
import { borrowTable } from '../leveldb/read/table-files.ts';
import type { Version } from '../leveldb/read/version.ts';
import type { PublishedView } from './published-view.ts';

export interface BorrowedTablesOptions extends OpenTablesOptions {
  readonly disk: Disk;
  /** Called when no read uses the view any more. */
  readonly release: (viewNumber: number) => void;
}

export class BorrowedTables extends OpenTables {
  readonly #options: BorrowedTablesOptions;

  constructor(options: BorrowedTablesOptions) {
    super(options);
    this.#options = options;
  }

  /** Returns undefined if a table cannot be read. The store reports that when it reads the table itself. */
  openVersion(view: PublishedView): Promise<Version | undefined> {
    return this.runSerially(() => this.#openVersion(view));
  }

  async #openVersion({ number, levels }: PublishedView): Promise<Version | undefined> {
    const { disk, release } = this.#options;
    try {
      const unopened = levels.flat().filter(({ name }) => !this.openSstables.has(name));
      await forEachTable(unopened, (table) => this.open(borrowTable(disk, table.location), table, table.metadata));
      const opened = levels.map((level) => level.map(({ name }) => this.openSstables.get(name)!));
      await this.divideCacheBudget(opened.flat());
      return this.newVersion(opened, () => release(number));
    } catch (error) {
      reportIfBug(error);
      // This also closes the tables that were opened for it.
      this.newVersion([], () => release(number)).release();
      return undefined;
    }
  }
}
