/** Declares `shoal import` and `shoal export`. The code that does the work is loaded only when a command runs. */

import { type Command, InvalidArgumentError } from 'commander';
import { integerParser } from '../config-flags.ts';
import { withLoginFlags } from '../shell/login-flags.ts';
import type { ExportFlags } from './export.ts';
import type { ImportFlags } from './import.ts';

const IMPORT_HELP = `
The format, encoding, separator, header and column types are detected, and the options override them. The table
appears with all of its rows or not at all.

Examples:
  shoal import items.csv                         create the table test.items
  shoal import sales.xlsx -D shop --sheet 2024   create shop.sales from one sheet
  shoal import more.csv --table items --append   add rows to a table
  shoal import items.csv --dry-run               only show what would be imported`;

const EXPORT_HELP = `
Examples:
  shoal export shop.items items.parquet             write a table
  shoal export shop.items items.csv --spreadsheet   write CSV that is safe to open in Excel
  shoal export 'SELECT id FROM items' -D shop       print a result as CSV`;

const parseCount = integerParser(/^\d+$/, 'a whole number');

function parseSeparator(text: string): string {
  return text === 'tab' || text === '\\t' ? '\t' : text;
}

function addValue(text: string, earlier: readonly string[] = []): readonly string[] {
  return [...earlier, text];
}

function addType(text: string, earlier: Readonly<Record<string, string>> = {}): Readonly<Record<string, string>> {
  const [, name, type] = /^([^=]+)=(.+)$/.exec(text) ?? [];
  if (name === undefined || type === undefined) throw new InvalidArgumentError('Expected COLUMN=TYPE.');
  return { ...earlier, [name]: type };
}

export function addImportCommand(program: Command): void {
  const command = program
    .command('import')
    .description('turn a CSV, TSV, JSON, JSON Lines, xlsx or Parquet file into a table')
    .argument('<file>', 'the file, a folder of Parquet files, or - for standard input')
    .option('-D, --database <name>', 'the database (default: test, which is created if needed)')
    .option('--table <name>', "the table (default: the file's name)")
    .option('--append', 'add the rows to an existing table')
    .option('--primary-key <columns>', 'the primary key, with commas between its columns', (text) => text.split(','))
    .option('--type <column=type>', "a column's SQL type; repeatable", addType)
    .option('--dry-run', 'read the whole file and show the result, but change nothing')
    .option('--format <name>', 'csv, tsv, json, jsonl, xlsx or parquet')
    .option('--encoding <name>', 'such as utf-8, windows-1251 or shift_jis')
    .option('--separator <text>', 'the field separator, such as ; or tab', parseSeparator)
    .option('--quote <character>', 'the quote character, or none')
    .option('--header', 'the first row holds the column names')
    .option('--no-header', 'the first row is data')
    .option('--skip <lines>', 'the number of lines above the table', parseCount)
    .option('--skip-first <rows>', 'the number of rows to leave out below the header', parseCount)
    .option('--skip-last <rows>', 'the number of rows to leave out at the end', parseCount)
    .option('--null <text>', 'a value that means NULL; repeatable', addValue)
    .option('--null-out-of-range', 'Parquet: store NULL for a value that its column cannot hold, such as infinity')
    .option('--date-order <order>', 'dmy, mdy or ymd')
    .option('--decimal <separator>', 'point or comma')
    .option('--keep-spaces', 'keep the spaces around unquoted fields')
    .option('--allow-short-rows', 'fill the missing fields of a row with NULL')
    .option('--sheet <name>', 'the sheet of a workbook')
    .option('--records <key>', 'the member of a JSON object that holds the records')
    .option('--json', 'print the result as JSON');
  withLoginFlags(command)
    .addHelpText('after', IMPORT_HELP)
    .action(async (file: string, flags: ImportFlags) => {
      const { runImport } = await import('./import.ts');
      process.exitCode = await runImport(file, flags);
    });
}

export function addExportCommand(program: Command): void {
  const command = program
    .command('export')
    .description('write a table or the result of a query to a CSV, JSON, JSON Lines or Parquet file')
    .argument('<source>', 'TABLE, DATABASE.TABLE or a query')
    .argument('[file]', 'the file, or - for standard output', '-')
    .option('-D, --database <name>', 'the database (default: test)')
    .option('--format <name>', "csv, json, jsonl or parquet (default: the file's extension, or csv)")
    .option('--overwrite', 'replace the file if it exists')
    .option(
      '--spreadsheet',
      "CSV: put ' before text that looks like a formula, number or date, and start with a byte-order mark",
    )
    .option('--allow-formulas', 'CSV: write text that a spreadsheet would run as a formula unchanged')
    .option('--null <text>', 'CSV: the text for NULL (default: an empty field)')
    .option('--no-header', 'CSV: leave out the column names');
  withLoginFlags(command)
    .addHelpText('after', EXPORT_HELP)
    .action(async (source: string, file: string, flags: ExportFlags) => {
      const { runExport } = await import('./export.ts');
      process.exitCode = await runExport(source, file, flags);
    });
}
