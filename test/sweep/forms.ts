/**
 * The expressions of the sweep. In a template, each part in braces is an argument position, with the ordinary value that
 * it has while another position is tested, and `#` stands for each column of `NEIGHBORS`.
 */

import { findFunction, functionNames } from '../../engine/expression/registry.ts';
import { NEIGHBORS } from './tables.ts';

/** Stands for the tested value. */
export const HOLE = '§';

export interface Form {
  readonly text: string;
  /** A condition selects rows, an aggregate cannot stand in WHERE, and an assignment stores the value in `column`. */
  readonly role: 'value' | 'condition' | 'aggregate' | 'assignment';
  /** The column of `NEIGHBORS` that the form has beside the value. */
  readonly column: string | undefined;
  /** The function refuses all values but geometries or vectors, and their spellings. */
  readonly takesOnlyShapes?: boolean;
}

const CONDITIONS = `
# = {} | # <> {} | # < {} | {} <= # | # <=> {} | # NOT IN ({}, {}) | # BETWEEN {} AND {} | {} IN (#, #) | (#, id) > ({}, 2)`;

const BESIDE_COLUMNS = `
# + {} | {} - # | COALESCE(#, {}) | IF(id = 1, {}, #) | CASE # WHEN {} THEN 1 ELSE 0 END | NULLIF(#, {}) | GREATEST(#, {})
COALESCE(#, label, {})`;

const OPERATORS = `
{} | (SELECT {}) | - {} | + {} | ~ {} | NOT {} | {1} AND {1} | {0} OR {0} | {1} XOR {1} | {} IS NULL | {} IS TRUE | {} IS NOT FALSE
{7} + {2} | {7} - {2} | {price} * {2} | {7} / {2} | {7} DIV {2} | {7} % {2} | {7} & {2} | {7} ^ {2} | {7} << {2} | {7} >> {2} | {7}|{2}
{} = {} | {} + {} | {} = 2 | {} > '10' | {} < DATE '2024-02-01' | {} >= 2.5 | {} IN (2, 24) | {} IN ('abc', '2') | {} BETWEEN 1 AND 30
{} = '10:00' | {} = '2024-1-5' | {} = '9007199254740992' | {} > 20240105 | CONCAT(IF(id = 1, {}, number)) | CONCAT(COALESCE({}, day))
{label} LIKE {'a%'} | label LIKE 'a%' ESCAPE {} | {label} REGEXP {'b'} | {label} SOUNDS LIKE {'abc'} | {1} MEMBER OF ({'[2, "abc"]'})
BINARY {} | {} COLLATE utf8mb4_bin | CONVERT({} USING latin1) | label = {} COLLATE utf8mb4_bin
CAST({} AS SIGNED) | CAST({} AS UNSIGNED) | CAST({} AS DECIMAL(20, 1)) | CAST({} AS DOUBLE) | CAST({} AS FLOAT) | CAST({} AS CHAR)
CAST({} AS BINARY) | CAST({} AS DATE) | CAST({} AS DATETIME) | CAST({} AS TIME) | CAST({} AS YEAR) | CAST({} AS JSON)`;

const CONTROL = `
IF({}, 1, 2) | IF(id = 1, {}, {}) | CASE WHEN {} THEN 1 END | CASE {} WHEN 2 THEN 1 WHEN 'abc' THEN 2 END | IFNULL({}, 0) | IFNULL({}, '')
IFNULL(NULL, {}) | NULLIF({}, 2) | NULLIF({}, '') | ISNULL({}) | LEAST({}, 5) | LEAST({}, label) | LEAST(number, label, {})
COALESCE(IF(0, opens, NULL), IF(0, began, NULL), {}) | COALESCE(IF(0, number, NULL), IF(0, price, NULL), {})
IF(id = 2, label, IF(id = 3, number, {})) | IF(id = 2, number, IF(id = 3, 'few', {})) | INTERVAL({5}, {2}, 30) | ANY_VALUE({})`;

