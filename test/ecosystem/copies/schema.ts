/** A random database for the copies test: its conditions, a model of its tables, and the parts of their definitions. */

import { Choices } from '../../fuzz/choices.ts';
import {
  type Conditions,
  drawCollation,
  drawConditions,
  drawInstant,
  drawName,
  EQUAL_STRINGS,
  instantLiteral,
  localLiteral,
  NAMED_ZONES,
} from '../../fuzz/conditions.ts';
import { CONTROL_STRINGS, type Column, drawDefinition, drawExpression, drawKeyPart, drawType } from './columns.ts';

/** Every table has the columns `id`, `at` (a TIMESTAMP) and `n` (a small integer), which DDL does not change. */
export interface Table {
  name: string;
  /** Whether `id` is unique, so that foreign keys may refer to it. */
  readonly isParent: boolean;
  readonly isPartitioned: boolean;
  /** The further columns that statements can write. */
  readonly columns: Column[];
  /** The columns that hold ids of other rows. */
  readonly references: readonly string[];
}

/** A statement, and the change of the model if the source accepts it. */
export interface Step {
  readonly sql: string;
  readonly onSuccess?: () => void;
}

export const AT: Column = { name: 'at', type: 'TIMESTAMP', isNullable: false };

const INTEGER_IDS = ['0', '1', '2', '3', '4', '5', '6', '127', '255', '256', '65536'];
const PARENT_KEYS = ['PRIMARY KEY (id)', 'PRIMARY KEY (id)', 'PRIMARY KEY (id DESC)', 'UNIQUE KEY (id)'];
const OTHER_KEYS = [[], [], ['KEY (n)'], ['PRIMARY KEY (id, at, n)']];
const ACTIONS = ['CASCADE', 'CASCADE', 'CASCADE', 'CASCADE', 'SET NULL', 'SET NULL', 'RESTRICT'];

export class RandomSchema {
  readonly choices: Choices;
  readonly conditions: Conditions;
  readonly database: string;
  readonly zone: string;
  /** The few values of `id` and of the references, so that rows meet. */
  readonly ids: readonly string[];
  /** Whether indexes and virtual columns may have values that depend on the session's time zone. */
  readonly hasZonedVirtuals: boolean;
  /**
   * When MySQL copies a table for ALTER TABLE, it may move a TIMESTAMP in the session's repeated hour to the other
   * occurrence. So a schema in a zone with transitions has either repeated times or such statements.
   */
  readonly avoids: 'repeated times' | 'copying ALTER' | undefined;
  readonly tables: Table[] = [];
  readonly #idType: string;
  #names = 0;

