/** Runs the statements and commands of a script or of typed input, and handles errors, Ctrl-C and lost connections. */

import { assertNever, ExpectedError, partOf, TextFileDecoder } from '../../base/index.ts';
import { quoteIdentifier, type ScriptItem, ScriptSplitter } from '../../parser/index.ts';
import { ProgressIndicator, type ScriptPosition } from './activity.ts';
import { explainInvalidCommand, helpText, leadingCommandLength, parseCommand, unquoted } from './client-commands.ts';
import { FORMATS, type Format } from './format-names.ts';
import { localFileOf, openLocalFile } from './local-files.ts';
import { defaultPagerCommand, type Output } from './output.ts';
import { type PrintOptions, printResults } from './result-printer.ts';
import { hasInvalidText, NOT_UTF8_HINT, withSyntaxHint } from './script-hints.ts';
import type { ServerError, ServerSession } from './server-session.ts';
import { statusText } from './status-text.ts';

export interface InterpreterOptions extends PrintOptions {
  readonly isInteractive: boolean;
  /** Continues a script after a statement has failed. */
  readonly force: boolean;
  readonly showsWarnings: boolean;
}

export interface Script {
  readonly chunks: AsyncIterable<Uint8Array> | Iterable<Uint8Array>;
  /** The path, for messages. */
  readonly name?: string;
  readonly sizeBytes?: number;
}

/** Why no further input runs. */
export type StopReason = 'failed' | 'disconnected' | 'interrupted' | 'exit';

const MAX_SOURCE_DEPTH = 16;
/** The first word of a statement is looked for this far. */
const STATEMENT_PREFIX_BYTES = 4096;
const FIRST_WORD = /^(?:\/\*(?!!).*?\*\/|\/\*!\d*|\s)*([a-z]*)/is;
const SCHEMA_CHANGING_KEYWORDS: ReadonlySet<string> = new Set([
  'create',
  'alter',
  'drop',
  'rename',
  'restore',
  'flashback',
  'call',
]);

function mayChangeDatabase(word: string, head: string): boolean {
  return word === 'use' || (word === 'drop' && /\bdrop\s+(database|schema)\b/i.test(head));
}

export class Interpreter {
  /** Is called when databases, tables or columns may have changed. */
  onNamesChanged = (): void => {};
  readonly #session: ServerSession;
  readonly #output: Output;
  readonly #options: InterpreterOptions;
  #format: Format;
  #showsWarnings: boolean;
  #delimiter = ';';
  #progressIndicator = new ProgressIndicator();
  #stopReason: StopReason | undefined;
  #hasFailed = false;
  #hasWarnedOfEncoding = false;
  #sourceDepth = 0;
  /** Ends when the server has received the request to cancel, which must not hit the next statement. */
  #canceling: Promise<void> | undefined;
  #abandonCanceling = (): void => {};

  constructor(session: ServerSession, output: Output, options: InterpreterOptions) {
    this.#session = session;
    this.#output = output;
    this.#options = options;
    this.#format = options.format;
    this.#showsWarnings = options.showsWarnings;
  }

  /** False while the interpreter waits for input. */
  get isBusy(): boolean {
    return this.#progressIndicator.isBusy;
  }

  /** Returns whether typed text ends outside a statement, and can therefore run. */
  isComplete(text: string): boolean {
    const splitter = this.#newSplitter();
    Array.from(splitter.write(Buffer.from(`${text}\n`)));
    return !splitter.isInStatement;
  }

  /** Whether the last script had an error, even if it continued after it. */
  get hasFailed(): boolean {
    return this.#hasFailed;
  }

