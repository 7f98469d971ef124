/**
 * `npm run bench -- binlog [--json] [--rows 100000] [--only 'translate: inserts'] [--transaction-mb 1024]`
 *
 * Measures the CPU time, on one core, of turning committed changes into binlog events. The table has ten columns, and
 * transactions have 1,000 rows or one. `translate` is measured alone and together with the merge and the checksums. The
 * minimum of several rounds is reported, because other load on the machine can only add time.
 *
 * With `--transaction-mb`, it runs one transaction of that size instead and also reports the memory used.
 */

import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { parseArgs } from 'node:util';
import {
  assert,
  composeTs,
  type DatabaseId,
  type IndexId,
  isPromise,
  realEnv,
  type TableId,
  Task,
  TemporaryFiles,
  type Ts,
} from '../../base/index.ts';
import {
  assignEventPositions,
  type CommittedTransaction,
  type TransactionItem,
  TransactionMerge,
  Translator,
} from '../../binlog/index.ts';
import {
  DateTime,
  type Datum,
  Decimal,
  encodeIntHandle,
  type FieldType,
  fieldTypes,
  findTimeZone,
  type IndexInfo,
  plainColumn,
  RowEncoder,
  recordKey,
  type TableInfo,
  type TimeZone,
  tableWithDefaults,
} from '../../engine/index.ts';
import { openTestStorage } from '../../test/sql/support/test-storage.ts';
import type { CommittedChange } from '../../tikv-lite/index.ts';

const ROUNDS = 7;
const utc = findTimeZone('UTC') as TimeZone;
const settings = {
  serverId: 1,
  serverVersion: '8.0.44',
  maxFileBytes: 1 << 30,
  rowMetadata: 'full',
  eventFormat: 8,
} as const;

const columns: readonly (readonly [string, FieldType, (id: number) => Datum])[] = [
  ['id', fieldTypes.int(), (id) => id],
  ['kind', fieldTypes.tinyint(), (id) => id % 100],
  ['customer', fieldTypes.bigint(), (id) => id * 1_000_003],
  ['price', fieldTypes.decimal(12, 2), (id) => new Decimal(id * 7, 2)],
  ['ratio', fieldTypes.double(), (id) => id / 7],
  ['name', fieldTypes.varchar(40), (id) => `customer ${id}`],
  ['street', fieldTypes.varchar(200), (id) => `${id} Long Street, some town that has a name`],
  ['made', fieldTypes.datetime(), (id) => DateTime.of(2026, 1 + (id % 12), 1 + (id % 28), id % 24)],
  ['changed', fieldTypes.timestamp(3), (id) => DateTime.of(2026, 2, 3, id % 24, id % 60, 0, 123_000)],
  ['note', fieldTypes.text(), (id) => (id % 4 === 0 ? null : 'nothing in particular')],
];

function makeTable(): TableInfo {
  const plain = tableWithDefaults({
    id: 100 as TableId,
    databaseId: 1 as DatabaseId,
    name: 'orders',
    charset: 'utf8mb4',
    collation: 'utf8mb4_0900_ai_ci',
    columns: columns.map(([name, type], i) => plainColumn(i, name, type)),
  });
  const primary: IndexInfo = {
    id: 1 as IndexId,
    name: 'PRIMARY',
    columns: [{ columnOffset: 0, prefixLength: -1, descending: false }],
    unique: true,
    primary: true,
    invisible: false,
    kind: 'btree',
    comment: '',
    state: 'public',
  };
  return { ...plain, indexes: [primary], pkIsHandle: true };
}

const table = makeTable();

/** Builds committed changes. For an update, the old value is the row of another id. */
function makeChanges(rows: number, perTransaction: number, isUpdate: boolean): CommittedChange[] {
  const encoder = new RowEncoder(table.columns.slice(1));
  const rowOf = (id: number): Buffer =>
    encoder.encode(
      columns.slice(1).map(([, , value]) => value(id)),
      utc,
    );
  return Array.from({ length: rows }, (_, i) => {
    const startTs = composeTs(1_800_000_000_000 + Math.floor(i / perTransaction), 0);
    return {
      key: recordKey(table.id, encodeIntHandle(i)),
      startTs,
      commitTs: startTs,
      value: rowOf(i),
      oldValue: isUpdate ? rowOf(i + 1) : undefined,
      order: 2 ** 28 + (i % perTransaction) + 1,
    };
  });
}

/** Groups the changes into transactions, as the merge emits them. */
function* transactionsOf(changes: readonly CommittedChange[], perTransaction: number): Generator<CommittedTransaction> {
  for (let at = 0; at < changes.length; at += perTransaction) {
    const [first] = changes.slice(at, at + 1);
    let items: TransactionItem[] = changes
      .slice(at, at + perTransaction)
      .map(({ key, value, oldValue, order = 0 }) => ({ kind: 'key', key, order, before: oldValue, after: value }));
    yield {
      startTs: first?.startTs as Ts,
      commitTs: first?.commitTs as Ts,
      next: () => {
        const page = items;
        items = [];
        return page;
      },
      close: () => undefined,
    };
  }
}

async function translateAll(
  translator: Translator,
  transactions: Iterable<CommittedTransaction>,
  signs: boolean,
): Promise<number> {
  let bytes = 0;
  for (const transaction of transactions) {
    const translated = translator.translate(transaction);
    const [entry] = (isPromise(translated) ? await translated : translated).entries;
    if (entry === undefined) continue;
    for (;;) {
      const next = entry.next();
      const piece = isPromise(next) ? await next : next;
      if (piece.length === 0) break;
      bytes += piece.length;
      if (signs) assignEventPositions(piece, bytes);
    }
    entry.close();
  }
  return bytes;
}

