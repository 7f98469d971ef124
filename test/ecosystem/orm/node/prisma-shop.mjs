/**
 * The schema, the migration and the generated client that Prisma's programs share.
 *
 * The client needs no native engine: its query compiler is WebAssembly, and a driver adapter talks to the server. The
 * schema engine, which migrates and introspects, is a native program that npm does not have. The tables therefore come from
 * the text of a migration, as `prisma migrate` writes it.
 */

import { execFileSync } from 'node:child_process';
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { pathToFileURL } from 'node:url';
import { require } from './program.mjs';

const SCHEMA = `
generator client {
  provider        = "prisma-client"
  output          = "./client"
  previewFeatures = ["relationJoins"]
}
datasource db {
  provider = "mysql"
}
model Author {
  id    Int       @id @default(autoincrement())
  name  String    @unique @db.VarChar(100)
  born  DateTime? @db.Date
  notes Json?
  books Book[]
}
model Book {
  id       String   @id @default(uuid())
  title    String
  price    Decimal  @default(9.5) @db.Decimal(8, 2)
  form     Form     @default(novel)
  isSold   Boolean  @default(false)
  copies   BigInt   @default(0)
  cover    Bytes?
  made     DateTime @default(now())
  author   Author   @relation(fields: [authorId], references: [id], onDelete: Cascade)
  authorId Int
  tags     Tag[]
  @@index([title, price])
  @@fulltext([title])
}
model Tag {
  name  String @id @db.VarChar(40)
  books Book[]
}
enum Form {
  novel
  poem
}`;

const COLLATED = 'DEFAULT CHARACTER SET utf8mb4 COLLATE utf8mb4_unicode_ci';
const MIGRATION = `
-- CreateTable
CREATE TABLE \`Author\` (
    \`id\` INTEGER NOT NULL AUTO_INCREMENT,
    \`name\` VARCHAR(100) NOT NULL,
    \`born\` DATE NULL,
    \`notes\` JSON NULL,

    UNIQUE INDEX \`Author_name_key\`(\`name\`),
    PRIMARY KEY (\`id\`)
) ${COLLATED};

-- CreateTable
CREATE TABLE \`Book\` (
    \`id\` VARCHAR(191) NOT NULL,
    \`title\` VARCHAR(191) NOT NULL,
    \`price\` DECIMAL(8, 2) NOT NULL DEFAULT 9.5,
    \`form\` ENUM('novel', 'poem') NOT NULL DEFAULT 'novel',
    \`isSold\` BOOLEAN NOT NULL DEFAULT false,
    \`copies\` BIGINT NOT NULL DEFAULT 0,
    \`cover\` LONGBLOB NULL,
    \`made\` DATETIME(3) NOT NULL DEFAULT CURRENT_TIMESTAMP(3),
    \`authorId\` INTEGER NOT NULL,

    INDEX \`Book_title_price_idx\`(\`title\`, \`price\`),
    FULLTEXT INDEX \`Book_title_idx\`(\`title\`),
    PRIMARY KEY (\`id\`)
) ${COLLATED};

-- CreateTable
CREATE TABLE \`Tag\` (
    \`name\` VARCHAR(40) NOT NULL,

    PRIMARY KEY (\`name\`)
) ${COLLATED};

-- CreateTable
CREATE TABLE \`_BookToTag\` (
    \`A\` VARCHAR(191) NOT NULL,
    \`B\` VARCHAR(40) NOT NULL,

    UNIQUE INDEX \`_BookToTag_AB_unique\`(\`A\`, \`B\`),
    INDEX \`_BookToTag_B_index\`(\`B\`)
) ${COLLATED};

-- AddForeignKey
ALTER TABLE \`Book\` ADD CONSTRAINT \`Book_authorId_fkey\` FOREIGN KEY (\`authorId\`) REFERENCES \`Author\`(\`id\`) ON DELETE CASCADE ON UPDATE CASCADE;

-- AddForeignKey
ALTER TABLE \`_BookToTag\` ADD CONSTRAINT \`_BookToTag_A_fkey\` FOREIGN KEY (\`A\`) REFERENCES \`Book\`(\`id\`) ON DELETE CASCADE ON UPDATE CASCADE;

-- AddForeignKey
ALTER TABLE \`_BookToTag\` ADD CONSTRAINT \`_BookToTag_B_fkey\` FOREIGN KEY (\`B\`) REFERENCES \`Tag\`(\`name\`) ON DELETE CASCADE ON UPDATE CASCADE;
`;

/** The generated client is TypeScript, in a folder from which its packages can be found. */
export async function generate(moreModels = '') {
  const packages = dirname(require.resolve('prisma/package.json'));
  const folder = mkdtempSync(join(packages, '..', '..', 'shop-'));
  try {
    writeFileSync(join(folder, 'schema.prisma'), `${SCHEMA}\n${moreModels}`);
    // Else it would fetch the schema engine, which it does not use here.
    const env = { ...process.env, PRISMA_SCHEMA_ENGINE_BINARY: process.execPath, CHECKPOINT_DISABLE: '1' };
    const program = join(packages, 'build', 'index.js');
    execFileSync(process.execPath, [program, 'generate', '--schema=schema.prisma'], {
      cwd: folder,
      env,
      stdio: 'pipe',
    });
    const outfile = join(folder, 'client.mjs');
    require('esbuild').buildSync({
      entryPoints: [join(folder, 'client', 'client.ts')],
      outfile,
      bundle: true,
      packages: 'external',
      platform: 'node',
      format: 'esm',
    });
    return await import(pathToFileURL(outfile).href);
  } finally {
    rmSync(folder, { recursive: true });
  }
}

export async function migrate(prisma) {
  for (const statement of MIGRATION.split(';\n').filter((text) => text.trim() !== '')) {
    await prisma.$executeRawUnsafe(statement);
  }
}

export const failsWith = (code) => (error) => error.name === 'PrismaClientKnownRequestError' && error.code === code;
