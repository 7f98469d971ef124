-- A table for each of Shoal's extensions. $SET is `early` before any consumer starts, and `late` while all run.
-- They name a collation that MariaDB knows, because the binlog spells it out for such tables.
CREATE TABLE followed.$SET_text_vectors (id INT PRIMARY KEY, e VECTOR(3) COMMENT 'text', any_size VECTOR)
  COLLATE utf8mb4_bin;
CREATE TABLE followed.$SET_packed_vectors (id INT PRIMARY KEY, e VECTOR(2) NOT NULL VECTOR FORMAT BINARY)
  COLLATE utf8mb4_bin;
CREATE TABLE followed.$SET_vector_index (id INT PRIMARY KEY, e VECTOR(3), VECTOR INDEX near ((VEC_COSINE_DISTANCE(e))))
  COLLATE utf8mb4_bin;
CREATE TABLE followed.$SET_global_primary (id INT, day INT NOT NULL, v INT, PRIMARY KEY (id) GLOBAL)
  COLLATE utf8mb4_bin PARTITION BY HASH (day) PARTITIONS 2;
CREATE TABLE followed.$SET_global_keys (id INT PRIMARY KEY, code INT, v INT, UNIQUE KEY (code) GLOBAL, KEY (v) GLOBAL)
  COLLATE utf8mb4_bin PARTITION BY HASH (id) PARTITIONS 2;
CREATE TABLE followed.$SET_expiring (id INT PRIMARY KEY, made DATETIME)
  COLLATE utf8mb4_bin TTL = made + INTERVAL 100 YEAR;
CREATE TABLE followed.$SET_random (id BIGINT AUTO_RANDOM PRIMARY KEY, v INT)
  COLLATE utf8mb4_bin PRE_SPLIT_REGIONS = 1;
CREATE TABLE followed.$SET_ordered (id INT AUTO_INCREMENT PRIMARY KEY, v INT)
  COLLATE utf8mb4_bin AUTO_ID_CACHE = 1;
CREATE TABLE followed.$SET_sharded (id INT NOT NULL, v INT, UNIQUE KEY (id))
  COLLATE utf8mb4_bin SHARD_ROW_ID_BITS = 2;
CREATE PLACEMENT POLICY IF NOT EXISTS cdc_policy FOLLOWERS = 2;
CREATE TABLE followed.$SET_placed (id INT PRIMARY KEY)
  COLLATE utf8mb4_bin PLACEMENT POLICY = cdc_policy;
CREATE TABLE followed.$SET_columnar (id INT PRIMARY KEY)
  COLLATE utf8mb4_bin;
ALTER TABLE followed.$SET_columnar SET TIFLASH REPLICA 1;
