/**
 * Changes that are easy to replay wrongly. `difficult-0.8.0` is the backup that version 0.8.0 wrote of them: a snapshot
 * after `BEFORE_SNAPSHOT`, and the binlog of the rest.
 */

export const BEFORE_SNAPSHOT: readonly string[] = [
  'CREATE DATABASE `gâteau`',
  'USE `gâteau`',
  'CREATE TABLE node (id INT PRIMARY KEY, up INT UNIQUE REFERENCES node (id) ON DELETE SET NULL)',
  'CREATE TABLE link (up INT REFERENCES node (up) ON UPDATE CASCADE)',
  'INSERT INTO node VALUES (1, NULL), (2, 1)',
  'INSERT INTO link VALUES (1)',
];

export const DIFFICULT_CHANGES: readonly string[] = [
  'DELETE FROM node WHERE id = 1',
  'SET NAMES latin1',
  'CREATE TABLE post (id INT PRIMARY KEY, answers INT, FOREIGN KEY (answers) REFERENCES post (id) ON DELETE CASCADE)',
  'SET NAMES utf8mb4',
  'CREATE TABLE vote (post INT, FOREIGN KEY (post) REFERENCES post (id) ON DELETE CASCADE)',
  'INSERT INTO post VALUES (1, NULL), (2, 1), (3, 2), (4, NULL)',
  'INSERT INTO vote VALUES (2), (3), (4)',
  'DELETE FROM post WHERE id = 1',
  "SET time_zone = '+13:00'",
  'CREATE TABLE visit (at TIMESTAMP, local DATETIME, hour INT AS (HOUR(at)) STORED, CHECK (at = local))',
  "XA START 'x'",
  "INSERT INTO visit (at, local) VALUES ('2030-05-10 01:00', '2030-05-10 01:00')",
  "XA END 'x'",
  "XA PREPARE 'x'",
  "XA COMMIT 'x'",
  'SET binlog_row_image = MINIMAL',
  'CREATE TABLE plain (a INT DEFAULT 7)',
  'INSERT INTO plain VALUES ()',
  'SET binlog_row_image = FULL',
  'CREATE TABLE keyed (my_row_id BIGINT UNSIGNED AUTO_INCREMENT PRIMARY KEY INVISIBLE, a INT)',
  'ALTER TABLE keyed ADD b BIGINT FIRST',
  'INSERT INTO keyed VALUES (50, 60)',
];

/** It follows the others, and its literal is not valid UTF-8. */
export const CHANGE_WITH_BYTES = Buffer.from(
  "ALTER TABLE plain ADD flags VARBINARY(9) DEFAULT _binary'\x80\xc3'",
  'latin1',
);
