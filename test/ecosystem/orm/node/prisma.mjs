import assert from 'node:assert/strict';
import { failsWith, generate, migrate } from './prisma-shop.mjs';
import { require, server } from './program.mjs';

const { PrismaClient } = await generate();
const { PrismaMariaDb } = require('@prisma/adapter-mariadb');
const prisma = new PrismaClient({ adapter: new PrismaMariaDb({ ...server, connectionLimit: 4 }) });

await migrate(prisma);
const columns = await prisma.$queryRaw`SELECT column_name AS name, column_type AS type, column_default AS value
  FROM information_schema.columns WHERE table_schema = ${server.database} AND table_name = 'Book' ORDER BY ordinal_position`;
assert.deepEqual(
  columns.map(({ name, type, value }) => [name, type, value].join(' ').trim()),
  [
    'id varchar(191)',
    'title varchar(191)',
    'price decimal(8,2) 9.50',
    "form enum('novel','poem') novel",
    'isSold tinyint(1) 0',
    'copies bigint 0',
    'cover longblob',
    'made datetime(3) CURRENT_TIMESTAMP(3)',
    'authorId int',
  ],
);
const references =
  await prisma.$queryRaw`SELECT k.column_name AS name, k.referenced_table_name AS target, r.delete_rule AS rule
  FROM information_schema.key_column_usage AS k JOIN information_schema.referential_constraints AS r
    ON BINARY k.constraint_name = BINARY r.constraint_name AND r.constraint_schema = k.table_schema
  WHERE BINARY k.table_schema = ${server.database} AND k.referenced_column_name IS NOT NULL ORDER BY BINARY k.constraint_name`;
assert.deepEqual(references, [
  { name: 'authorId', target: 'Author', rule: 'CASCADE' },
  { name: 'A', target: 'Book', rule: 'CASCADE' },
  { name: 'B', target: 'Tag', rule: 'CASCADE' },
]);

const tag = (name) => ({ where: { name }, create: { name } });
const austen = await prisma.author.create({
  data: {
    name: 'Austen',
    born: new Date('1775-12-16'),
    notes: { home: 'Bath', letters: [1, null] },
    books: {
      create: [
        { title: 'Emma', copies: 2n ** 53n + 1n, tags: { connectOrCreate: [tag('wit'), tag('love')] } },
        { title: 'Lady Susan', price: '4.25', cover: Buffer.from([0, 255]), tags: { connectOrCreate: tag('wit') } },
      ],
    },
  },
});
assert.deepEqual(austen.notes, { home: 'Bath', letters: [1, null] });
assert.equal(austen.born.toISOString(), '1775-12-16T00:00:00.000Z');
for (const relationLoadStrategy of ['query', 'join']) {
  const { books } = await prisma.author.findFirstOrThrow({
    relationLoadStrategy,
    where: { notes: { path: '$.home', equals: 'Bath' }, books: { some: { tags: { some: { name: 'love' } } } } },
    include: {
      books: { orderBy: { title: 'asc' }, include: { tags: { orderBy: { name: 'asc' } }, _count: true } },
    },
  });
  assert.deepEqual(
    books.map(({ title, price, tags, copies, isSold, _count }) => {
      return [title, String(price), tags.map(({ name }) => name).join(), copies, isSold, _count.tags];
    }),
    [
      ['Emma', '9.5', 'love,wit', 2n ** 53n + 1n, false, 2],
      ['Lady Susan', '4.25', 'wit', 0n, false, 1],
    ],
  );
  assert.deepEqual([...books[1].cover], [0, 255]);
  assert.ok(Math.abs(books[0].made - Date.now()) < 60_000);
}

await assert.rejects(prisma.author.create({ data: { name: 'AUSTEN' } }), failsWith('P2002'));
await assert.rejects(prisma.book.create({ data: { title: 'Nobody', authorId: 99 } }), failsWith('P2003'));
await assert.rejects(prisma.author.delete({ where: { id: 99 } }), failsWith('P2025'));
const many = await prisma.author.createMany({ data: [{ name: 'Austen' }, { name: 'Homer' }], skipDuplicates: true });
assert.equal(many.count, 1);
const homer = await prisma.author.upsert({
  where: { name: 'Homer' },
  create: { name: 'Homer' },
  update: { books: { create: { title: 'Iliad', form: 'poem' } } },
  include: { books: true },
});
assert.equal(homer.books[0].form, 'poem');

const undone = prisma.$transaction(
  async (tx) => {
    const { count } = await tx.book.updateMany({
      where: { price: { lt: 5 } },
      data: { price: { multiply: 2 }, isSold: true },
    });
    assert.equal(count, 1);
    assert.equal(await tx.book.count({ where: { isSold: true } }), 1);
    assert.equal(await prisma.book.count({ where: { isSold: true } }), 0);
    throw new Error('changed my mind');
  },
  { isolationLevel: 'RepeatableRead' },
);
await assert.rejects(undone, /changed my mind/);
const [sum, groups] = await prisma.$transaction([
  prisma.book.aggregate({ _sum: { price: true }, _max: { title: true } }),
  prisma.book.groupBy({ by: ['form'], _count: true, orderBy: { form: 'asc' }, having: { price: { _avg: { gt: 1 } } } }),
]);
assert.deepEqual([String(sum._sum.price), sum._max.title], ['23.25', 'Lady Susan']);
assert.deepEqual(
  groups.map(({ form, _count }) => [form, _count]),
  [
    ['novel', 2],
    ['poem', 1],
  ],
);
const found = await prisma.book.findMany({
  where: { title: { search: 'susan iliad' }, NOT: { title: { contains: 'emma' } } },
  orderBy: [{ author: { name: 'desc' } }, { title: 'asc' }],
  select: { title: true },
});
assert.deepEqual(found, [{ title: 'Iliad' }, { title: 'Lady Susan' }]);
const first = await prisma.book.findFirst({ orderBy: { title: 'asc' } });
const page = await prisma.book.findMany({ cursor: { id: first.id }, skip: 1, take: 1, orderBy: { title: 'asc' } });
assert.equal(page[0].title, 'Iliad');
await prisma.author.deleteMany({ where: { name: { in: ['Austen', 'Homer'] } } });
assert.equal(await prisma.book.count(), 0);
await prisma.$disconnect();
