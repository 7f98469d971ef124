/** Formats every field of a server packet as text, so that the responses of two servers can be compared. */

import { Capability, ColumnFlag, Status, WireType } from '../../../../sql/protocol/mysql/wire/constants.ts';
import { PayloadReader } from '../../../../sql/protocol/mysql/wire/payload-reader.ts';

function namesOf(bits: number, names: Readonly<Record<string, number>>): string {
  const known = Object.entries(names).filter(([, bit]) => (bits & bit) !== 0);
  const rest = known.reduce((left, [, bit]) => left & ~bit, bits);
  return [...known.map(([name]) => name), ...(rest === 0 ? [] : [`0x${(rest >>> 0).toString(16)}`])].join('+') || '-';
}

const TYPE_NAMES = new Map<number, string>(Object.entries(WireType).map(([name, code]) => [code, name]));

/** Text where the bytes are printable UTF-8, hexadecimal digits elsewhere. */
export function shown(bytes: Buffer): string {
  const text = bytes.toString('utf8');
  const printable = !text.includes('�') && !/[\0-\x08\x0e-\x1f]/.test(text);
  const long = bytes.length > 400 ? ` (${bytes.length} bytes)` : '';
  return (printable ? JSON.stringify(text.slice(0, 400)) : `0x${bytes.toString('hex').slice(0, 400)}`) + long;
}

export interface Greeting {
  readonly text: string;
  /** The CLIENT_* flags that the server knows. */
  readonly capabilities: number;
}

export function greetingOf(payload: Buffer): Greeting {
  const reader = new PayloadReader(payload);
  const protocol = reader.u8();
  reader.nulBytes();
  reader.skip(4 + 8 + 1);
  const low = reader.u16();
  const collation = reader.u8();
  const status = reader.u16();
  const capabilities = low | (reader.u16() << 16);
  const nonceBytes = reader.u8();
  reader.skip(10 + nonceBytes - 8);
  const plugin = reader.nulBytes().toString();
  const rest = reader.remaining > 0 ? ` rest=${reader.rest().toString('hex')}` : '';
  return {
    text:
      `greeting protocol=${protocol} collation=${collation} status=${namesOf(status, Status)} nonce=${nonceBytes}` +
      ` plugin=${plugin} capabilities=${namesOf(capabilities, Capability)}${rest}`,
    capabilities,
  };
}

export function errorText(payload: Buffer): string {
  return `ERR ${payload.readUInt16LE(1)} ${shown(payload.subarray(3))}`;
}

/** A length-encoded integer of any size. */
function wideInt(reader: PayloadReader): number | bigint {
  if (reader.peek() !== 0xfe) return reader.lenencInt();
  reader.skip(1);
  return reader.u64();
}

function nullable(reader: PayloadReader): string {
  if (reader.peek() !== 0xfb) return shown(reader.lenencBytes());
  reader.skip(1);
  return 'NULL';
}

const TRACKED = ['variable', 'schema', 'state', 'gtids', 'characteristics', 'transaction'];

/** The only one whose data has no length of its own inside. */
const STATE_CHANGED = 2;

function stateChanges(changed: Buffer): string {
  const reader = new PayloadReader(changed);
  const changes: string[] = [];
  while (reader.remaining > 0) {
    const kind = reader.u8();
    const bytes = reader.lenencBytes();
    if (kind === STATE_CHANGED) {
      changes.push(`${TRACKED[kind]}:${shown(bytes)}`);
      continue;
    }
    const data = new PayloadReader(bytes);
    const fields: string[] = [];
    while (data.remaining > 0) fields.push(shown(data.lenencBytes()));
    changes.push(`${TRACKED[kind] ?? kind}:${fields.join('=')}`);
  }
  return changes.join(' ');
}

export interface Ending {
  readonly text: string;
  readonly status: number;
}

