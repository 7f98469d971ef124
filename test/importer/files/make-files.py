"""Writes the files in this folder. It needs XlsxWriter, pandas and pyarrow."""

from datetime import date
from decimal import Decimal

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
