/** PARTITION BY … as SHOW CREATE TABLE prints it. */

import type { PartitionInfo, PartitioningInfo, PartitionPart, PartitionRule } from '../../../../engine/index.ts';
import {
  escapeControlCharacters,
  escapeQuotes,
  NONRESERVED_WORDS,
  quoteIdentifier,
  RESERVED_WORDS,
} from '../../../../parser/index.ts';
import { MAXVALUE } from '../../../schema/partition/partition-value.ts';
import { policyOf } from '../../../schema/placement/placed-table.ts';

type PlacementText = (policy: string | undefined) => string;

/** Returns the versioned comment that follows the table options. `placement` formats a partition's policy. */
export function partitionText(partitioning: PartitioningInfo, placement: PlacementText): string {
  const { subpartitions, partitions, listing, subpartitionListing } = partitioning;
  const isByColumns = partitioning.columns.length > 0 && partitioning.method !== 'key';
  const version = isByColumns ? 50500 : 50100;
  const lines = [`/*!${version} PARTITION BY ${ruleText(partitioning, version)}`];
  if (subpartitions !== undefined) {
    lines.push(`SUBPARTITION BY ${ruleText(subpartitions, version)}`);
    if (subpartitionListing === 'number') lines.push(`SUBPARTITIONS ${partitions[0]?.subpartitions.length}`);
  }
  if (listing === 'names') {
    const showsParts = subpartitionListing === 'names';
    const shown = partitions.map((partition) => {
      const text = definitionText(partitioning, partition, showsParts);
      const placed = placement(policyOf(partition));
      // Comments cannot nest, so the outer one is closed and reopened.
      return placed === '' ? text : `${text} */${placed} /*!${version} `;
    });
    lines.push(`(${shown.join(',\n ')})`);
  } else if (listing === 'number') lines.push(`PARTITIONS ${partitions.length}`);
  return `${lines.join('\n')} */`;
}

function ruleText({ method, linear, expression, columns, algorithm }: PartitionRule, version: number): string {
  const name = `${linear ? 'LINEAR ' : ''}${method.toUpperCase()}`;
  if (expression !== undefined) return `${name} (${expression})`;
  const list = `(${columns.map(partitionName).join(',')})`;
  if (method !== 'key') return `${name}  COLUMNS${list}`;
  return algorithm === 1 ? `${name} */ /*!50611 ALGORITHM = 1 */ /*!${version} ${list}` : `${name} ${list}`;
}

function definitionText(rule: PartitioningInfo, partition: PartitionInfo, showsParts: boolean): string {
  const head = `PARTITION ${partitionName(partition.name)}${valuesText(rule, partition.values.map(escapeControlCharacters))}`;
  if (!showsParts) return `${head}${optionsText(partition)}`;
  const parts = partition.subpartitions.map((part) => `SUBPARTITION ${partitionName(part.name)}${optionsText(part)}`);
  return `${head}\n (${parts.join(',\n  ')})`;
}

function valuesText({ method, expression }: PartitionRule, values: readonly string[]): string {
  if (method === 'list') return ` VALUES IN (${values.join(',')})`;
  if (method !== 'range') return '';
  return expression !== undefined && values[0] === MAXVALUE
    ? ' VALUES LESS THAN MAXVALUE'
    : ` VALUES LESS THAN (${values.join(',')})`;
}

const SHOWN_OPTIONS = ['max_rows', 'min_rows', 'nodegroup'];

function optionsText({ options, comment }: PartitionPart): string {
  const given = SHOWN_OPTIONS.flatMap((name) =>
    options[name] === undefined ? [] : [`${name.toUpperCase()} = ${options[name]}`],
  );
  if (comment !== '') given.push(`COMMENT = '${escapeQuotes(comment)}'`);
  return [...given, 'ENGINE = InnoDB'].map((option) => ` ${option}`).join('');
}

const UNQUOTED_NAME = /^[\w$]*[a-z_$][\w$]*$/i;
const KEYWORDS: ReadonlySet<string> = new Set([...RESERVED_WORDS, ...NONRESERVED_WORDS]);

/** Quotes the name only if necessary. */
function partitionName(name: string): string {
  return UNQUOTED_NAME.test(name) && !KEYWORDS.has(name.toUpperCase()) ? name : quoteIdentifier(name);
}
