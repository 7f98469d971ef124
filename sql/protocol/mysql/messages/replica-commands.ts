/**
 * Parses the commands of replicas and other binlog clients: COM_REGISTER_SLAVE, COM_BINLOG_DUMP and
 * COM_BINLOG_DUMP_GTID.
 */

import { reportIfDecoderBug } from '../../../../base/index.ts';
import { GtidSet, sqlErrors } from '../../../../engine/index.ts';
import { MAX_FILE_NAME_BYTES, MAX_REPLICA_HOST_BYTES, MAX_REPLICA_PASSWORD_BYTES } from '../limits.ts';
import type { DumpCommand, ReplicaRegistration } from '../session-port.ts';
import { Command } from '../wire/constants.ts';
import { PayloadReader } from '../wire/payload-reader.ts';

/** BINLOG_DUMP_NON_BLOCK. The other flags have no effect in Shoal. */
const DUMP_NON_BLOCK_FLAG = 0x01;

/** The report-user and report-password fields, which are validated and then ignored. */
const REPORT_CREDENTIAL_FIELDS = [
  { limit: MAX_REPLICA_PASSWORD_BYTES * 3, problem: "Failed to register replica: too long 'report-user'" },
  { limit: MAX_REPLICA_PASSWORD_BYTES, problem: "Failed to register replica; too long 'report-password'" },
];

function readReportField(reader: PayloadReader, limit: number, problem: string): string {
  const length = reader.u8();
  if (length > reader.remaining || length >= limit) throw sqlErrors.unknownError(problem);
  return reader.bytes(length).toString();
}

/** Throws SqlError 1105 for an invalid registration. */
export function readRegistration(payload: Buffer): ReplicaRegistration {
  const reader = new PayloadReader(payload, 1);
  const serverId = reader.u32();
  const host = readReportField(reader, MAX_REPLICA_HOST_BYTES, "Failed to register replica: too long 'report-host'");
  for (const { limit, problem } of REPORT_CREDENTIAL_FIELDS) readReportField(reader, limit, problem);
  if (reader.remaining < 10) throw sqlErrors.unknownError('Wrong parameters when registering replica');
  return { serverId, host, port: reader.u16() };
}

/** Some clients terminate the name with a NUL, and some send only the NUL. */
function fileName(bytes: Buffer): string {
  const end = bytes.indexOf(0);
  return bytes.toString('utf8', 0, Math.min(end < 0 ? bytes.length : end, MAX_FILE_NAME_BYTES));
}

/** Throws MalformedPacketError, or SqlError 1773 for an invalid GTID set. */
export function readDumpCommand(payload: Buffer): DumpCommand {
  const reader = new PayloadReader(payload, 1);
  if (payload[0] === Command.BINLOG_DUMP) {
    const position = reader.u32();
    const flags = reader.u16();
    const serverId = reader.u32();
    const file = fileName(reader.rest());
    return { serverId, file, position, gtids: undefined, waits: isBlockingDump(flags, serverId) };
  }
  const flags = reader.u16();
  const serverId = reader.u32();
  const file = fileName(reader.bytes(reader.u32()));
  const position = Number(reader.u64());
  const gtids = readGtids(reader.bytes(reader.u32()));
  return { serverId, file, position, gtids, waits: isBlockingDump(flags, serverId) };
}

function isBlockingDump(flags: number, serverId: number): boolean {
  return serverId !== 0 && (flags & DUMP_NON_BLOCK_FLAG) === 0;
}

function readGtids(bytes: Buffer): GtidSet {
  try {
    return GtidSet.fromBytes(bytes);
  } catch (error) {
    reportIfDecoderBug(error);
    throw sqlErrors.malformedGtidSetEncoding();
  }
}