/** The memory limit of the merge in a binlog node. */
const MERGE_BYTES = 64 << 20;
const LARGE_VALUE = 'a long text '.repeat(80);
const PAGE = 1000;

/** Runs one transaction of 1 KB rows, which are generated as they are consumed. */
async function runLarge(translator: Translator, files: TemporaryFiles, sizeBytes: number): Promise<void> {
  const before = process.cpuUsage();
  const merge = new TransactionMerge({ files, maxBytes: MERGE_BYTES });
  const encoder = new RowEncoder(table.columns.slice(1));
  const startTs = composeTs(1_800_000_000_000, 0);
  const commitTs = composeTs(1_800_000_000_001, 0);
  let rows = 0;
  for (let made = 0; made < sizeBytes;) {
    const page = Array.from({ length: PAGE }, (): CommittedChange => {
      const id = ++rows;
      const values = columns.slice(1).map(([name, , value]) => (name === 'note' ? LARGE_VALUE : value(id)));
      const value = encoder.encode(values, utc);
      made += value.length;
      return {
        key: recordKey(table.id, encodeIntHandle(id)),
        startTs,
        commitTs,
        value,
        oldValue: undefined,
        order: 2 ** 28 + id,
      };
    });
    await merge.add(page);
  }
  const transaction = await merge.next(commitTs);
  assert(transaction !== undefined, 'it is whole');
  const bytes = await translateAll(translator, [transaction], true);
  transaction.close();
  await merge.close();
  const { user, system } = process.cpuUsage(before);
  const megabytes = (many: number): string => `${Math.round(many / 2 ** 20)} MB`;
  const needed = megabytes(process.resourceUsage().maxRSS * 1024);
  const seconds = ((user + system) / 1e6).toFixed(0);
  console.log(
    `one transaction of ${rows} rows, ${megabytes(bytes)} of events: ${needed} of memory, ${seconds} s of CPU`,
  );
}

interface Figure {
  readonly name: string;
  readonly rowsPerSecond: number;
  readonly bytesPerRow: number;
}

async function measure(name: string, rows: number, run: () => Promise<number>): Promise<Figure> {
  let best = Number.POSITIVE_INFINITY;
  let bytes = 0;
  for (let round = 0; round < ROUNDS; round++) {
    const before = process.cpuUsage();
    bytes = await run();
    const { user, system } = process.cpuUsage(before);
    best = Math.min(best, user + system);
  }
  return { name, rowsPerSecond: Math.round((rows / best) * 1e6), bytesPerRow: Math.round(bytes / rows) };
}

export async function runBinlog(argv: readonly string[]): Promise<number> {
  const options = {
    json: { type: 'boolean', default: false },
    rows: { type: 'string', default: '100000' },
    only: { type: 'string', default: '' },
    'transaction-mb': { type: 'string' },
  } as const;
  const { values } = parseArgs({ args: [...argv], options });
  const rows = Number(values.rows);
  const temporaryFiles = new TemporaryFiles(realEnv.disk, {
    directory: join(tmpdir(), `shoal-bench-${process.pid}`),
    quotaBytes: Number.MAX_SAFE_INTEGER,
  });
  const database = { id: 1 as DatabaseId, name: 'shop', charset: 'utf8mb4', collation: 'utf8mb4_0900_ai_ci' };
  const databases = [{ info: database, tables: new Map([[table.name, table]]) }];
  const translator = new Translator({
    databases,
    settings,
    temporaryFiles,
    storage: await openTestStorage(),
    task: new Task(realEnv),
    host: realEnv.host,
  });
  if (values['transaction-mb'] !== undefined) {
    await runLarge(translator, temporaryFiles, Number(values['transaction-mb']) * 2 ** 20);
    await temporaryFiles.close();
    return 0;
  }
  const figures: Figure[] = [];
  const add = async (name: string, run: () => Promise<number>): Promise<void> => {
    if (name.includes(values.only)) figures.push(await measure(name, rows, run));
  };
  for (const [name, perTransaction, isUpdate] of [
    ['inserts, 1000 a transaction', 1000, false],
    ['updates, 1000 a transaction', 1000, true],
    ['inserts, one a transaction', 1, false],
  ] as const) {
    const changes = makeChanges(rows, perTransaction, isUpdate);
    await add(`translate: ${name}`, () => translateAll(translator, transactionsOf(changes, perTransaction), false));
    await add(`merge, translate, sign: ${name}`, async () => {
      const merge = new TransactionMerge({ files: temporaryFiles, maxBytes: 1 << 30 });
      let bytes = 0;
      for (let at = 0; at < changes.length; at += 10_000) {
        const page = changes.slice(at, at + 10_000);
        await merge.add(page);
        const resolvedTs = page.at(-1)?.commitTs as Ts;
        for (let next = merge.next(resolvedTs); next !== undefined; next = merge.next(resolvedTs)) {
          const transaction = isPromise(next) ? await next : next;
          if (transaction === undefined) break;
          bytes += await translateAll(translator, [transaction], true);
          transaction.close();
        }
      }
      await merge.close();
      return bytes;
    });
  }
  await temporaryFiles.close();
  if (values.json) console.log(JSON.stringify({ rows, figures }));
  else
    for (const { name, rowsPerSecond, bytesPerRow } of figures)
      console.log(`${name}: ${rowsPerSecond.toLocaleString('en')} rows/s of ${bytesPerRow} bytes`);
  return 0;
}
