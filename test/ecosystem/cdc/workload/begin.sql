-- The tables that are followed, with rows in them. All databases begin with the same word, which some copies replace by their own.
CREATE DATABASE IF NOT EXISTS followed CHARACTER SET utf8mb4;
USE followed;
CREATE TABLE marks (id INT PRIMARY KEY);

-- The YEAR comes last: Canal gives the next number its sign.
CREATE TABLE kinds (
  id INT AUTO_INCREMENT PRIMARY KEY,
  tiny TINYINT, tiny_unsigned TINYINT UNSIGNED, small SMALLINT, small_unsigned SMALLINT UNSIGNED,
  medium MEDIUMINT, medium_unsigned MEDIUMINT UNSIGNED, whole INT, whole_unsigned INT UNSIGNED,
  big BIGINT, big_unsigned BIGINT UNSIGNED, flag BOOLEAN,
  money DECIMAL(12,2), precise DECIMAL(40,20), huge DECIMAL(65,0) UNSIGNED,
  single FLOAT, twice DOUBLE, one_bit BIT(1), bits BIT(13), all_bits BIT(64),
  day DATE, clock TIME, clock_6 TIME(6), moment DATETIME, moment_3 DATETIME(3), moment_6 DATETIME(6),
  stamp TIMESTAMP NULL, stamp_3 TIMESTAMP(3) NULL, stamp_6 TIMESTAMP(6) NULL,
  fixed CHAR(20), word VARCHAR(40), long_word VARCHAR(1000), tiny_note TINYTEXT, note TEXT, medium_note MEDIUMTEXT, long_note LONGTEXT,
  fixed_bytes BINARY(6), bytes VARBINARY(300), tiny_data TINYBLOB, data BLOB, medium_data MEDIUMBLOB, long_data LONGBLOB,
  colour ENUM('red','green','it''s blue'), tags SET('a','b','c'),
  next_tiny INT AS (tiny + 1), shout VARCHAR(80) AS (UPPER(word)) STORED, born YEAR
);
INSERT INTO kinds (tiny, tiny_unsigned, small, small_unsigned, medium, medium_unsigned, whole, whole_unsigned, big, big_unsigned, flag,
    money, precise, huge, single, twice, one_bit, bits, all_bits, born, day, clock, clock_6, moment, moment_3, moment_6, stamp, stamp_3, stamp_6,
    fixed, word, long_word, tiny_note, note, medium_note, long_note, fixed_bytes, bytes, tiny_data, data, medium_data, long_data, colour, tags)
  VALUES
  (-128, 0, -32768, 0, -8388608, 0, -2147483648, 0, -9223372036854775808, 0, FALSE,
    -9999999999.99, -99999999999999999999.99999999999999999999, 0, -1.5, -1.7976931348623157e308, b'0', b'0', b'0',
    1901, '1583-01-01', '00:00:00', '00:00:00.000001', '1583-01-01 00:00:00', '1999-12-31 23:59:59.999', '1583-01-01 00:00:00.000001',
    '1970-01-01 00:00:01', '1970-01-01 00:00:01.001', '1970-01-01 00:00:01.000001',
    '', '', '', '', '', '', '', '', '', '', '', '', '', 'red', 'a'),
  (127, 255, 32767, 65535, 8388607, 16777215, 2147483647, 4294967295, 9223372036854775807, 18446744073709551615, TRUE,
    9999999999.99, 99999999999999999999.99999999999999999999, 99999999999999999999999999999999999999999999999999999999999999999,
    3.25, 2.2250738585072014e-308, b'1', b'1111111111111', 0xFFFFFFFFFFFFFFFF,
    2155, '9999-12-31', '838:59:59', '23:59:59.999999', '9999-12-31 23:59:59', '9999-12-31 23:59:59.999', '9999-12-31 23:59:59.999999',
    '2038-01-19 03:14:07', '2038-01-19 03:14:07.999', '2038-01-19 03:14:07.999999',
    'twenty characters xx', 'é ü ß 漢字 🐟', REPEAT('long ', 200), 'tab\tquote \' " back\\', REPEAT('text ', 3000), 'nul\0byte', REPEAT('é', 70000),
    0x00FF005C2700, 0x000102035C27FFFE, 0x80, REPEAT(0x00FF, 4000), 0x27, REPEAT(0xC3, 70000), 'it''s blue', 'a,b,c'),
  (1, 2, 3, 4, 5, 6, 7, 8, 9, 10, 1, 0.1, 0.00000000000000000001, 11, 0.1, 0.1, b'1', b'101', b'1000000001',
    2024, '2024-02-29', '12:34:56', '12:34:56.7', '2024-02-29 12:34:56', '2024-02-29 12:34:56.7', '2024-02-29 12:34:56.000789',
    '2024-02-29 12:34:56', '2024-02-29 12:34:56.7', '2024-02-29 12:34:56.000789',
    ' spaces ', ' spaces ', 'NULL', '\\N', 'new\nline', 'carriage\r', '%_', 'abc', 'abc', 'abc', 'abc', 'abc', 'abc', 'green', 'b,c');
