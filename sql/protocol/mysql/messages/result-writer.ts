/**
 * Writes the responses of a command: OK, ERR, and result sets in the text or binary protocol. There is one per
 * connection, and `begin` prepares it for the next command.
 *
 * Bytes accumulate in the connection's PacketBuffer, and are sent when they reach FLUSH_THRESHOLD_BYTES or the command completes.
 * `rows` returns a promise when the client applies backpressure.
 */

import { chain, type ValueOrPromise } from '../../../../base/index.ts';
import { type Batch, type Datum, type SqlError, StoredBatch, type Vector } from '../../../../engine/index.ts';
import type { OkResult, ResultColumn } from '../../../statement/result.ts';
import { FLUSH_THRESHOLD_BYTES } from '../limits.ts';
import type { EncodedRows, ResultWriter, RowFormat, SessionStateChange } from '../session-port.ts';
import { Capability, Status } from '../wire/constants.ts';
import type { PacketBuffer } from '../wire/packet-buffer.ts';
import { writeBinaryRow } from './binary-row.ts';
import { type EncodedColumns, encodedColumns } from './encoded-columns.ts';
import { messageBytes, type ResultCharset } from './result-charset.ts';
import { stateChangeBytes } from './state-changes.ts';
import { writeStoredRow } from './stored-row.ts';
import { type ValueWriter, writeTextRow } from './text-row.ts';

/** What the writer needs of its connection. */
export interface ResponseOutput {
  readonly out: PacketBuffer;
  readonly capabilities: number;
  /** SERVER_STATUS_* flags of the session as of now. */
  statusFlags(): number;
  resultCharset(): ResultCharset | undefined;
  /** Whether to send column metadata to a client for which it is optional (resultset_metadata). */
  sendsResultMetadata(): boolean;
  /** Session state to report with the next OK packet; undefined when nothing changed. */
  takeStateChanges(): readonly SessionStateChange[] | undefined;
  /**
   * Writes the buffer to the socket. Returns a promise under backpressure, and throws SqlError 1160 once the client has
   * disconnected.
   */
  flush(): ValueOrPromise<void>;
}

export const EMPTY_OK: OkResult = { affectedRows: 0, lastInsertId: 0, warnings: 0, info: '' };

const NO_WRITERS: readonly ValueWriter[] = [];
/** Replaces the values that were sent, which an idle connection would otherwise keep. */
const NO_VALUES: readonly Datum[] = [];

export class PacketResultWriter implements ResultWriter {
  readonly #output: ResponseOutput;
  #format: RowFormat = 'text';
  #writers: readonly ValueWriter[] = NO_WRITERS;
  #columnVectors: (readonly Datum[])[] = [];

  constructor(output: ResponseOutput) {
    this.#output = output;
  }

  begin(format: RowFormat): void {
    this.#format = format;
  }

  /** Continues the result of a cursor. */
  beginFetch(writers: readonly ValueWriter[]): void {
    this.#format = 'binary';
    this.#writers = writers;
  }

  get rowFormat(): RowFormat {
    return this.#format;
  }

  ok(result: OkResult, moreResults: boolean): void {
    this.#okPacket(0x00, result, moreResults ? Status.MORE_RESULTS_EXISTS : 0);
  }

  columns(columns: readonly ResultColumn[], moreResults: boolean): void {
    const encoded = this.writeDefinitions(columns, moreResults ? Status.MORE_RESULTS_EXISTS : 0);
    this.#writers = this.#format === 'text' ? encoded.textWriters : encoded.binaryWriters;
  }

  /** Column count, definitions and their EOF, with `extraStatus` (cursor flags) in the latter. */
  writeDefinitions(columns: readonly ResultColumn[], extraStatus: number): EncodedColumns {
    const { out } = this.#output;
    out.begin();
    out.lenencInt(columns.length);
    this.metadataFlag();
    out.end();
    return this.writeDefinitionsAndEof(columns, extraStatus);
  }