const NUMBERS = `
ABS({}) | CEIL({}) | CEILING({}) | FLOOR({}) | ROUND({}) | ROUND({12.3456}, {1}) | TRUNCATE({12.3456}, {1}) | SIGN({}) | MOD({7}, {2})
SQRT({}) | EXP({}) | LN({}) | LOG2({}) | LOG10({}) | LOG({2}, {8}) | POW({10}, {2}) | POWER({}, 2) | SIN({}) | COS({}) | TAN({}) | COT({})
ASIN({}) | ACOS({}) | ATAN({}) | ATAN2({1}, {2}) | DEGREES({}) | RADIANS({}) | CONV({'17'}, {10}, {2}) | BIN({}) | OCT({}) | CRC32({})
BIT_COUNT({}) | FORMAT({1234.567}, {1}) | FORMAT(1234.5, 1, {}) | FORMAT_BYTES({}) | FORMAT_PICO_TIME({})`;

const STRINGS = `
CONCAT('x', {}) | CONCAT_WS({'-'}, {'a'}, 'b') | LENGTH({}) | OCTET_LENGTH({}) | BIT_LENGTH({}) | CHAR_LENGTH({}) | CHARACTER_LENGTH({})
UPPER({}) | UCASE({}) | LOWER({}) | LCASE({}) | LEFT({'abcdef'}, {3}) | RIGHT({'abcdef'}, {3}) | SUBSTRING({'abcdef'}, {2}, {3})
SUBSTR('abcdef', {}) | MID('abcdef', 2, {}) | SUBSTRING_INDEX({'a-b-c-d-e'}, {'-'}, {1}) | TRIM({}) | TRIM(LEADING {'2'} FROM {'22abc'})
LTRIM({}) | RTRIM({}) | LPAD({'ab'}, 9, {'x'}) | RPAD({'ab'}, 9, {'x'}) | LENGTH(LPAD('ab', {}, 'x')) | LENGTH(RPAD('ab', {}, 'x'))
REPEAT({}, 2) | LENGTH(REPEAT('a', {})) | LENGTH(SPACE({})) | REPLACE({'abc2'}, {'2'}, {'x'}) | REVERSE({}) | INSTR({'ABC24'}, {'2'})
LOCATE({'a'}, {'abcabc24'}, {1}) | POSITION({} IN 'abc24') | INSERT({'abcdef'}, {2}, {1}, {'x'}) | FIELD({'b'}, 'abc', {'b'}) | FIELD({}, 2, 24)
ELT({1}, {'a'}, 'b', 'c') | FIND_IN_SET({'c'}, {'abc,2,c'}) | MAKE_SET({3}, {'a'}, 'b') | EXPORT_SET({5}, {'y'}, {'n'}, {','}, {4})
STRCMP({'b'}, {'b'}) | QUOTE({}) | HEX({}) | UNHEX({}) | TO_BASE64({}) | FROM_BASE64({}) | ASCII({}) | ORD({}) | CHAR({}) | SOUNDEX({})
WEIGHT_STRING({}) | MD5({}) | SHA1({}) | SHA({}) | SHA2({'a'}, {256}) | UUID_TO_BIN({'6ccd780c-baba-1026-9564-5b8c656024db'}, {0})
BIN_TO_UUID({'0123456789abcdef'}, {0}) | IS_UUID({}) | INET_ATON({}) | INET_NTOA({}) | INET6_ATON({}) | INET6_NTOA({}) | IS_IPV4({})
IS_IPV6({}) | IS_IPV4_COMPAT({}) | IS_IPV4_MAPPED({}) | REGEXP_LIKE({'abc2'}, {'b'}, {'i'}) | REGEXP_INSTR({'abcabc'}, {'b'}, {1}, {1}, {0})
REGEXP_SUBSTR({'a1b2c3'}, {'[0-9]'}, {1}, {1}) | REGEXP_REPLACE({'a1b2c3'}, {'[0-9]'}, {'x'}, {1}, {0}) | AES_ENCRYPT({'a'}, {'k'})
AES_DECRYPT({AES_ENCRYPT('a', 'abc')}, {'abc'}) | UNCOMPRESS(COMPRESS({})) | UNCOMPRESSED_LENGTH(COMPRESS({})) | GTID_SUBSET({''}, {''})
GTID_SUBTRACT({''}, {''}) | EXTRACTVALUE({'<abc>x</abc>'}, '/abc') | UPDATEXML({'<a>x</a>'}, '/a', {'<b/>'}) | CHARSET({}) | COLLATION({})
COERCIBILITY({})`;