INSERT INTO kinds (word) VALUES (NULL);

CREATE TABLE documents (id INT PRIMARY KEY, body JSON, nothing JSON, typed JSON);
INSERT INTO documents VALUES (1, '{"b": [1, -2, 3.5, true, null, "s"], "a": {"c": 12345678901, "d": 18446744073709551615}, "é": "漢\\n"}', 'null', NULL),
  (2, '[]', NULL, NULL), (3, '"text"', '{}', '1'), (4, '-0.25', '[null]', 'true'), (5, NULL, NULL, NULL), (6, JSON_ARRAY(REPEAT('x', 70000)), NULL, NULL),
  (7, '{}', NULL, JSON_ARRAY(CAST('2024-02-29' AS DATE), CAST('10:11:12.5' AS TIME(1)), CAST(1.10 AS DECIMAL(5,2))));

-- What some consumers get wrong from any server has a column of its own.
CREATE TABLE oddities (id INT PRIMARY KEY, negative_time TIME(2), ancient_day DATE, zero_day DATE, latin VARCHAR(40) CHARACTER SET latin1, empty_set SET('x','y'));
SET SESSION sql_mode = 'ALLOW_INVALID_DATES';
INSERT INTO oddities VALUES (1, '-276:54:00.25', '1000-01-01', '0000-00-00', 'café ÿ', ''), (2, '-00:00:00.01', '1582-10-04', '2024-00-00', 'plain', 'x'), (3, '-01:00:00', NULL, NULL, NULL, NULL);
SET SESSION sql_mode = DEFAULT;

CREATE TABLE accounts (id INT PRIMARY KEY, owner VARCHAR(40) NOT NULL, balance BIGINT NOT NULL, KEY by_owner (owner));
INSERT INTO accounts (id, owner, balance) WITH RECURSIVE n (i) AS (SELECT 1 UNION ALL SELECT i + 1 FROM n WHERE i < 50) SELECT i, CONCAT('owner ', i), 1000 FROM n;
CREATE TABLE orders (id INT AUTO_INCREMENT PRIMARY KEY, account INT NOT NULL, state VARCHAR(10) NOT NULL DEFAULT 'new');
CREATE TABLE order_lines (id INT AUTO_INCREMENT PRIMARY KEY, order_id INT NOT NULL, amount DECIMAL(8,2),
  CONSTRAINT line_of FOREIGN KEY (order_id) REFERENCES orders (id) ON DELETE CASCADE ON UPDATE CASCADE);
CREATE TABLE words (word VARCHAR(30) PRIMARY KEY, hits INT NOT NULL, number INT UNIQUE);
CREATE TABLE journal (session INT, step INT, note VARCHAR(100));
CREATE TABLE large (id INT PRIMARY KEY, a INT, b VARCHAR(60), c DATETIME, KEY (a));
