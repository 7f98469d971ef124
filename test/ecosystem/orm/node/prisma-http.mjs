/** Prisma's PlanetScale adapter, compared with its MariaDB adapter, as Prisma has none for mysql2. */

import assert from 'node:assert/strict';
import { assertRows, COLUMNS, sampleRows, utcDate } from './column-types.mjs';
import { failsWith, generate, migrate } from './prisma-shop.mjs';
import { require, server, url } from './program.mjs';

/** The columns that Prisma can model. Only raw queries use the others. */
const FIELDS = {
  flag: 'Boolean?',
  i8: 'Int? @db.TinyInt',
  u8: 'Int? @db.UnsignedTinyInt',
  i16: 'Int? @db.SmallInt',
  u16: 'Int? @db.UnsignedSmallInt',
  i24: 'Int? @db.MediumInt',
  u24: 'Int? @db.UnsignedMediumInt',
  i32: 'Int?',
  u32: 'Int? @db.UnsignedInt',
  i64: 'BigInt?',
  u64: 'BigInt? @db.UnsignedBigInt',
  f32: 'Float? @db.Float',
  f64: 'Float?',
  exact: 'Decimal?',
  bits: 'Bytes? @db.Bit(64)',
  era: 'Int? @db.Year',
  day: 'DateTime? @db.Date',
  clock: 'DateTime? @db.Time(3)',
  moment: 'DateTime? @db.DateTime(6)',
  stamp: 'DateTime? @db.Timestamp(3)',
  letters: 'String? @db.Char(3)',
  words: 'String? @db.VarChar(100)',
  latin: 'String? @db.VarChar(10)',
  cased: 'String? @db.VarChar(100)',
  text8: 'String? @db.TinyText',
  text16: 'String? @db.Text',
  text24: 'String? @db.MediumText',
  text32: 'String? @db.LongText',
  padded: 'Bytes? @db.Binary(4)',
  bytes: 'Bytes? @db.VarBinary(256)',
  blob8: 'Bytes? @db.TinyBlob',
  blob16: 'Bytes? @db.Blob',
  blob24: 'Bytes? @db.MediumBlob',
  blob32: 'Bytes?',
  choice: 'Choice?',
  doc: 'Json?',
};
const { Prisma, PrismaClient } = await generate(`
model Sample {
  id Int @id
  ${Object.entries(FIELDS)
    .map((field) => field.join(' '))
    .join('\n')}
}
enum Choice {
  plain
  sweet @map("süß")
}`);
const { PrismaMariaDb } = require('@prisma/adapter-mariadb');
const { PrismaPlanetScale } = require('@prisma/adapter-planetscale');
const socket = new PrismaClient({ adapter: new PrismaMariaDb({ ...server, connectionLimit: 4 }) });
const http = new PrismaClient({ adapter: new PrismaPlanetScale({ url }) });

await migrate(http);
const definitions = Object.entries(COLUMNS).map(([name, [type]]) => `${name} ${type}`);
await http.$executeRawUnsafe(`CREATE TABLE Sample (id INT PRIMARY KEY, ${definitions})`);

const modelRows = sampleRows({
  flag: Boolean,
  i64: BigInt,
  u64: BigInt,
  // With either adapter, Prisma rounds the largest double up, out of its range.
  f64: (value) => Math.min(value, 1e308),
  exact: (text) => new Prisma.Decimal(text),
  day: (text) => new Date(text),
  clock: (text) => utcDate(`1970-01-01 ${text}`),
  moment: utcDate,
  stamp: utcDate,
  choice: (text) => (text === 'süß' ? 'sweet' : text),
}).map((row) => Object.fromEntries(['id', ...Object.keys(FIELDS)].map((name) => [name, row[name]])));
const readModel = (prisma) => prisma.sample.findMany({ orderBy: { id: 'asc' } });

/** With either adapter, a TIME that is not a time of day becomes an invalid Date, so this also reads it as text. */
async function readRaw(prisma) {
  const rows = await prisma.$queryRaw`SELECT *, CAST(span AS CHAR) AS spanText FROM Sample ORDER BY id`;
  return rows.map((row) => ({ ...row, span: String(row.span) }));
}