/** An OK packet, also one with the header 0xfe that ends rows. */
export function okText(payload: Buffer, capabilities: number): Ending {
  const reader = new PayloadReader(payload);
  const header = reader.u8();
  const affected = reader.lenencInt();
  const insertId = wideInt(reader);
  const status = reader.u16();
  const warnings = reader.u16();
  const info = reader.remaining > 0 ? ` info=${shown(reader.lenencBytes())}` : '';
  const tracks = (capabilities & Capability.SESSION_TRACK) !== 0 && (status & Status.SESSION_STATE_CHANGED) !== 0;
  const changes = tracks ? ` ${stateChanges(reader.lenencBytes())}` : '';
  const rest = reader.remaining > 0 ? ` rest=${reader.rest().toString('hex')}` : '';
  const head = `OK${header === 0 ? '' : '(fe)'} affected=${affected} id=${insertId} warnings=${warnings}`;
  return { text: `${head} status=${namesOf(status, Status)}${info}${changes}${rest}`, status };
}

export function eofText(payload: Buffer): Ending {
  const status = payload.readUInt16LE(3);
  return { text: `EOF warnings=${payload.readUInt16LE(1)} status=${namesOf(status, Status)}`, status };
}

export interface Column {
  readonly text: string;
  readonly type: number;
  readonly unsigned: boolean;
}

/** Parses a column definition. Use `withDefault` for COM_FIELD_LIST, whose definitions end with a default value. */
export function columnOf(payload: Buffer, withDefault = false): Column {
  const reader = new PayloadReader(payload);
  const names = Array.from({ length: 6 }, () => shown(reader.lenencBytes()));
  const fixed = reader.lenencInt();
  const charset = reader.u16();
  const length = reader.u32();
  const type = reader.u8();
  const flags = reader.u16();
  const decimals = reader.u8();
  const filler = reader.u16();
  const value = withDefault ? ` default=${nullable(reader)}` : '';
  const rest = reader.remaining > 0 ? ` rest=${reader.rest().toString('hex')}` : '';
  const odd = fixed !== 0x0c || filler !== 0 ? ` fixed=${fixed} filler=${filler}` : '';
  const [catalog, database, table, originalTable, name, originalName] = names;
  return {
    text:
      `column ${name} of ${catalog}.${database}.${table} (${originalTable}.${originalName}) ${TYPE_NAMES.get(type) ?? type}` +
      ` length=${length} decimals=${decimals} charset=${charset} flags=${namesOf(flags, ColumnFlag)}${value}${odd}${rest}`,
    type,
    unsigned: (flags & ColumnFlag.UNSIGNED) !== 0,
  };
}

export function textRow(payload: Buffer): string {
  const reader = new PayloadReader(payload);
  const values: string[] = [];
  while (reader.remaining > 0) values.push(nullable(reader));
  return `row ${values.join(', ')}`;
}

const FIXED_BYTES = new Map<number, number>([
  [WireType.TINY, 1],
  [WireType.SHORT, 2],
  [WireType.YEAR, 2],
  [WireType.INT24, 4],
  [WireType.LONG, 4],
  [WireType.LONGLONG, 8],
  [WireType.FLOAT, 4],
  [WireType.DOUBLE, 8],
]);

/** Numbers and times as the hexadecimal digits that were sent: nothing is hidden by their decoding. */
export function binaryRow(payload: Buffer, columns: readonly Column[]): string {
  const reader = new PayloadReader(payload, 1);
  const nulls = reader.bytes((columns.length + 9) >> 3);
  const values = columns.map(({ type }, i) => {
    if (((nulls[(i + 2) >> 3] as number) & (1 << ((i + 2) & 7))) !== 0) return 'NULL';
    const size = FIXED_BYTES.get(type);
    if (size !== undefined) return reader.bytes(size).toString('hex');
    const isTime = [WireType.DATE, WireType.TIME, WireType.DATETIME, WireType.TIMESTAMP].some((time) => time === type);
    return isTime ? `time:${reader.lenencBytes().toString('hex')}` : shown(reader.lenencBytes());
  });
  const rest = reader.remaining > 0 ? ` rest=${reader.rest().toString('hex')}` : '';
  return `binary ${values.join(', ')}${rest}`;
}
