/**
 * The `shoal backup`, `restore` and `verify` commands. The first two send SQL statements to a server, which does the
 * work. `verify` reads the backup directly. The server's sql_mode is unknown, so quotes in strings are doubled.
 */

import { resolve } from 'node:path';
import { type Command, InvalidArgumentError, Option } from 'commander';
import { quoteIdentifier, quoteShowCreateString } from '../parser/quoting.ts';
import { integerParser } from './config-flags.ts';
import { type LoginFlags, withLoginFlags } from './shell/login-flags.ts';

interface EncryptionKeyFlags {
  readonly keyFile?: string;
}

interface ObjectSelectionFlags {
  readonly database?: readonly string[];
  readonly table?: readonly string[];
  readonly as?: string;
}

interface BackupFlags extends LoginFlags, EncryptionKeyFlags, ObjectSelectionFlags {
  readonly log?: boolean;
  readonly incremental?: boolean;
  readonly rateLimit?: number;
  readonly every?: string;
  readonly keep?: string;
  readonly takeOver?: boolean;
}

interface RestoreFlags extends LoginFlags, EncryptionKeyFlags, ObjectSelectionFlags {
  readonly backupTime?: string;
  readonly until?: string;
  readonly server?: string;
  readonly list?: boolean;
  readonly ignoreUnlogged?: boolean;
}

const TEMPORARY_CREDENTIALS_WARNING =
  'shoal: warning: temporary credentials are not stored; when they expire or the server restarts, the binlog backup needs the server to have its own credentials\n';
const GTID = /^[0-9a-f]{8}(-[0-9a-f]{4}){3}-[0-9a-f]{12}(:\w+)?:\d+$/i;

const parsePositiveNumber = integerParser(/^[1-9]\d{0,5}$/, 'a positive integer');

function keyOption({ keyFile }: EncryptionKeyFlags): string {
  return keyFile === undefined ? '' : ` ENCRYPTION_KEYFILE = ${quoteShowCreateString(resolve(keyFile))}`;
}

function scheduleOption(flag: string, description: string): Option {
  return new Option(`${flag} <duration>`, description).conflicts(['database', 'table', 'incremental', 'rateLimit']);
}

function scheduleSql({ every, keep }: BackupFlags): string {
  const option = (name: string, value: string | undefined): string =>
    value === undefined ? '' : ` ${name} = ${quoteShowCreateString(value)}`;
  return option('BACKUP_INTERVAL', every) + option('RETENTION', keep);
}

function databaseOption(verb: string): Option {
  return new Option('--database <name>', `${verb} only this database; may be repeated`)
    .argParser((name, earlier: readonly string[] = []) => [...earlier, name])
    .conflicts('table');
}

function tableOption(verb: string): Option {
  return new Option('--table <database.table>', `${verb} only this table; may be repeated`).argParser(
    (name, earlier: readonly string[] = []) => {
      if (!/^[^.]+\../.test(name)) throw new InvalidArgumentError('Expected DATABASE.TABLE.');
      return [...earlier, name];
    },
  );
}

/** Returns the part of the statement that names the objects. A table's name is divided at its first dot. */
function objectSelectionSql({ database, table, as }: ObjectSelectionFlags): string {
  const nameText = (name: string): string =>
    table === undefined
      ? quoteIdentifier(name)
      : name
          .split(/\.(.+)/s, 2)
          .map(quoteIdentifier)
          .join('.');
  const names = (table ?? database)?.map(nameText).join(', ') ?? '*';
  return `${table === undefined ? 'DATABASE' : 'TABLE'} ${names}${as === undefined ? '' : ` AS ${nameText(as)}`}`;
}

async function runStatements(login: LoginFlags, statements: readonly string[]): Promise<void> {
  const { runShell } = await import('./shell/shell.ts');
  const execute = statements.join('; ');
  process.exitCode = await runShell({ ...login, database: undefined, execute, showWarnings: true });
}

