-- Changes of the tables of extension-tables.sql. The first row of each stays as the snapshot has it.
UPDATE $SET_text_vectors SET any_size = e WHERE id = 2;
UPDATE $SET_packed_vectors SET e = '[-1,0.1]' WHERE id = 2;
UPDATE $SET_vector_index SET e = '[7,8,9]' WHERE id = 2;
ALTER TABLE $SET_vector_index DROP INDEX near;
CREATE VECTOR INDEX far ON $SET_vector_index ((VEC_L2_DISTANCE(e)));
INSERT INTO $SET_vector_index VALUES (3, '[0,0,1]');
UPDATE $SET_global_primary SET day = 5 WHERE id = 2;
ALTER TABLE $SET_global_primary DROP PRIMARY KEY, ADD PRIMARY KEY (v) GLOBAL;
DELETE FROM $SET_global_primary WHERE id = 3;
UPDATE $SET_global_keys SET id = 3 WHERE code = 2;
UPDATE $SET_expiring SET made = '2026-02-01' WHERE id = 2;
UPDATE $SET_random SET v = 3 WHERE v = 2;
INSERT INTO $SET_ordered (v) VALUES (3);
UPDATE $SET_sharded SET v = 3 WHERE id = 2;
DELETE FROM $SET_placed WHERE id = 2;
DELETE FROM $SET_columnar WHERE id = 2;