const DATES = `
DATE({}) | TIME({}) | YEAR({}) | QUARTER({}) | MONTH({}) | DAY({}) | DAYOFMONTH({}) | DAYOFWEEK({}) | WEEKDAY({}) | DAYOFYEAR({}) | DAYNAME({})
MONTHNAME({}) | TO_DAYS({}) | TO_SECONDS({}) | LAST_DAY({}) | WEEK({day}, {1}) | WEEKOFYEAR({}) | YEARWEEK({day}, {1}) | HOUR({}) | MINUTE({})
SECOND({}) | MICROSECOND({}) | EXTRACT(YEAR FROM {}) | EXTRACT(HOUR FROM {}) | EXTRACT(DAY_MINUTE FROM {})
{began} + INTERVAL {1} DAY | {began} + INTERVAL {3} HOUR | {began} - INTERVAL {1} SECOND | DATE_ADD({day}, INTERVAL {1} MONTH)
DATE_SUB({began}, INTERVAL {'1:30'} HOUR_MINUTE) | ADDDATE({day}, {1}) | SUBDATE({day}, {1}) | TIMESTAMPADD(MINUTE, {90}, {began})
TIMESTAMPADD(WEEK, 1, {}) | TIMESTAMPDIFF(HOUR, {began}, {began}) | DATEDIFF({day}, {day}) | TIMEDIFF({began}, {began}) | TIMEDIFF({opens}, {opens})
TIMEDIFF({}, {}) | TIMEDIFF({}, '2024-01-04 11:00:00') | ADDTIME({began}, {'01:30'}) | SUBTIME({opens}, {'02:00:00'}) | began < SUBTIME({}, '02:00:00')
PERIOD_ADD({202401}, {2}) | PERIOD_DIFF({202401}, {202311}) | DATE_FORMAT({began}, {'%Y-%m-%d %H:%i:%s.%f'}) | TIME_FORMAT({opens}, {'%H:%i:%s.%f'})
STR_TO_DATE({'2024-01-05'}, {'%Y-%m-%d'}) | FROM_UNIXTIME({}) | FROM_UNIXTIME({1700000000}, {'%Y %s'}) | UNIX_TIMESTAMP({}) | MAKEDATE({2024}, {60})
MAKETIME({10}, {20}, {30}) | FROM_DAYS({}) | SEC_TO_TIME({}) | TIME_TO_SEC({}) | TIMESTAMP({}) | TIMESTAMP({day}, {'01:30'})
CONVERT_TZ({began}, {'+00:00'}, {'+02:00'}) | GET_FORMAT(DATE, {})`;

const JSON_FUNCTIONS = `
JSON_EXTRACT({doc}, {'$'}) | JSON_UNQUOTE({}) | JSON_VALUE({}, '$.a') | JSON_TYPE({}) | JSON_LENGTH({doc}, {'$'}) | JSON_DEPTH({}) | JSON_KEYS({doc}, {'$'})
JSON_CONTAINS({doc}, {'1'}, {'$.a'}) | JSON_CONTAINS_PATH({doc}, {'one'}, {'$.a'}) | JSON_OVERLAPS({doc}, {doc}) | JSON_VALID({}) | JSON_PRETTY({})
JSON_SEARCH({'["abc", "2"]'}, {'one'}, {'abc'}) | JSON_STORAGE_SIZE({}) | JSON_STORAGE_FREE({}) | JSON_SCHEMA_VALID({JSON_OBJECT()}, {doc})
JSON_SCHEMA_VALIDATION_REPORT(JSON_OBJECT(), {}) | JSON_ARRAY({}) | JSON_OBJECT({'k'}, {1}) | JSON_QUOTE({}) | JSON_SET({doc}, {'$.b'}, {1})
JSON_INSERT({doc}, {'$.b'}, {1}) | JSON_REPLACE({doc}, {'$.a'}, {2}) | JSON_ARRAY_APPEND({doc}, {'$'}, {1}) | JSON_ARRAY_INSERT({'[1]'}, {'$[0]'}, {2})
JSON_REMOVE({doc}, {'$.a'}) | JSON_MERGE_PRESERVE({doc}, {doc}) | JSON_MERGE(doc, {}) | JSON_MERGE_PATCH({doc}, {doc}) | doc->'$.a' = {} | doc->>'$.a' = {}`;