export function addBackupCommands(program: Command): void {
  withLoginFlags(
    program.command('backup').description('back up the data of a running server to a directory or an S3 bucket'),
  )
    .argument('[target]', 'a directory on the server, or s3://BUCKET/FOLDER; omit it to list recent backups')
    .addOption(databaseOption('back up'))
    .addOption(tableOption('back up'))
    .option('--log', 'also back up the binlog continuously, so that later commits can be restored')
    .option('--incremental', 'write only the changes since the newest backup in the target')
    .addOption(scheduleOption('--every', 'back up the binlog continuously, and the data at this interval, such as 6h'))
    .addOption(
      scheduleOption('--keep', 'like --every, but delete what is not needed to restore this far back, such as 14d'),
    )
    .option('--take-over', 'write to a target that belongs to another server, which must never write to it again')
    .option('--key-file <file>', 'encrypt the backup with the key in this file on the server')
    .option('--rate-limit <MB/s>', 'the maximum backup speed', parsePositiveNumber)
    .action(async (target: string | undefined, flags: BackupFlags, command: Command) => {
      const schedule = scheduleSql(flags);
      if (target === undefined && schedule !== '') command.error('error: --every and --keep need a target');
      if (target === undefined) return runStatements(flags, ['SHOW BACKUPS', 'SHOW BACKUP LOGS STATUS']);
      const { targetUrlForServer } = await import('./backup-targets.ts');
      const url = quoteShowCreateString(targetUrlForServer(flags, target));
      const limit = flags.rateLimit === undefined ? '' : ` RATE_LIMIT = ${flags.rateLimit} MB/SECOND`;
      const last = flags.incremental === true ? " LAST_BACKUP = 'newest'" : '';
      const common = `${flags.takeOver === true ? ' TAKE_OVER = 1' : ''}${keyOption(flags)}`;
      const copy = `BACKUP ${objectSelectionSql(flags)} TO ${url}${limit}${last}${common}`;
      if (flags.log !== true && schedule === '') return runStatements(flags, [copy]);
      if (/[?&]session[-_]token=/i.test(url)) process.stderr.write(TEMPORARY_CREDENTIALS_WARNING);
      await runStatements(flags, [
        `BACKUP LOGS TO ${url}${schedule}${common}`,
        schedule === '' ? copy : 'SHOW BACKUP LOGS STATUS',
      ]);
    });

  withLoginFlags(
    program
      .command('restore')
      .description('restore a backup into an empty server, or some of its databases or tables into any server'),
  )
    .argument('<target>', 'the directory or S3 URL of the backup')
    .addOption(databaseOption('restore'))
    .addOption(tableOption('restore'))
    .option('--as <name>', 'the new name of the one database or table')
    .option(
      '--backup-time <moment>',
      "restore the last backup up to a time, a TSO or 'newest', without the binlog unless --until is given",
    )
    .option('--until <moment>', "replay the binlog only up to a time ('2026-03-01 12:00:00'), a TSO, a GTID, or 'end'")
    .option('--server <uuid>', 'use the backups of this server, if several have written the target')
    .option('--ignore-unlogged', 'replay the binlog although data was changed without it, and lose those changes')
    .addOption(
      new Option('--list', 'restore nothing, but list the periods that can be restored, and their gaps').conflicts([
        'database',
        'table',
        'as',
        'backupTime',
        'until',
        'server',
        'ignoreUnlogged',
      ]),
    )
    .option('--key-file <file>', 'the key of an encrypted backup, in a file on the server')
    .action(
      async (
        target: string,
        { until, backupTime, server: uuid, list, ignoreUnlogged, ...server }: RestoreFlags,
        command: Command,
      ) => {
        const objects = server.table ?? server.database ?? [];
        if (server.as !== undefined && objects.length !== 1)
          command.error('error: --as needs exactly one --database or --table');
        const backup = backupTime === undefined ? '' : ` BACKUP_TS = ${quoteShowCreateString(backupTime)}`;
        const name = until !== undefined && GTID.test(until) ? 'RESTORED_GTID' : 'RESTORED_TS';
        const option = until === undefined ? '' : ` ${name} = ${quoteShowCreateString(until)}`;
        const { targetUrlForServer } = await import('./backup-targets.ts');
        const from = `FROM ${quoteShowCreateString(targetUrlForServer(server, target))}${keyOption(server)}`;
        if (list === true) return runStatements(server, [`SHOW BACKUPS ${from}`]);
        const chosen = uuid === undefined ? '' : ` SERVER_UUID = ${quoteShowCreateString(uuid)}`;
        const unlogged = ignoreUnlogged === true ? ' IGNORE_UNLOGGED = 1' : '';
        await runStatements(server, [
          `RESTORE ${objectSelectionSql(server)} ${from}${backup}${option}${chosen}${unlogged}`,
        ]);
      },
    );

  program
    .command('verify')
    .description('verify the checksums of a backup and list the periods that it can restore; no server is needed')
    .argument('<target>', 'the directory or S3 URL of the backup')
    .option('--key-file <file>', 'the key of an encrypted backup')
    .action(async (target: string, { keyFile }: EncryptionKeyFlags) => {
      const { printVerified } = await import('./backup-targets.ts');
      process.exitCode = await printVerified(target, keyFile);
    });
}
