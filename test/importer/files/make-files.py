"""Writes the files in this folder. It needs DuckDB, XlsxWriter, pandas and pyarrow."""

from datetime import date
from decimal import Decimal

import duckdb
import pandas as pd
import pyarrow as pa
import pyarrow.parquet as pq
import xlsxwriter

with xlsxwriter.Workbook("items.xlsx", {"default_date_format": "dd/mm/yyyy"}) as workbook:
    workbook.add_worksheet("Read me").write(0, 0, "Prices are in euros.")
    sheet = workbook.add_worksheet("Items")
    sheet.merge_range("B1:F1", "Items in stock", workbook.add_format({"bold": True}))
    sheet.write_row("B3", ["id", "name", "price", "day", "zip"])
    sheet.write_row("B4", [1, "Käse, alt", 1234.5, date(2024, 3, 15), "01067"])
    sheet.write_row("B5", [2, "tea", None, date(2023, 2, 1)])
    sheet.write_formula("D5", "=3/4", None, 0.75)
    sheet.write_number("F5", 150, workbook.add_format({"num_format": "00000"}))

nested = {
    "tags": [["a", 'ü"'], None, []],
    "counts": pa.array([[("k", 1)], [], None], pa.map_(pa.string(), pa.int64())),
    "point": [{"x": 2**62 + 1, "day": date(2024, 1, 2), "grid": [[1.5], [], None]}, None, {}],
    "lines": [[{"price": Decimal("1.25"), "raw": b"\xff"}, None], [], None],
}
pq.write_table(pa.table(nested), "nested.parquet", compression="lz4")

changed = {
    "ratio": [float("nan"), 0.5],
    "at": pa.array([1_000_000_001, None], pa.timestamp("ns")),
    "sums": [[Decimal("98765432109876543210.98"), Decimal("0.25")], None],
    "body": ["x" * 700, "y" * 700],
}
pq.write_table(pa.table(changed), "changed.parquet")

pd.DataFrame({"v": [7, 8]}, index=[date(2024, 2, 28), date(2024, 2, 29)]).to_parquet("date-index.parquet")
pd.DataFrame({"v": [7, 8]}, index=pd.RangeIndex(2020, 2030, 5, name="year")).to_parquet("range-index.parquet", row_group_size=1)

rows = range(30_000)
paged = {"word": [None if i % 5 == 0 else f"w{i % 7}" for i in rows], "list": [[i % 3] * (i % 4) for i in rows]}
pq.write_table(pa.table(paged), "one-group.parquet", data_page_size=2000, compression="gzip")

spans = {"short": pd.to_timedelta(["1h", "-838h"]).as_unit("s"), "long": pd.to_timedelta(["9D", "60D"]).as_unit("ms")}
pd.DataFrame(spans).to_parquet("durations.parquet")
pd.DataFrame({"ratio": [0.5, float("inf"), float("-inf")]}).to_parquet("infinite.parquet")

# Each period is followed by the start that pandas gives it.
periods = {}
for freq in ["Y", "Y-JUN", "Q", "Q-MAR", "M", "2M", "W", "W-WED", "D", "B", "h", "min", "s", "ms", "us", "ns"]:
    values = pd.PeriodIndex(["2024-02-15 13:14:15.678901", "1961-11-07 01:02:03", None], freq=freq)
    periods |= {f"{freq} period": values, f"{freq} start": values.start_time}
pd.DataFrame(periods).to_parquet("periods.parquet", compression="zstd", write_statistics=False)

sales = pd.DataFrame({"id": [1, 2, 3], "year": [2023, 2024, 2024], "city": ["São Paulo", "a/b=c", None]})
sales["wait"] = pd.to_timedelta(["1h", "60D", None]).as_unit("s")
sales.to_parquet("pandas-folder", partition_cols=["year", "city"], basename_template="{i}.parquet")

duckdb.sql("""
    COPY (FROM (VALUES (INTERVAL '90 minutes', INTERVAL '60 days', INTERVAL '14 months 3 days 4.5 seconds'),
                       (INTERVAL '2 days 0.25 seconds', NULL, INTERVAL '0 days')) t(short, long, calendar)) TO 'intervals.parquet';
    COPY (FROM (VALUES (DATE '2024-02-29', TIMESTAMP '-infinity', NULL),
                       (DATE 'infinity', TIMESTAMP '12000-01-02 03:04:05', TIMESTAMP_NS 'infinity')) t(day, moment, nanos))
        TO 'infinite-dates.parquet';
    COPY (FROM (VALUES ({'a': 1, 'b': ['x', NULL]}::VARIANT), ({'a': 'ü', 'c': {'d': [1.5::DOUBLE]}}::VARIANT), ({'a': 2}::VARIANT),
                       (12345678901234567890.12::VARIANT), (DATE '2024-02-29'::VARIANT), (true::VARIANT), (repeat('y', 70)::VARIANT),
                       ([-9007199254740993]::VARIANT), (TIMESTAMP '2024-01-02 03:04:05'::VARIANT)) t(v)) TO 'variant.parquet';
    COPY (FROM (VALUES (1, DATE '2024-02-29', true, '01'), (2, NULL, false, 'NULL')) t(id, day, paid, code))
        TO 'duckdb-folder' (FORMAT parquet, PARTITION_BY (day, paid, code));
""")