  /** For clients with optional metadata, writes the byte that says whether definitions follow. */
  metadataFlag(): void {
    if (this.#isMetadataOptional()) this.#output.out.u8(this.#output.sendsResultMetadata() ? 1 : 0);
  }

  #isMetadataOptional(): boolean {
    return (this.#output.capabilities & Capability.OPTIONAL_RESULTSET_METADATA) !== 0;
  }

  /** Writes the definitions and their EOF without a column count, as in the response to COM_STMT_PREPARE. */
  writeDefinitionsAndEof(columns: readonly ResultColumn[], extraStatus = 0): EncodedColumns {
    const encoded = encodedColumns(columns, this.#output.resultCharset());
    if (!this.#isMetadataOptional() || this.#output.sendsResultMetadata()) this.#output.out.packets(encoded.bytes);
    if ((this.#output.capabilities & Capability.DEPRECATE_EOF) === 0) this.eof(0, extraStatus);
    return encoded;
  }

  rows(batch: Batch): ValueOrPromise<void> {
    const { packets } = batch as Partial<EncodedRows>;
    if (packets !== undefined) {
      this.#output.out.packets(packets);
      return this.#output.out.position < FLUSH_THRESHOLD_BYTES ? undefined : this.#output.flush();
    }
    if (batch instanceof StoredBatch) return chain(this.#writeRows(batch, 0, batch.length), () => batch.release());
    const vectors = this.#columnVectors;
    const { columns } = batch;
    // Setting a length is a call into V8's runtime.
    if (vectors.length > columns.length) vectors.length = columns.length;
    for (let c = 0; c < columns.length; c++) vectors[c] = (columns[c] as Vector).values;
    const written = this.#writeRows(vectors, 0, batch.length);
    if (written !== undefined) return written.finally(() => vectors.fill(NO_VALUES));
    for (let c = 0; c < vectors.length; c++) vectors[c] = NO_VALUES;
    return undefined;
  }

  #writeRows(rows: readonly (readonly Datum[])[] | StoredBatch, from: number, length: number): ValueOrPromise<void> {
    const { out } = this.#output;
    const write = this.#format === 'text' ? writeTextRow : writeBinaryRow;
    for (let row = from; row < length; row++) {
      try {
        if (rows instanceof StoredBatch) writeStoredRow(out, this.#format, this.#writers, rows, row);
        else write(out, this.#writers, rows, row);
      } catch (error) {
        // After a partial row, the client would never see the error packet and would wait forever.
        out.discardPacket();
        throw error;
      }
      if (out.position < FLUSH_THRESHOLD_BYTES) continue;
      const flushed = this.#output.flush();
      if (flushed !== undefined) return flushed.then(() => this.#writeRows(rows, row + 1, length));
    }
    return undefined;
  }

  end(warnings: number, moreResults: boolean): void {
    this.endWithStatus(warnings, moreResults ? Status.MORE_RESULTS_EXISTS : 0);
  }

  endWithStatus(warnings: number, extraStatus: number): void {
    if ((this.#output.capabilities & Capability.DEPRECATE_EOF) === 0) {
      this.eof(warnings, extraStatus);
      return;
    }
    this.#okPacket(0xfe, { affectedRows: 0, lastInsertId: 0, warnings, info: '' }, extraStatus);
  }

  /** Writes a classic EOF packet. */
  eof(warnings: number, extraStatus: number): void {
    const { out } = this.#output;
    out.begin();
    out.u8(0xfe);
    out.u16(Math.min(warnings, 0xffff));
    out.u16(this.#output.statusFlags() | extraStatus);
    out.end();
  }

  #okPacket(header: number, result: OkResult, extraStatus: number): void {
    const { out, capabilities } = this.#output;
    const tracks = (capabilities & Capability.SESSION_TRACK) !== 0;
    const changes = this.#output.takeStateChanges();
    const reports = tracks && changes !== undefined && changes.length > 0;
    out.begin();
    out.u8(header);
    out.lenencInt(result.affectedRows);
    out.lenencInt(result.lastInsertId);
    out.u16(this.#output.statusFlags() | extraStatus | (reports ? Status.SESSION_STATE_CHANGED : 0));
    out.u16(Math.min(result.warnings, 0xffff));
    // The manual says that without SESSION_TRACK `info` runs to the end of the packet, but real servers send its length
    // there too.
    if (result.info !== '' || reports) out.lenencText(result.info);
    if (reports) out.lenencBytes(stateChangeBytes(changes));
    out.end();
  }

  error(error: SqlError): void {
    const { out, capabilities } = this.#output;
    out.begin();
    out.u8(0xff);
    out.u16(error.errno);
    // Before the handshake response, the client's capabilities are unknown, so no SQLSTATE is sent.
    if ((capabilities & Capability.PROTOCOL_41) !== 0) out.text(`#${error.sqlState}`);
    out.bytes(messageBytes(error.message.slice(0, MAX_MESSAGE_CHARACTERS), this.#output.resultCharset()));
    out.end();
  }
}

const MAX_MESSAGE_CHARACTERS = 511;
