import assert from 'node:assert/strict';
import { mkdirSync, mkdtempSync, readdirSync, readFileSync, realpathSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join, sep } from 'node:path';
import { after, describe, it } from 'node:test';
import { realOutsideFiles } from '../../../base/index.ts';
import { SqlError, textFunction } from '../../../engine/index.ts';
import { CapturingWriter } from '../../../sql/index.ts';
import { type ColumnarHarness, openColumnarHarness } from '../support/columnar-harness.ts';
import { columnsOfTests, isLeftOut, reasonToSkip } from '../support/columns.ts';
import { SqlHarness, testsSpill } from '../support/sql-harness.ts';
import { type CaseRecord, FILES, okLine, parseCases, rowLines } from './case-file.ts';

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
    const texts = this.resultColumns.map(({ type }) => textFunction(type));
    const rows = this.resultRows.splice(0);
    const shown = rows.map((row) => row.map((value, i) => (value === null ? null : (texts[i]?.(value) ?? ''))));
    this.lines.push(...rowLines(shown, 'call'), '--');
  }
}

async function callLines(sql: Cases, text: string): Promise<readonly string[]> {
  const writer = new ResultsWriter();
  await sql.session.query(Buffer.from(text), writer);
  const { affectedRows = 0, lastInsertId = 0, info = '' } = writer.okResult ?? {};
  return [...writer.lines, okLine('call', affectedRows, lastInsertId, info)];
}

/** Rows that went through files come in another order where none was asked for. */
const isSpilling = testsSpill || columnsOfTests !== undefined;
const inAnyOrder = (lines: readonly string[]): readonly string[] => (isSpilling ? [...lines].sort() : lines);

/** Somebody whose SQL cases these are: a session, or one that reads columns only. */
type Cases = Pick<SqlHarness, 'session' | 'query' | 'close'>;

let columnar: Promise<ColumnarHarness> | undefined;

async function open(files: string): Promise<Cases> {
  if (columnsOfTests === undefined) {
    return SqlHarness.open(undefined, undefined, { secure_file_priv: `${files}${sep}` }, realOutsideFiles);
  }
  columnar ??= openColumnarHarness(testsSpill ? 'spilling' : columnsOfTests === '2' ? 'small-batches' : 'usual');
  return (await columnar).open();
}

describe('SQL cases answer as MySQL does', () => {
  const files = mkdtempSync(join(realpathSync(tmpdir()), 'shoal-cases-'));

  after(async () => {
    rmSync(files, { recursive: true });
    await (await columnar)?.close();
  });

  for (const name of readdirSync(folder).filter((file) => file.endsWith('.test'))) {
    const title = name.replace('.test', '');
    it(title, { skip: reasonToSkip(title) ?? false }, async (context) => {
      const sql = await open(files);
      context.after(() => sql.close());
      await sql.query('create database cases');
      await sql.query('use cases');
      const own = join(files, title);
      mkdirSync(own);
      for (const record of parseCases(readFileSync(join(folder, name), 'utf8').replaceAll(FILES, own))) {
        const found = await answer(sql, record);
        if (isLeftOut(title, record.sql)) continue;
        assert.deepEqual(inAnyOrder(found), inAnyOrder(record.expected), record.sql);
      }
    });
  }
});
