/** Decodes the fields of a text file in the file's character set. Fields that are invalid in it stay binary. */

import {
  type Charset,
  type Datum,
  type FieldType,
  fieldTypes,
  findCharset,
  findCollation,
  sqlErrors,
} from '../../../engine/index.ts';

const NON_ASCII = /[\x80-\xff]/;
/** Longer than any field. Fields are truncated to their column's length, not to this. */
const MAX_FIELD_LENGTH = 0xffff_ffff;

export class FileFieldDecoder {
  readonly charset: Charset;
  /** The type of every field. */
  readonly type: FieldType;

  /** Throws 1115. */
  constructor(charsetName: string) {
    const charset = findCharset(charsetName);
    if (charset === undefined) throw sqlErrors.unknownCharacterSet(charsetName);
    this.charset = charset;
    const isBinary = charset.name === 'binary';
    this.type = isBinary
      ? fieldTypes.varbinary(MAX_FIELD_LENGTH)
      : fieldTypes.varchar(MAX_FIELD_LENGTH, findCollation(charset.defaultCollation));
  }

  /** `bytes` is a binary string. As in MySQL, an invalid UTF-8 lead byte throws 1300. */
  valueOf(bytes: string): Datum {
    if (this.charset.name === 'binary') return Buffer.from(bytes, 'latin1');
    if (!NON_ASCII.test(bytes)) return bytes;
    const buffer = Buffer.from(bytes, 'latin1');
    const text = this.charset.decode(buffer);
    if (text !== undefined) return text;
    if (this.charset.name.startsWith('utf8')) checkLeadBytes(this.charset, buffer);
    return buffer;
  }
}

function checkLeadBytes(charset: Charset, bytes: Buffer): void {
  for (let at = 0; at < bytes.length;) {
    const length = sequenceLength(charset, bytes[at] as number);
    if (length === 0) throw sqlErrors.invalidCharacterString(charset.name, bytes.toString('utf8', 0, at));
    const isCharacter = length > 1 && charset.decode(bytes.subarray(at, at + length)) !== undefined;
    at += isCharacter ? length : 1;
  }
}

/** Returns the length of the UTF-8 sequence that starts with `lead`, or 0 if it is not a lead byte. */
export function sequenceLength(charset: Charset, lead: number): number {
  if (lead < 0x80) return 1;
  if (lead < 0xc2) return 0;
  if (lead < 0xe0) return 2;
  if (lead < 0xf0) return 3;
  return lead < 0xf8 && charset.maxBytes === 4 ? 4 : 0;
}