  constructor(seed: number, systemZone: string) {
    const choices = new Choices(seed);
    this.choices = choices;
    this.conditions = drawConditions(choices, systemZone);
    this.zone = this.conditions.effectiveZone;
    this.database = drawName(choices, `seed${seed}`);
    this.hasZonedVirtuals = this.zone === systemZone || choices.once(5);
    this.avoids = NAMED_ZONES.includes(this.zone)
      ? choices.of(['repeated times', 'copying ALTER'] as const)
      : undefined;
    [this.#idType, this.ids] = choices.of<readonly [string, readonly string[]]>([
      ['INT', INTEGER_IDS],
      ['INT', [...INTEGER_IDS, '-2147483648']],
      ['BIGINT UNSIGNED', [...INTEGER_IDS, '9223372036854775808']],
      [`VARCHAR(8) COLLATE ${drawCollation(choices)}`, [...EQUAL_STRINGS.flat(), ...CONTROL_STRINGS, "'x'", "'y'"]],
      ['TIMESTAMP', choices.some(12, () => instantLiteral(drawInstant(choices, this.zone)))],
    ]);
  }

  newName(stem: string): string {
    return drawName(this.choices, `${stem}${++this.#names}`);
  }

  /** Moves the times of a statement from the transitions to July, if repeated times are avoided. */
  withAllowedTimes(sql: string): string {
    return this.avoids === 'repeated times' ? sql.replace(/'(201\d|202[45])-\d\d-(?=\d\d )/g, "'$1-07-") : sql;
  }

  newColumn(): Column {
    return { name: this.newName('c'), type: drawType(this.choices), isNullable: !this.choices.once(4) };
  }

  createTable(): Step {
    const { choices } = this;
    const isParent = this.tables.length === 0 || choices.once(2);
    const isPartitioned = !isParent && choices.once(2);
    const columns = choices.some(choices.between(1, 4), () => this.newColumn());
    const references = isPartitioned ? [] : choices.some(choices.between(1, 2), () => this.newName('r'));
    const table = { name: this.newName('t'), isParent, isPartitioned, columns, references };
    const isCounted = isParent && this.#idType.includes('INT') && choices.once(3);
    const parts = [
      `id ${this.#idType}${isCounted ? ' AUTO_INCREMENT' : ''}`,
      "at TIMESTAMP NOT NULL DEFAULT '2025-06-01 00:30:00'",
      'n INT NOT NULL DEFAULT 0',
      ...references.map((name) => `${name} ${this.#idType}`),
      ...columns.map((column) => drawDefinition(choices, column, this.zone)),
      ...choices.some(choices.below(3), () => this.generatedColumn(table)).flat(),
      ...(isParent ? [choices.of(PARENT_KEYS)] : choices.of(OTHER_KEYS)),
      ...choices.some(choices.below(3), () => this.index(table)),
      ...(choices.once(4) ? [this.check()] : []),
    ];
    const collation = choices.once(3) ? ` COLLATE ${drawCollation(choices)}` : '';
    return {
      sql: `CREATE TABLE ${table.name} (${parts.join(', ')})${collation}${isPartitioned ? ` ${this.partitioning()}` : ''}`,
      onSuccess: () => this.tables.push(table),
    };
  }

  /** Any table with unique ids may be the parent, which gives self-references and cycles. */
  foreignKey(column: string): string {
    const { choices } = this;
    const parent = choices.of(this.tables.filter(({ isParent }) => isParent));
    const name = choices.once(2) ? `CONSTRAINT ${this.newName('f')} ` : '';
    return `${name}FOREIGN KEY (${column}) REFERENCES ${parent.name} (id) ON DELETE ${choices.of(ACTIONS)} ON UPDATE ${choices.of(ACTIONS)}`;
  }

  /** Returns the definition of a generated column, and sometimes that of an index on it. */
  generatedColumn(table: Table): readonly string[] {
    const { choices } = this;
    const [name, column] = [this.newName('g'), choices.of([AT, ...table.columns])];
    const { sql, type } = drawExpression(choices, column);
    // MySQL computes a virtual column under the reader's sql_mode, which decides what a zero date is cast to.
    const isStored = choices.once(2) || !this.#mayBeVirtual(column) || type === 'DATE';
    const definition = `${name} ${type} AS (${sql}) ${isStored ? 'STORED' : 'VIRTUAL'}${choices.once(6) ? ' INVISIBLE' : ''}`;
    return choices.once(2) ? [definition, `KEY (${name})`] : [definition];
  }

  index(table: Table): string {
    const { choices } = this;
    const column = choices.of([AT, ...table.columns]);
    const part = this.#mayBeVirtual(column) ? drawKeyPart(choices, column) : column.name;
    const name = choices.once(2) ? `${this.newName('k')} ` : '';
    return !table.isPartitioned && choices.once(6) ? `UNIQUE KEY ${name}(${part}, n)` : `KEY ${name}(${part})`;
  }

  /** A DATE or DATETIME column may become a TIMESTAMP later. */
  #mayBeVirtual({ type }: Column): boolean {
    return this.hasZonedVirtuals || !/^(DATE|TIMESTAMP)/.test(type);
  }

  /** Returns a CHECK that some valid rows would violate in another time zone. */
  check(): string {
    return `CHECK (HOUR(at) <> ${new Date(drawInstant(this.choices, this.zone) * 1000).getUTCHours()})`;
  }

  partitioning(): string {
    const { choices, zone } = this;
    const range = (limit: string): string =>
      `(PARTITION p0 VALUES LESS THAN (${limit}), PARTITION p1 VALUES LESS THAN (MAXVALUE))`;
    // The bound is no repeated time, because MySQL's SYSTEM zone may resolve one to either occurrence.
    const bound = drawInstant(choices, zone) - 3 * 3600;
    const byTime = `RANGE (UNIX_TIMESTAMP(at)) ${range(`UNIX_TIMESTAMP(${localLiteral(bound, zone)})`)}`;
    return `PARTITION BY ${choices.of([
      byTime,
      byTime,
      `RANGE COLUMNS (n) ${range('3')}`,
      'LIST (n % 3) (PARTITION p0 VALUES IN (0), PARTITION p1 VALUES IN (1, 2))',
      'HASH (n) PARTITIONS 2',
      'KEY (id) PARTITIONS 3',
      'LINEAR KEY (at) PARTITIONS 2',
    ])}`;
  }
}
