/** Prints the response to a statement: its result sets in the chosen format, and a summary line for each. */

import { resultDecoderOf } from '../../engine/index.ts';
import type { Format } from './format-names.ts';
import type { Output } from './output.ts';
import type { QueryEvent } from './query-events.ts';
import { FORMATTERS, type ResultFormatter } from './result-formats.ts';
import { columnOf } from './result-values.ts';

export interface PrintOptions {
  readonly format: Format;
  readonly hasHeader: boolean;
  readonly isRaw: boolean;
  /** Whether to print lines such as "2 rows in set" and "Query OK". */
  readonly hasSummaries: boolean;
}

function plural(count: number, noun: string): string {
  return `${count} ${noun}${count === 1 ? '' : 's'}`;
}

/** Consumes all events, and returns the number of warnings of the statement. */
export async function printResults(
  events: AsyncIterable<QueryEvent>,
  output: Output,
  options: PrintOptions,
): Promise<number> {
  let startedMs = performance.now();
  let formatter: ResultFormatter | undefined;
  let decoders: readonly ((value: Buffer) => string)[] = [];
  let rowCount = 0;
  let warnings = 0;
  /** The time that the user spends in the pager is not the statement's. */
  const untimed = async (work: Promise<void>): Promise<void> => {
    const pausedMs = performance.now();
    await work;
    startedMs += performance.now() - pausedMs;
  };
  const summarize = async (outcome: string, info = ''): Promise<void> => {
    if (!options.hasSummaries) return;
    const seconds = ((performance.now() - startedMs) / 1000).toFixed(2);
    const warned = warnings === 0 ? '' : `, ${plural(warnings, 'warning')}`;
    await output.print(`${outcome}${warned} (${seconds} sec)\n${info === '' ? '' : `${info}\n`}\n`);
  };
  try {
    for await (const event of events) {
      if (event.kind === 'columns') {
        formatter = FORMATTERS[options.format](event.fields.map(columnOf), {
          ...options,
          breaksLines: output.isTerminal,
        });
        decoders = event.fields.map(resultDecoderOf);
        rowCount = 0;
      } else if (event.kind === 'rows') {
        rowCount += event.rows.length;
        if (output.isPagerClosed) continue;
        const rows = event.rows.map((row) => row.map((value, i) => (value === null ? null : decoders[i]!(value))));
        await untimed(output.printResult(formatter!.rows(rows)));
      } else if (event.kind === 'end') {
        await untimed(output.printResult(formatter!.end()).then(() => output.endResult()));
        warnings = event.warnings;
        await summarize(rowCount === 0 ? 'Empty set' : `${plural(rowCount, 'row')} in set`);
      } else {
        const { affectedRows, info, warningStatus } = event.header;
        warnings = warningStatus & 0xffff;
        await summarize(`Query OK, ${plural(affectedRows, 'row')} affected`, info.trim());
      }
    }
  } finally {
    await output.endResult();
  }
  return warnings;
}
