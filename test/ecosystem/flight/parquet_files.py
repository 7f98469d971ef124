"""Parquet files between Shoal and pyarrow, Polars and DuckDB. `run` executes a statement and returns its rows."""

import datetime
import os

import duckdb
import polars
import pyarrow
import pyarrow.parquet

LARGEST = 2**64 - 1


def others_read_our_files(run, folder):
    path = os.path.join(folder, "typed.parquet")
    run(f"SELECT * FROM shop.typed ORDER BY id INTO OUTFILE '{path}' FORMAT PARQUET")
    assert pyarrow.parquet.read_table(path)["big"].to_pylist() == [LARGEST, None]
    # Polars has no decimals of more than 38 digits.
    assert polars.scan_parquet(path).drop("long_price").collect()["big"].to_list() == [LARGEST, None]
    assert duckdb.sql(f"SELECT big FROM '{path}'").fetchall() == [(LARGEST,), (None,)]

    # Readers skip row groups by their statistics, which must be in unsigned order.
    path = os.path.join(folder, "unsigned.parquet")
    run(f"SELECT CAST(1 AS UNSIGNED) AS n UNION ALL SELECT {LARGEST} INTO OUTFILE '{path}' FORMAT PARQUET")
    for n in (1, LARGEST):
        assert pyarrow.parquet.read_table(path, filters=[("n", "=", pyarrow.scalar(n, pyarrow.uint64()))]).num_rows == 1
        assert polars.scan_parquet(path).filter(polars.col("n") == n).collect().height == 1
        assert duckdb.sql(f"SELECT n FROM '{path}' WHERE n = {n}").fetchall() == [(n,)]


def we_read_their_files(run, folder):
    spans = [datetime.timedelta(seconds=n, microseconds=5) for n in range(5000)]
    table = pyarrow.table({"span": spans, "note": ["ab" * (n % 50) for n in range(5000)]})
    writers = {
        "pyarrow": lambda path: pyarrow.parquet.write_table(
            table, path, compression="lz4", write_page_checksum=True, data_page_version="2.0", data_page_size=4000
        ),
        "polars": lambda path: polars.from_arrow(table).write_parquet(path, compression="lz4"),
    }
    for name, write in writers.items():
        path = os.path.join(folder, f"{name}.parquet")
        write(path)
        run(f"CREATE TABLE shop.from_{name} (span TIME(6), note TEXT)")
        run(f"IMPORT INTO shop.from_{name} FROM '{path}' FORMAT 'parquet'")
        assert run(f"SELECT MAX(span), SUM(LENGTH(note)) FROM shop.from_{name}") == [(spans[-1], 245000)]