/**
 * Converts rows from HTTP to what the MariaDB adapter returns. Its prepared statements get the four bytes of a FLOAT
 * instead of its text, and its driver splits a SET.
 */
function asOverSocket(rows) {
  return rows.map((row) => ({
    ...row,
    f32: row.f32 && Math.fround(row.f32),
    ...(typeof row.choices === 'string' && { choices: row.choices.split(',').filter(Boolean) }),
  }));
}

const rawResults = [];
for (const [name, writer] of Object.entries({ http, socket })) {
  await writer.sample.createMany({ data: modelRows.map((row) => ({ ...row, doc: row.doc ?? Prisma.DbNull })) });
  assertRows(await readModel(http), modelRows, `${name} to http`);
  assertRows(await readModel(socket), asOverSocket(modelRows), `${name} to socket`);
  assert.equal((await writer.sample.deleteMany()).count, 3);

  for (const row of sampleRows({ doc: JSON.stringify })) {
    assert.equal(await writer.$executeRaw`INSERT INTO Sample VALUES (${Prisma.join(Object.values(row))})`, 1);
  }
  const raw = await readRaw(http);
  rawResults.push(raw);
  assertRows(await readRaw(socket), asOverSocket(raw), `raw from ${name}`);
  assertRows(await readModel(socket), asOverSocket(await readModel(http)), `raw from ${name}, through the model`);
  assert.deepEqual(
    [raw[1].u64, raw[1].f64, raw[1].choices, raw[1].spanText],
    [2n ** 64n - 1n, Number.MAX_VALUE, 'a,ß', '838:59:59.000000'],
  );
  await writer.sample.deleteMany();
}
assertRows(rawResults[0], rawResults[1], 'raw from http and from socket');

const names = async (prisma) => (await prisma.author.findMany({ orderBy: { id: 'asc' } })).map(({ name }) => name);
const addAuthor = (prisma, name) => prisma.author.create({ data: { name } });
await http.$transaction(async (tx) => {
  const books = { create: { title: 'Emma', cover: Buffer.from([0, 255]), tags: { create: { name: 'wit' } } } };
  await tx.author.create({ data: { name: 'Austen', notes: { mood: '🎩' }, books } });
  const undone = tx.$transaction(async (nested) => {
    await addAuthor(nested, 'Nobody');
    throw new Error('changed my mind');
  });
  await assert.rejects(undone, /changed my mind/);
  assert.deepEqual([await names(tx), await names(http), await names(socket)], [['Austen'], [], []]);
});
for (const relationLoadStrategy of ['query', 'join']) {
  const query = { relationLoadStrategy, include: { books: { include: { tags: true } } } };
  assert.deepEqual(await http.author.findMany(query), await socket.author.findMany(query));
}

const undone = http.$transaction(async (tx) => {
  await addAuthor(tx, 'Sappho');
  await tx.book.create({ data: { title: 'Nobody', authorId: 99 } });
});
await assert.rejects(undone, failsWith('P2003'));
await assert.rejects(http.$transaction([addAuthor(http, 'Ovid'), addAuthor(http, 'AUSTEN')]), failsWith('P2002'));
await assert.rejects(http.author.delete({ where: { id: 99 } }), failsWith('P2025'));
const [, count] = await http.$transaction([addAuthor(http, 'Homer'), http.author.count()]);
assert.equal(count, 2);
assert.deepEqual(await names(socket), ['Austen', 'Homer']);

// The PlanetScale adapter sends the isolation level in another session, so the transaction has the default level.
const seesCommit = (prisma, name) =>
  prisma.$transaction(
    async (tx) => {
      await names(tx);
      await addAuthor(socket, name);
      return (await names(tx)).includes(name);
    },
    { isolationLevel: 'ReadCommitted' },
  );
assert.deepEqual([await seesCommit(socket, 'Basho'), await seesCommit(http, 'Rumi')], [true, false]);
await Promise.all([http.$disconnect(), socket.$disconnect()]);
