-- The first rows of the tables of extension-tables.sql. Those of the early set are part of a snapshot.
INSERT INTO $SET_text_vectors VALUES (1, '[1,2,3]', '[0.5]'), (2, '[4,5,6]', NULL);
INSERT INTO $SET_packed_vectors VALUES (1, x'0000803f00000040'), (2, '[3,4]');
INSERT INTO $SET_vector_index VALUES (1, '[1,2,3]'), (2, NULL);
INSERT INTO $SET_global_primary VALUES (1, 1, 1), (2, 2, 2), (3, 3, 3);
INSERT INTO $SET_global_keys VALUES (1, 1, 1), (2, 2, 2);
INSERT INTO $SET_expiring VALUES (1, '2026-01-01'), (2, NULL);
INSERT INTO $SET_random (v) VALUES (1), (2);
INSERT INTO $SET_ordered (v) VALUES (1), (2);
INSERT INTO $SET_sharded VALUES (1, 1), (2, 2);
INSERT INTO $SET_placed VALUES (1), (2);
INSERT INTO $SET_columnar VALUES (1), (2);
