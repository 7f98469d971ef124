/** Maps statements to performance_schema event names. */

const PREFIX = 'statement/sql/';

/** Statements that are identified by their first word alone. */
const EVENT_BY_FIRST_KEYWORD: ReadonlyMap<string, string> = new Map([
  ...[
    ...['select', 'insert', 'update', 'delete', 'replace', 'truncate', 'load', 'do', 'signal', 'resignal'],
    ...['commit', 'rollback', 'savepoint', 'begin', 'grant', 'revoke', 'kill', 'flush', 'purge', 'reset'],
    ...['analyze', 'check', 'checksum', 'optimize', 'repair', 'binlog', 'shutdown'],
  ].map((word) => [word, word] as const),
  ['with', 'select'],
  ['table', 'select'],
  ['values', 'select'],
  ['explain', 'select'],
  ['set', 'set_option'],
  ['use', 'change_db'],
  ['call', 'call_procedure'],
  ['start', 'begin'],
  ['desc', 'show_fields'],
  ['describe', 'show_fields'],
  ['prepare', 'prepare_sql'],
  ['execute', 'execute_sql'],
  ['deallocate', 'dealloc_sql'],
]);

/** Second words that MySQL spells differently in event names. */
const EVENT_SPELLING_BY_KEYWORD: ReadonlyMap<string, string> = new Map([
  ['database', 'db'],
  ['schema', 'db'],
  ['schemas', 'databases'],
  ['columns', 'fields'],
  ['index', 'keys'],
  ['indexes', 'keys'],
  ['system_user', 'user'],
]);

const SHOW_OPTIONS = /^show (?:full|global|session|local|extended) /;
const LEADING_KEYWORDS = /^([a-z]+)(?: ([a-z_]+))?/;

/** Returns the event name for a digest text, which starts with the statement's keywords. */
export function statementEvent(digest: string | null): string {
  // The statement is unknown.
  if (digest === null) return 'statement/abstract/Query';
  const text = digest
    .slice(0, 80)
    .replace(/^[( ]+/, '')
    .toLowerCase()
    .replace(SHOW_OPTIONS, 'show ');
  const [, first = '', second] = LEADING_KEYWORDS.exec(text) ?? [];
  const known = EVENT_BY_FIRST_KEYWORD.get(first);
  if (known !== undefined) return PREFIX + known;
  if (second === undefined) return `${PREFIX}${first === '' ? 'error' : first}`;
  const object = first === 'show' || second !== 'index' ? (EVENT_SPELLING_BY_KEYWORD.get(second) ?? second) : second;
  return `${PREFIX}${first}_${object}`;
}
