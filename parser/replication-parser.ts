/** Parses the statements that control a replica: CHANGE REPLICATION, and START, STOP and RESET REPLICA. */

import { binaryToText } from '../engine/index.ts';
import type { ReplicationCommand, ReplicationOption, ReplicationStatement } from './ast-utility.ts';
import { PlacementParser } from './placement-parser.ts';
import { TOKEN } from './tokens.ts';

type ValueKind = 'text' | 'integer' | 'number' | 'integers' | 'word';

function valueKindsByOption(lists: Readonly<Partial<Record<ValueKind, string>>>): ReadonlyMap<string, ValueKind> {
  return new Map(
    Object.entries(lists).flatMap(([kind, names]) => names.split(/\s+/).map((name) => [name, kind as ValueKind])),
  );
}

const SOURCE_OPTIONS = valueKindsByOption({
  text: `SOURCE_BIND SOURCE_HOST SOURCE_USER SOURCE_PASSWORD SOURCE_LOG_FILE RELAY_LOG_FILE NETWORK_NAMESPACE
    SOURCE_COMPRESSION_ALGORITHMS SOURCE_SSL_CA SOURCE_SSL_CAPATH SOURCE_SSL_CERT SOURCE_SSL_CRL SOURCE_SSL_CRLPATH
    SOURCE_SSL_KEY SOURCE_SSL_CIPHER SOURCE_TLS_VERSION SOURCE_PUBLIC_KEY_PATH`,
  integer: `SOURCE_PORT SOURCE_LOG_POS SOURCE_AUTO_POSITION RELAY_LOG_POS SOURCE_CONNECT_RETRY SOURCE_RETRY_COUNT
    SOURCE_DELAY SOURCE_ZSTD_COMPRESSION_LEVEL SOURCE_SSL SOURCE_SSL_VERIFY_SERVER_CERT GET_SOURCE_PUBLIC_KEY
    REQUIRE_ROW_FORMAT SOURCE_CONNECTION_AUTO_FAILOVER GTID_ONLY`,
  number: 'SOURCE_HEARTBEAT_PERIOD',
  integers: 'IGNORE_SERVER_IDS',
  word: `PRIVILEGE_CHECKS_USER REQUIRE_TABLE_PRIMARY_KEY_CHECK ASSIGN_GTIDS_TO_ANONYMOUS_TRANSACTIONS
    SOURCE_TLS_CIPHERSUITES`,
});
const UNTIL_OPTIONS = valueKindsByOption({
  text: 'SOURCE_LOG_FILE RELAY_LOG_FILE SQL_BEFORE_GTIDS SQL_AFTER_GTIDS',
  integer: 'SOURCE_LOG_POS RELAY_LOG_POS',
});
const THREAD_TYPES = ['IO_THREAD', 'RELAY_THREAD', 'SQL_THREAD'] as const;
const CONNECTION_OPTIONS = valueKindsByOption({ text: 'USER PASSWORD DEFAULT_AUTH PLUGIN_DIR' });

export abstract class ReplicationParser extends PlacementParser {
  /** Parses a statement that starts with CHANGE, START, STOP or RESET. */
  protected replication(): ReplicationStatement {
    const { start } = this;
    const command = this.#parseCommand();
    const channel = this.channel();
    return { kind: 'replication', command, channel, start, end: this.end };
  }

  #parseCommand(): ReplicationCommand {
    const verb = this.expectOneOf('CHANGE', 'START', 'STOP', 'RESET');
    if (verb === 'CHANGE') return this.#parseChangeReplication();
    const object = this.expectOneOf('REPLICA', 'SLAVE', 'GROUP_REPLICATION');
    if (object === 'GROUP_REPLICATION') {
      this.skipToEnd();
      return { action: 'group-replication' };
    }
    if (verb === 'RESET') return { action: 'reset', all: this.accept('ALL') };
    const threads = this.isAny(...THREAD_TYPES)
      ? this.commaList(() => this.#parseThreadType())
      : ['receiver', 'applier'];
    const selected = { receiver: threads.includes('receiver'), applier: threads.includes('applier') };
    if (verb === 'STOP') return { action: 'stop', ...selected };
    const until = this.accept('UNTIL') ? this.commaList(() => this.#parseOption(UNTIL_OPTIONS)) : [];
    const connection: ReplicationOption[] = [];
    while (CONNECTION_OPTIONS.has(this.#peekWord())) connection.push(this.#parseOption(CONNECTION_OPTIONS));
    return { action: 'start', ...selected, until, connection };
  }

  #parseChangeReplication(): ReplicationCommand {
    if (this.acceptAll('REPLICATION', 'FILTER'))
      return { action: 'change-filter', rules: this.commaList(() => this.#parseFilterRule()) };
    if (!this.accept('MASTER')) this.expect('REPLICATION', 'SOURCE');
    this.expect('TO');
    return { action: 'change-source', options: this.commaList(() => this.#parseOption(SOURCE_OPTIONS)) };
  }

  /** Returns the current token in upper case and in its newer spelling, or '' if it is not a word. */
  #peekWord(): string {
    if (this.type !== TOKEN.word && this.type !== TOKEN.reserved) return '';
    return binaryToText(this.tokenText).toUpperCase().replace('MASTER_', 'SOURCE_');
  }

  #parseThreadType(): string {
    return this.expectOneOf(...THREAD_TYPES) === 'SQL_THREAD' ? 'applier' : 'receiver';
  }

  #parseOption(known: ReadonlyMap<string, ValueKind>): ReplicationOption {
    const name = this.#peekWord();
    const kind = known.get(name);
    if (kind === undefined) throw this.unexpected();
    this.index++;
    this.expect('=');
    return { name, value: this.#parseValue(kind) };
  }

  #parseValue(kind: ValueKind): ReplicationOption['value'] {
    if (kind === 'text') return this.stringText();
    if (kind === 'integers') return this.listInParentheses(() => this.integer(), 'may be empty');
    if (kind === 'word') return this.#parseWordValue();
    if (kind === 'integer' || (this.type !== TOKEN.decimal && this.type !== TOKEN.float)) return this.integer();
    const value = Number(binaryToText(this.tokenText));
    this.index++;
    return value;
  }

  /** Parses a keyword, which is returned in upper case, or a string or account name. NULL becomes ''. */
  #parseWordValue(): string {
    if (this.accept('NULL')) return '';
    const word = this.#peekWord();
    if (word !== '') this.index++;
    const value = word === '' ? this.identifierOrText() : word;
    if (this.type === TOKEN.userVariable) this.index++;
    return value;
  }

  #parseFilterRule(): { readonly name: string; readonly values: readonly (readonly string[])[] } {
    const name = this.#peekWord();
    const value = this.#filterValueParser(name);
    this.index++;
    this.expect('=');
    return { name, values: this.listInParentheses(value, 'may be empty') };
  }

  #filterValueParser(name: string): () => readonly string[] {
    if (/^REPLICATE_(DO|IGNORE)_DB$/.test(name)) return () => [this.identifier().name];
    if (/^REPLICATE_(WILD_(DO|IGNORE)_TABLE|SELECTION)$/.test(name)) return () => [this.stringText()];
    if (/^REPLICATE_(DO|IGNORE)_TABLE$/.test(name)) return () => this.#parseTwoNames('.');
    if (name !== 'REPLICATE_REWRITE_DB') throw this.unexpected();
    return () => this.inParentheses(() => this.#parseTwoNames(','));
  }

  #parseTwoNames(separator: '.' | ','): readonly string[] {
    const first = this.identifier().name;
    this.expect(separator);
    return [first, this.identifier().name];
  }
}
