import assert from 'node:assert/strict';
import { mkdirSync, mkdtempSync, readdirSync, readFileSync, realpathSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join, sep } from 'node:path';
import { after, describe, it } from 'node:test';
import { isDeepStrictEqual } from 'node:util';
import { ResourceStack, realOutsideFiles } from '../../../base/index.ts';
import { SqlError, valueFormatterOf } from '../../../engine/index.ts';
import { parse } from '../../../parser/index.ts';
import { CapturingWriter } from '../../../sql/index.ts';
import { sampleOf } from '../../support/sample.ts';
import { isOnTikv } from '../../support/tikv.ts';
import { type ColumnarHarness, openColumnarHarness } from '../support/columnar-harness.ts';
import { columnsOfTests, isLeftOut, reasonToSkip } from '../support/columns.ts';
import { SqlHarness, testsSpill } from '../support/sql-harness.ts';
import { type CaseRecord, FILES, okLine, parseCases, rowLines } from './case-file.ts';
import { type CaseStores, openCaseStores } from './stores.ts';

const folder = join(import.meta.dirname, '..', '..', '..', '..', 'test', 'sql', 'cases');

async function answer(sql: Cases, record: CaseRecord): Promise<readonly string[]> {
  try {
    if (record.kind === 'call') return await callLines(sql, record.sql);
    const result = await sql.query(record.sql);
    if (record.kind.startsWith('query')) return rowLines(result.rows, record.kind);
    return [okLine(record.kind, result.affectedRows, result.lastInsertId, result.info)];
  } catch (error) {
    if (error instanceof SqlError) return [`error ${error.errno} ${error.message}`];
    throw error;
  }
}

/** What each result of a procedure says. */
class ResultsWriter extends CapturingWriter {
  readonly lines: string[] = [];

  override end(): void {
    const texts = this.resultColumns.map(({ type }) => valueFormatterOf(type));
    const rows = this.resultRows.splice(0);
    const shown = rows.map((row) => row.map((value, i) => (value === null ? null : (texts[i]?.(value) ?? ''))));
    this.lines.push(...rowLines(shown, 'call'), '--');
  }
}

async function callLines(sql: Cases, text: string): Promise<readonly string[]> {
  const writer = new ResultsWriter();
  await sql.run(text, writer);
  const { affectedRows = 0, lastInsertId = 0, info = '' } = writer.okResult ?? {};
  return [...writer.lines, okLine('call', affectedRows, lastInsertId, info)];
}

/** Spilled rows and rows from columnar replicas come in another order, unless the query asks for one. */
const changesRowOrder = testsSpill || columnsOfTests !== undefined;

function hasOrderBy(sql: string): boolean {
  try {
    const statement = parse(sql);
    return statement.kind === 'query' && statement.orderBy.length > 0;
  } catch (error) {
    // The statement needs another sql_mode, or is a syntax error on purpose.
    if (error instanceof SqlError) return true;
    throw error;
  }
}

function comparable(lines: readonly string[], { sql }: CaseRecord): readonly string[] {
  return changesRowOrder && lines.length > 1 && !hasOrderBy(sql) ? lines.toSorted() : lines;
}

/** A session that runs the cases of one file. */
type Cases = Pick<SqlHarness, 'run' | 'query' | 'close'>;

const store = process.env['SHOAL_TEST_STORE'] ?? (isOnTikv ? 'cluster' : 'memory');
let columnar: Promise<ColumnarHarness> | undefined;
let stores: Promise<CaseStores> | undefined;

async function open(files: string, opened: ResourceStack): Promise<Cases> {
  if (columnsOfTests !== undefined) {
    columnar ??= openColumnarHarness(testsSpill ? 'spilling' : columnsOfTests === '2' ? 'small-batches' : 'usual');
    return (await columnar).open();
  }
  stores ??= openCaseStores(store);
  const { isShared, empty } = await stores;
  const variables = { secure_file_priv: `${files}${sep}` };
  return SqlHarness.open(await empty(opened), undefined, variables, { outsideFiles: realOutsideFiles, isShared });
}

describe('SQL cases return the same results as MySQL', () => {
  const files = mkdtempSync(join(realpathSync(tmpdir()), 'shoal-cases-'));

  after(async () => {
    rmSync(files, { recursive: true });
    await (await columnar)?.close();
    await (await stores)?.close();
  });

  const names = readdirSync(folder).filter((file) => file.endsWith('.test'));
  for (const name of sampleOf(names)) {
    const title = name.replace('.test', '');
    it(title, { skip: reasonToSkip(title) ?? false }, async (context) => {
      const opened = new ResourceStack();
      context.after(() => opened.close());
      const sql = opened.add(await open(files, opened), (it) => it.close());
      await sql.query('create database cases');
      await sql.query('use cases');
      const own = join(files, title);
      mkdirSync(own);
      const differences: unknown[] = [];
      for (const record of parseCases(readFileSync(join(folder, name), 'utf8').replaceAll(FILES, own))) {
        const found = await answer(sql, record);
        if (isLeftOut(title, record.sql)) continue;
        const { expected } = record;
        if (isDeepStrictEqual(comparable(found, record), comparable(expected, record))) continue;
        differences.push({ sql: record.sql, found, expected });
      }
      assert.equal(differences.length, 0, JSON.stringify(differences, undefined, 1));
    });
  }
});
