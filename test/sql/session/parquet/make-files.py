"""Made the files beside this one, with pandas 3.1 and pyarrow 27. Their rows stand in ../parquet.medium.test.ts."""

import datetime as dt
import decimal

import pandas as pd
import pyarrow as pa
import pyarrow.parquet as pq

frame = pd.DataFrame(
    {
        "id": [1, 2, 3],
        "name": ["tea", None, "größer"],
        "price": [1.5, None, -0.25],
        "at": pd.to_datetime(["2024-01-02 03:04:05.678901", None, "1969-12-31 23:59:59"], format="ISO8601"),
        "seen": pd.to_datetime(["2024-07-01 12:00:00", "2024-01-01 00:00:00", None]).tz_localize("UTC"),
        "kind": pd.Categorical(["a", "b", "a"]),
        "isNew": pd.array([True, None, False], dtype="boolean"),
    },
    index=["x", "y", "z"],
)
frame.to_parquet("pandas.parquet")

times = [dt.datetime(2024, 1, 2, 3, 4, 5), None, dt.datetime(1960, 1, 1)]
amounts = [decimal.Decimal("12345678901234567890.1234"), decimal.Decimal("-0.0001"), None]
spark = pa.table(
    {
        "id": pa.array([1, 2, 3], pa.int32()),
        "name": pa.array(["tea", None, "größer"]),
        "at": pa.array(times, pa.timestamp("us")),
        "amount": pa.array(amounts, pa.decimal128(38, 4)),
    }
)
pq.write_table(spark, "spark.parquet", flavor="spark", use_deprecated_int96_timestamps=True, use_dictionary=False)

rows = 20_000
many = pa.table(
    {
        "id": pa.array(range(rows), pa.int64()),
        "big": pa.array([2**64 - 1 - i for i in range(rows)], pa.uint64()),
        "day": pa.array([dt.date(1999, 12, 31)] * rows),
        "clock": pa.array([dt.time(1, 2, 3, 4)] * rows, pa.time64("us")),
        "small": pa.array([None if i % 7 == 0 else i % 100 for i in range(rows)], pa.uint8()),
        "note": pa.array([f"note {i % 50}" for i in range(rows)]),
        "raw": pa.array([bytes([i % 256]) for i in range(rows)]),
    }
)
pq.write_table(many, "zstd.parquet", compression="zstd", data_page_version="2.0", row_group_size=7000)

pq.write_table(pa.table({"id": [1], "tags": [["a", "b"]]}), "nested.parquet")

typed = pa.table(
    {
        "seconds": pa.array([130, -7200], pa.duration("s")),
        "micros": pa.array([1500, 100 * 3600 * 10**6], pa.duration("us")),
        "nanos": pa.array([1_000_001_000, None], pa.duration("ns")),
        "bits": pa.array([5, 258], pa.int32()),
        "flag": pa.array([True, False]),
        "year": pa.array([0, 2024], pa.int16()),
        "uuid": pa.array([b"0123456789abcdef", None], pa.uuid()),
        "half": pa.array([1.5, -0.25], pa.float32()).cast(pa.float16()),
        "note": pa.array(["ab" * 300, "a text that is checked"]),
    }
)
pq.write_table(typed, "typed.parquet", compression="lz4", write_page_checksum=True, write_statistics=False)
