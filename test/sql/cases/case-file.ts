/**
 * The format of SQL case files. Records are separated by empty lines. A record has a line with its kind, the SQL,
 * `----`, and MySQL's result: rows with values joined by `|` (NULL for null), `ok AFFECTED INFO`, or `error ERRNO
 * MESSAGE`. The kinds are:
 * - `statement` and `query`.
 * - `query sorted`, which ignores the row order.
 * - `insert`, which also records the insert id: `ok AFFECTED id ID INFO`.
 * - `call`, which may return several results, each followed by `--`.
 *
 * Lines that start with `#` are comments. `{files}` stands for an initially empty directory on the server's machine.
 */

export interface CaseRecord {
  readonly kind: 'statement' | 'insert' | 'query' | 'query sorted' | 'call';
  readonly comments: readonly string[];
  readonly sql: string;
  readonly expected: readonly string[];
}

export function parseCases(text: string): CaseRecord[] {
  const records: CaseRecord[] = [];
  for (const block of text.split(/\n\s*\n/)) {
    const lines = block.split('\n').filter((line) => line.trim() !== '');
    const comments = lines.filter((line) => line.startsWith('#'));
    const [head, ...rest] = lines.filter((line) => !line.startsWith('#'));
    if (head === undefined) continue;
    if (!isKind(head)) throw new Error(`unknown record: ${head}`);
    const at = rest.indexOf('----');
    const sql = (at < 0 ? rest : rest.slice(0, at)).join('\n');
    records.push({ kind: head, comments, sql, expected: at < 0 ? [] : rest.slice(at + 1) });
  }
  return records;
}

function isKind(head: string): head is CaseRecord['kind'] {
  return ['statement', 'insert', 'query', 'query sorted', 'call'].includes(head);
}

export function okLine(kind: CaseRecord['kind'], affected: number, id: number | bigint | string, info: string): string {
  const shown = kind === 'insert' ? ` id ${BigInt.asIntN(64, BigInt(id))}` : '';
  return `ok ${affected}${shown} ${info}`.trim();
}

export function printCases(records: readonly CaseRecord[]): string {
  return `${records
    .map(({ kind, comments, sql, expected }) => [...comments, kind, sql, '----', ...expected].join('\n'))
    .join('\n\n')}\n`;
}

export const FILES = '{files}';

/** One line per row. */
export function rowLines(rows: readonly (readonly (string | null)[])[], kind: CaseRecord['kind']): readonly string[] {
  const lines = rows.map((row) =>
    row.map((value) => (value === null ? 'NULL' : value.replaceAll('\n', '\\n'))).join('|'),
  );
  const shown = lines.map((line) => (line === '' ? "''" : line));
  return kind === 'query sorted' ? shown.toSorted() : shown;
}
