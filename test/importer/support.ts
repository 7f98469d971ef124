/** Helpers for the tests of the importer. */

import { join } from 'node:path';
import { crc32, deflateRawSync } from 'node:zlib';
import type { ImportOptions, ImportResult, Shoal } from '../../embedded/index.ts';

export const FILES = join(import.meta.dirname, '..', '..', '..', 'test', 'importer', 'files');

export const CSV = 'id,name,price,day,zip\n1,"Käse, alt",1234.50,2024-03-15,01067\n2,tea,0.75,2023-02-01,00150\n';
export const RECORDS = [
  '{"id":1,"name":"K\\u00e4se, alt","price":1234.50,"day":"2024-03-15","zip":"01067"}',
  '{"zip":"00150","id":2,"name":"tea","price":7.5e-1,"day":"2023-02-01"}',
];

export interface Outcome extends ImportResult {
  readonly types: readonly string[];
  readonly rows: readonly (readonly (string | null)[])[];
}

/** Imports data into a table, and returns its values as text after dropping it. */
export async function imported(
  db: Shoal,
  data: string | Uint8Array | URL,
  options: ImportOptions = {},
): Promise<Outcome> {
  const result = await db.import(typeof data === 'string' ? Buffer.from(data) : data, { table: 't', ...options });
  const items = result.columns.map(({ name }, at) => `CAST(\`${name}\` AS CHAR) AS c${at}`);
  const { rows } = await db.query<Record<string, string | null>>(`SELECT ${items.join()} FROM t`);
  await db.query('DROP TABLE t');
  return { ...result, types: result.columns.map(({ type }) => type), rows: rows.map((row) => Object.values(row)) };
}

/** Returns a ZIP archive. `statedSize` replaces the uncompressed size of the last part. */
function zip(parts: Readonly<Record<string, string>>, statedSize?: number): Buffer {
  const files: Buffer[] = [];
  const directory: Buffer[] = [];
  const entries = Object.entries(parts);
  for (const [at, [name, text]] of entries.entries()) {
    const packed = deflateRawSync(text);
    const header = Buffer.alloc(26);
    header.writeUInt16LE(20, 0);
    header.writeUInt16LE(8, 4);
    header.writeUInt32LE(crc32(text), 10);
    header.writeUInt32LE(packed.length, 14);
    header.writeUInt32LE((at === entries.length - 1 ? statedSize : undefined) ?? Buffer.byteLength(text), 18);
    header.writeUInt16LE(name.length, 22);
    const place = Buffer.alloc(14);
    place.writeUInt32LE(Buffer.concat(files).length, 10);
    files.push(Buffer.from('PK\x03\x04'), header, Buffer.from(name), packed);
    directory.push(Buffer.from('PK\x01\x02\x14\0'), header, place, Buffer.from(name));
  }
  const end = Buffer.alloc(18);
  end.writeUInt16LE(entries.length, 4);
  end.writeUInt16LE(entries.length, 6);
  end.writeUInt32LE(Buffer.concat(directory).length, 8);
  end.writeUInt32LE(Buffer.concat(files).length, 12);
  return Buffer.concat([...files, ...directory, Buffer.from('PK\x05\x06'), end]);
}

/** Returns a workbook with one sheet. The styles 1 and 2 are a date with a time, and a duration. Style 3 has `format`. */
export function workbook(
  rows: string,
  {
    is1904 = false,
    statedSize,
    format = 'General',
    folder = 'xl/',
  }: { folder?: string; is1904?: boolean; format?: string; statedSize?: number } = {},
): Buffer {
  const relationship = (id: string, type: string): string =>
    `<Relationship Id="${id}" Type="x/${type}" Target="${id}.xml"/>`;
  const parts = {
    '_rels/.rels': `<all>${relationship(`${folder}workbook`, 'officeDocument')}</all>`,
    [`${folder}workbook.xml`]: `<workbook><workbookPr date1904="${is1904}"/><sheet name="One" r:id="sheet"/></workbook>`,
    [`${folder}_rels/workbook.xml.rels`]: `<all>${relationship('sheet', 'worksheet')}${relationship('styles', 'styles')}</all>`,
    [`${folder}styles.xml`]: `<styleSheet><numFmts><numFmt numFmtId="164" formatCode='${format}'/></numFmts>
      <cellXfs><xf/><xf numFmtId="22"/><xf numFmtId="46"/><xf numFmtId="164"/></cellXfs></styleSheet>`,
    [`${folder}sheet.xml`]: `<worksheet><sheetData>${rows}</sheetData></worksheet>`,
  };
  return zip(parts, statedSize);
}