const LINE = 'LINESTRING(POINT(0, 0), POINT(3, 4), POINT(6, 0))';
const SPATIAL = `
POINT({1}, {2}) | ST_GEOMFROMTEXT({'POINT(1 2)'}, {0}) | ST_GEOMFROMWKB({ST_ASWKB(POINT(1, 2))}, {0}) | ST_ASTEXT({}) | ST_ASWKB({})
ST_ASGEOJSON({POINT(1.234, 2)}, {1}, {0}) | ST_GEOMFROMGEOJSON({}) | ST_GEOHASH({1}, {2}, {8}) | ST_LONGFROMGEOHASH({}) | ST_LATFROMGEOHASH({})
ST_POINTFROMGEOHASH({'b'}, {0}) | ST_X({POINT(1, 2)}, {3}) | ST_Y({POINT(1, 2)}, {3}) | ST_SRID({POINT(1, 2)}, {0}) | ST_POINTN(${LINE}, {})
ST_GEOMETRYN(MULTIPOINT(POINT(0, 0), POINT(1, 1), POINT(2, 2)), {}) | ST_SIMPLIFY(${LINE}, {}) | ST_LINEINTERPOLATEPOINT(${LINE}, {})
ST_POINTATDISTANCE(${LINE}, {}) | ST_DISTANCE_SPHERE({POINT(1, 2)}, POINT(1, 2), {1}) | ST_GEOMETRYTYPE(ST_BUFFER(POINT(1, 2), {}))
ST_TRANSFORM({POINT(1, 2)}, {0}) | ST_INTERIORRINGN(ST_ENVELOPE(${LINE}), {}) | LINESTRING({}, POINT(0, 0)) | GEOMCOLLECTION({})
ST_DISTANCE({POINT(4, 6)}, {POINT(4, 6)}) | ST_CONTAINS({POINT(1, 2)}, {POINT(1, 2)}) | MBRCONTAINS({POINT(1, 2)}, {POINT(1, 2)})`;

const AGGREGATES = `
SUM({}) | AVG({}) | MIN({}) | MAX({}) | COUNT({}) | COUNT(DISTINCT {}) | BIT_OR({}) | STD({}) | GROUP_CONCAT({}) | JSON_ARRAYAGG({})
JSON_OBJECTAGG({'k'}, {1}) | LAG(number, 1, {}) OVER () | LAG(label, 1, {}) OVER () | LEAD(began, 1, {}) OVER () | FIRST_VALUE({}) OVER ()`;

const POSITION = /\{([^}]*)\}/g;

/** Returns a text for each position that has an ordinary value. Positions without one all get the tested value. */
function withHoles(template: string): string[] {
  const ordinary = [...template.matchAll(POSITION)].filter(([, value]) => value !== '');
  if (ordinary.length === 0) return [template.replace(POSITION, HOLE)];
  return ordinary.map(({ index }) => template.replace(POSITION, (_, value, at) => (at === index ? HOLE : value)));
}

function formsOf(role: Form['role'], ...lists: readonly string[]): Form[] {
  const texts = lists.flatMap((list) => list.trim().split(/\n| \| /)).flatMap(withHoles);
  return texts.flatMap((text): Form[] =>
    text.includes('#')
      ? NEIGHBORS.map(({ name }) => ({ text: text.replaceAll('#', name), role, column: name }))
      : [{ text, role, column: undefined }],
  );
}

const LISTED: readonly Form[] = [
  ...formsOf('assignment', '# := {}'),
  ...formsOf('condition', CONDITIONS),
  ...formsOf('value', BESIDE_COLUMNS, OPERATORS, CONTROL, NUMBERS, STRINGS, DATES, JSON_FUNCTIONS, SPATIAL),
  ...formsOf('aggregate', AGGREGATES),
];

/** Returns a template for each deterministic function that is not listed. Those take geometries or vectors. */
function remainingTemplates(): string[] {
  const listed = new Set(LISTED.flatMap(({ text }) => text.toLowerCase().match(/\w+/g) ?? []));
  return functionNames().flatMap((name) => {
    const { minArgs = 0, maxArgs, traits } = findFunction(name) ?? {};
    if (listed.has(name) || maxArgs === 0 || traits?.volatility !== 'immutable' || name === 'name_const') return [];
    const ordinary = /vec|^distance/.test(name) ? "{'[1, 2]'}" : '{POINT(1, 2)}';
    return `${name.toUpperCase()}(${Array.from({ length: Math.max(minArgs, 1) }, () => ordinary).join(', ')})`;
  });
}

export const FORMS: readonly Form[] = [
  ...LISTED,
  ...formsOf('value', ...remainingTemplates()).map((form) => ({ ...form, takesOnlyShapes: true })),
];