  /** Returns undefined if the script ran to its end. Errors are printed. */
  async run(script: Script): Promise<StopReason | undefined> {
    this.#progressIndicator = new ProgressIndicator();
    this.#stopReason = undefined;
    this.#hasFailed = false;
    this.#hasWarnedOfEncoding = false;
    const wasConnected = this.#session.isConnected;
    const status = (): string | undefined => (this.#output.isPaging ? undefined : this.#progressIndicator.status());
    const work = (): Promise<void> => this.#runScript(script);
    await (process.stderr.isTTY ? this.#output.progress.during(status, work) : work());
    await this.#canceling;
    if (this.#options.isInteractive && wasConnected && !this.#session.isConnected)
      await this.#reconnect().catch((error) => this.#reportError(error, ''));
    return this.#stopReason;
  }

  /** Handles Ctrl-C: the first one cancels the statement and the rest of the script, and the second one disconnects. */
  interrupt(): void {
    this.#stopReason = 'interrupted';
    if (this.#progressIndicator.isCanceling) {
      this.#session.disconnect('closed by Ctrl-C');
      this.#abandonCanceling();
      return;
    }
    this.#progressIndicator.isCanceling = true;
    this.#output.warn('^C -- canceling the statement');
    const abandoned = new Promise<void>((resolve) => (this.#abandonCanceling = resolve));
    this.#canceling = Promise.race([this.#session.killQuery(), abandoned]).catch(({ message }: Error) => {
      this.#output.warn(`The statement cannot be canceled (${message}). Press Ctrl-C again to disconnect.`);
    });
  }

  #newSplitter(): ScriptSplitter {
    const noBackslashEscapes = (): boolean => this.#session.noBackslashEscapes;
    return new ScriptSplitter({ delimiter: this.#delimiter, commandAt: leadingCommandLength, noBackslashEscapes });
  }

  async #runScript({ chunks, name, sizeBytes = 0 }: Script): Promise<void> {
    const [splitter, decoder] = [this.#newSplitter(), new TextFileDecoder()];
    const outer = this.#progressIndicator.script;
    const position: ScriptPosition = { name, sizeBytes, readBytes: 0, statements: 0 };
    this.#progressIndicator.script = position;
    const runItems = async (items: Iterable<ScriptItem>, chunkBytes = 0): Promise<boolean> => {
      const endBytes = position.readBytes + chunkBytes;
      for (const item of items) {
        if (this.#stopReason !== undefined) {
          if (this.#options.isInteractive && this.#stopReason !== 'exit')
            this.#output.warn(`The rest of ${name ?? 'the input'} was not run.`);
          return false;
        }
        await this.#runItem(item, position);
        position.statements++;
        position.readBytes = Math.min(endBytes, position.readBytes + item.sql.length);
      }
      position.readBytes = endBytes;
      // Standard input may stay open, so a stopped script must not wait for more of it.
      return this.#stopReason === undefined;
    };
    try {
      for await (const chunk of chunks)
        if (!(await runItems(splitter.write(decoder.write(chunk)), chunk.length))) return;
      if (await runItems(splitter.write(decoder.write(new Uint8Array(), { isLast: true }))))
        await runItems(splitter.end());
    } catch (error) {
      this.#reportError(error, ` in ${name ?? 'the input'}`);
      this.#stopReason ??= 'failed';
    } finally {
      this.#progressIndicator.script = outer;
      if (name === undefined) this.#setDelimiter(splitter.delimiter);
    }
  }

  /** In psql, `\d name` describes a table, so a delimiter that looks like a name is pointed out. */
  #setDelimiter(delimiter: string): void {
    if (this.#options.isInteractive && delimiter !== this.#delimiter && /^\w/.test(delimiter))
      this.#output.warn(
        `The delimiter is now ${delimiter}. Type "delimiter ;" to restore it. To describe a table, use DESCRIBE.`,
      );
    this.#delimiter = delimiter;
  }

  async #runItem(item: ScriptItem, { name }: ScriptPosition): Promise<void> {
    const hasLine = name !== undefined || (item.line > 1 && !this.#options.isInteractive);
    const place = hasLine ? ` at line ${item.line}${name === undefined ? '' : ` of ${name}`}` : '';
    if (!this.#hasWarnedOfEncoding && hasInvalidText(item.sql, this.#session.clientCharset)) {
      this.#hasWarnedOfEncoding = true;
      this.#output.warn(`Warning${place}: ${NOT_UTF8_HINT}`);
    }
    this.#progressIndicator.isBusy = true;
    try {
      if (item.kind === 'statement') await this.#runStatement(item.sql, item.isVertical ? 'vertical' : this.#format);
      else await this.#runCommand(Buffer.from(item.sql).toString());
    } catch (error) {
      this.#reportError(error, place);
      // A deadlock, for example, ends the transaction, and KILL ends the connection.
      await this.#session.refreshStatus();
      if (!this.#session.isConnected) this.#stopReason ??= 'disconnected';
      if (!this.#options.force) this.#stopReason ??= 'failed';
    } finally {
      await this.#canceling;
      this.#progressIndicator.isBusy = this.#sourceDepth > 0;
    }
  }

  #reportError(error: unknown, place: string): void {
    const { errno, sqlState, message } = error as ServerError;
    const code = errno !== undefined && errno > 0 ? ` ${errno} (${sqlState || 'HY000'})` : '';
    this.#hasFailed = true;
    this.#output.warn(`ERROR${code}${place}: ${withSyntaxHint(message)}`);
  }

  /** Replaces a connection that was lost at the prompt. A script never continues in another session. */
  async #requireConnection(): Promise<void> {
    const session = this.#session;
    const isFirst = this.#sourceDepth === 0 && this.#progressIndicator.script?.statements === 0;
    if (!this.#options.isInteractive || !isFirst || session.isConnected) return;
    const wasTransactional = session.isInTransaction || !session.isAutocommit;
    await this.#reconnect();
    if (!wasTransactional) return;
    this.#stopReason = 'disconnected';
    throw new ExpectedError('the statement was not run, because it was meant for the lost transaction');
  }

  async #reconnect(): Promise<void> {
    const session = this.#session;
    const transaction = session.isInTransaction
      ? 'The open transaction is gone: what it had not committed is rolled back.\n'
      : '';
    await session.reconnect();
    this.#output.warn(
      `The connection was lost. Reconnected with id ${session.connectionId} and ${session.database === undefined ? 'no database' : `the database ${session.database}`}.\n` +
        `${transaction}The session state is gone: variables, temporary tables, prepared statements and locks.\n`,
    );
  }

  async #runStatement(sql: Uint8Array, format: Format): Promise<void> {
    const [session, activity] = [this.#session, this.#progressIndicator];
    await this.#requireConnection();
    const head = partOf(sql, 0, Math.min(sql.length, STATEMENT_PREFIX_BYTES)).toString('latin1');
    const word = FIRST_WORD.exec(head)![1]!.toLowerCase();
    const path = word === 'load' ? localFileOf(sql, session.noBackslashEscapes) : undefined;
    const upload = path === undefined ? undefined : await openLocalFile(path);
    // Ending the data normally would commit the part that was read.
    upload?.stream.on('error', ({ message }) =>
      session.disconnect(`closed because reading ${path} failed: ${message}`),
    );
    activity.upload = upload;
    const done = new AbortController();
    if ((word === 'backup' || word === 'restore') && process.stderr.isTTY)
      void activity.followJob(session, word, done.signal);
    if (SCHEMA_CHANGING_KEYWORDS.has(word)) this.onNamesChanged();
    try {
      if (this.#stopReason !== undefined) return;
      const warnings = await printResults(session.run(sql, upload?.stream), this.#output, { ...this.#options, format });
      if (warnings > 0 && this.#showsWarnings) await this.#printWarnings();
      // Not every server reports the change. The query would clear the warnings, and a script has no prompt to update.
      if (this.#options.isInteractive && warnings === 0 && mayChangeDatabase(word, head))
        await session.refreshDatabase();
    } catch (error) {
      // Without an error number, the failure is the shell's own, and the rest of the response is still unread.
      if ((error as ServerError).errno === undefined) session.disconnect((error as Error).message);
      throw error;
    } finally {
      if (word === 'backup' || word === 'restore') done.abort();
      activity.upload = undefined;
      upload?.stream.destroy();
    }
  }

  /** Warnings go to standard error where they would corrupt the data on standard output. */
  async #printWarnings(): Promise<void> {
    const rows = await this.#session.rows('SHOW WARNINGS');
    const text = rows.map(([level, code, message]) => `${level} (Code ${code}): ${message}`).join('\n');
    if (this.#options.hasSummaries) await this.#output.print(`${text}\n\n`);
    else this.#output.warn(text);
  }

  async #runCommand(text: string): Promise<void> {
    const command = parseCommand(text);
    if (command === undefined) throw new ExpectedError(explainInvalidCommand(text));
    const { name, argument } = command;
    switch (name) {
      case 'use':
        return this.#use(unquoted(argument.replace(/\s+(#|\/\*).*/s, '')));
      case 'source':
        return this.#source(unquoted(argument));
      case 'status':
        return this.#printStatus();
      case 'format':
        return this.#setFormat(argument.toLowerCase() || this.#format);
      case 'warnings':
      case 'nowarning':
        this.#showsWarnings = name === 'warnings';
        return this.#printConfirmation(`Warnings are ${this.#showsWarnings ? 'printed' : 'only counted'}.`);
      case 'pager':
        // A script must not be able to run programs.
        if (!this.#options.isInteractive || this.#sourceDepth > 0)
          throw new ExpectedError('pager works only at the prompt');
        this.#output.pager =
          argument === '' ? { when: 'auto', command: defaultPagerCommand() } : { when: 'always', command: argument };
        return this.#printConfirmation(`The pager is ${this.#output.pager.command}.`);
      case 'nopager':
        this.#output.pager = undefined;
        return this.#printConfirmation('The pager is off.');
      case 'charset':
        return this.#runStatement(Buffer.from(`SET NAMES ${quoteIdentifier(unquoted(argument))}`), this.#format);
      case 'connect':
        this.#session.disconnect('closed by the command connect');
        await this.#session.reconnect();
        return this.#printConfirmation(`Started a new session with id ${this.#session.connectionId}.`);
      case 'rehash':
        return this.onNamesChanged();
      case 'help':
        return this.#output.print(helpText());
      case 'exit':
        this.#stopReason = 'exit';
        return;
      default:
        assertNever(name);
    }
  }

  async #printConfirmation(message: string): Promise<void> {
    if (this.#options.hasSummaries) await this.#output.print(`${message}\n`);
  }

  async #use(database: string): Promise<void> {
    await this.#requireConnection();
    await this.#session.rows(`USE ${quoteIdentifier(database)}`);
    this.#session.database = database;
    await this.#printConfirmation('Database changed');
  }

  async #source(path: string): Promise<void> {
    if (this.#sourceDepth === MAX_SOURCE_DEPTH)
      throw new ExpectedError(`source is nested more than ${MAX_SOURCE_DEPTH} times`);
    await this.#requireConnection();
    const { stream, sizeBytes } = await openLocalFile(path);
    this.#sourceDepth++;
    try {
      await this.#runScript({ chunks: stream, name: path, sizeBytes });
    } finally {
      this.#sourceDepth--;
      stream.destroy();
    }
  }

  async #setFormat(name: string): Promise<void> {
    const format = FORMATS.find((each) => each === name);
    if (format === undefined)
      throw new ExpectedError(`unknown format '${name}'; the formats are ${FORMATS.join(', ')}`);
    this.#format = format;
    await this.#printConfirmation(`The format is ${format}.`);
  }

  async #printStatus(): Promise<void> {
    await this.#requireConnection();
    const settings = { Format: this.#format, Delimiter: this.#delimiter, Pager: this.#output.pager?.command ?? 'off' };
    await this.#output.print(await statusText(this.#session, settings));
  }
}
