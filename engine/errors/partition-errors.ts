/** MySQL's errors about partitioning. They are part of `sqlErrors`. */

import { cut, error } from './sql-error.ts';

export const partitionErrors = {
  noNativePartitioning: () =>
    error(1178, '42000', "The storage engine for the table doesn't support native partitioning"),
  partitionRequiresValues: (kind: string, values: string) =>
    error(
      1479,
      'HY000',
      `Syntax error: ${kind} PARTITIONING requires definition of VALUES ${values} for each partition`,
    ),
  partitionWrongValues: (kind: string, values: string) =>
    error(1480, 'HY000', `Only ${kind} PARTITIONING can use VALUES ${values} in partition definition`),
  partitionMaxvalue: () => error(1481, 'HY000', 'MAXVALUE can only be used in last partition definition'),
  partitionWrongNoPart: () =>
    error(1484, 'HY000', 'Wrong number of partitions defined, mismatch with previous setting'),
  partitionWrongNoSubpart: () =>
    error(1485, 'HY000', 'Wrong number of subpartitions defined, mismatch with previous setting'),
  wrongExprInPartitionFunc: () =>
    error(
      1486,
      'HY000',
      'Constant, random or timezone-dependent expressions in (sub)partitioning function are not allowed',
    ),
  fieldNotFoundPart: () => error(1488, 'HY000', 'Field in list of fields for partition function not found in table'),
  partitionFuncNotAllowed: (kind: string) => error(1491, 'HY000', `The ${kind} function returns the wrong type`),
  partitionsMustBeDefined: (kind: string) =>
    error(1492, 'HY000', `For ${kind} partitions each partition must be defined`),
  rangeNotIncreasing: () =>
    error(1493, 'HY000', 'VALUES LESS THAN value must be strictly increasing for each partition'),
  multipleDefConstInListPart: () => error(1495, 'HY000', 'Multiple definition of same constant in list partitioning'),
  tooManyPartitions: () => error(1499, 'HY000', 'Too many partitions (including subpartitions) were defined'),
  subpartition: () =>
    error(
      1500,
      'HY000',
      'It is only possible to mix RANGE/LIST partitioning with HASH/KEY partitioning for subpartitioning',
    ),
  blobFieldInPartFunc: () => error(1502, 'HY000', 'A BLOB field is not allowed in partition function'),
  uniqueKeyNeedAllFieldsInPf: (key: string) =>
    error(
      1503,
      'HY000',
      `A ${key} must include all columns in the table's partitioning function (prefixed columns are not considered).`,
    ),
  noParts: (what: string) => error(1504, 'HY000', `Number of ${what} = 0 is not an allowed value`),
  partitionMgmtOnNonpartitioned: () =>
    error(1505, 'HY000', 'Partition management on a not partitioned table is not possible'),
  foreignKeyOnPartitioned: () =>
    error(1506, 'HY000', 'Foreign keys are not yet supported in conjunction with partitioning'),
  dropPartitionNonExistent: (action: string) => error(1507, 'HY000', `Error in list of partitions to ${action}`),
  dropLastPartition: () => error(1508, 'HY000', 'Cannot remove all partitions, use DROP TABLE instead'),
  coalesceOnlyOnHashPartition: () => error(1509, 'HY000', 'COALESCE PARTITION can only be used on HASH/KEY partitions'),
  reorgHashOnlyOnSameNo: () =>
    error(1510, 'HY000', 'REORGANIZE PARTITION can only be used to reorganize partitions not to change their numbers'),
  reorgNoParam: () =>
    error(
      1511,
      'HY000',
      'REORGANIZE PARTITION without parameters can only be used on auto-partitioned tables using HASH PARTITIONs',
    ),
  onlyOnRangeListPartition: (action: string) =>
    error(1512, 'HY000', `${action} PARTITION can only be used on RANGE/LIST partitions`),
  addPartitionSubpart: () => error(1513, 'HY000', 'Trying to Add partition(s) with wrong number of subpartitions'),
  addPartitionNoNewPartition: () => error(1514, 'HY000', 'At least one partition must be added'),
  coalescePartitionNoPartition: () => error(1515, 'HY000', 'At least one partition must be coalesced'),
  reorgPartitionNotExist: () => error(1516, 'HY000', 'More partitions to reorganize than there are partitions'),
  sameNamePartition: (name: string) => error(1517, 'HY000', `Duplicate partition name ${name}`),
  consecutiveReorgPartitions: () =>
    error(1519, 'HY000', 'When reorganizing a set of partitions they must be in consecutive order'),
  reorgOutsideRange: () =>
    error(
      1520,
      'HY000',
      'Reorganize of range partitions cannot change total ranges except for last partition where it can extend the range',
    ),
  noPartitionForGivenValue: (value: string) =>
    error(1526, 'HY000', `Table has no partition for value ${cut(value, 64)}`),
  partitionNoTemporary: () => error(1562, 'HY000', 'Cannot create temporary table with partitions'),
  partitionConstDomain: () => error(1563, 'HY000', 'Partition constant is out of partition function domain'),
  partitionFunctionIsNotAllowed: () => error(1564, 'HY000', 'This partition function is not allowed'),
  nullInValuesLessThan: () => error(1566, 'HY000', 'Not allowed to use NULL value in VALUES LESS THAN'),
  sameNamePartitionField: (name: string) => error(1652, 'HY000', `Duplicate partition field name '${name}'`),
  partitionColumnList: () => error(1653, 'HY000', 'Inconsistency in usage of column lists for partitioning'),
  wrongTypeColumnValue: () => error(1654, 'HY000', 'Partition column values of incorrect type'),
  tooManyPartitionFuncFields: (what: string) => error(1655, 'HY000', `Too many fields in '${what}'`),
  tooManyValues: (kind: string) =>
    error(1657, 'HY000', `Cannot have more than one value for this type of ${kind} partitioning`),
  rowSinglePartitionField: () =>
    error(1658, 'HY000', 'Row expressions in VALUES IN only allowed for multi-field column partitioning'),
  fieldTypeNotAllowedAsPartitionField: (name: string) =>
    error(1659, 'HY000', `Field '${name}' is of a not allowed type for this type of partitioning`),
  valuesIsNotIntType: (partition: string) =>
    error(1697, 'HY000', `VALUES value for partition '${partition}' must have type INT`),
  partitionExchangeDifferentOption: (option: string) =>
    error(1731, 'HY000', `Non matching attribute '${option}' between partition and table`),
  partitionExchangePartTable: (table: string) =>
    error(1732, 'HY000', `Table to exchange with partition is partitioned: '${table}'`),
  partitionExchangeTempTable: (table: string) =>
    error(1733, 'HY000', `Table to exchange with partition is temporary: '${table}'`),
  partitionInsteadOfSubpartition: () =>
    error(1734, 'HY000', 'Subpartitioned table, use subpartition instead of partition'),
  unknownPartition: (partition: string, table: string) =>
    error(1735, 'HY000', `Unknown partition '${cut(partition, 64)}' in table '${cut(table, 64)}'`),
  tablesDifferentMetadata: () => error(1736, 'HY000', 'Tables have different definitions'),
  rowDoesNotMatchPartition: () => error(1737, 'HY000', 'Found a row that does not match the partition'),
  partitionExchangeForeignKey: (table: string) =>
    error(1740, 'HY000', `Table to exchange with partition has foreign key references: '${table}'`),
  partitionClauseOnNonpartitioned: () => error(1747, 'HY000', 'PARTITION () clause on non partitioned table'),
  rowDoesNotMatchGivenPartitionSet: () => error(1748, 'HY000', 'Found a row not matching the given partition set'),
  dependentByPartitionFunction: (column: string) =>
    error(3855, 'HY000', `Column '${column}' has a partitioning function dependency and cannot be dropped or renamed.`),
  wrongPartitionName: () => error(1567, 'HY000', 'Incorrect partition name'),
  tooLongTablePartitionComment: (name: string, max: number) =>
    error(1793, 'HY000', `Comment for table partition '${cut(name, 64)}' is too long (max = ${max})`),
} as const;
