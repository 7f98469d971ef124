"""What pandas, Polars and other users of ADBC do with the Arrow endpoint. Arguments: its port, and a folder for files."""

import datetime
import decimal
import sys
import traceback

import adbc_driver_flightsql.dbapi as flight
import pandas
import polars
import pyarrow

import parquet_files

PORT = sys.argv[1]
DAY = datetime.date(2024, 2, 29)
MOMENT = datetime.datetime(9999, 12, 31, 23, 59, 59, 999999)


def connect(user="root", password="", **options):
    return flight.connect(f"grpc://127.0.0.1:{PORT}", db_kwargs={"username": user, "password": password}, **options)


def prepare():
    with connect(autocommit=True) as connection, connection.cursor() as cursor:
        cursor.execute("CREATE DATABASE shop")
        cursor.execute(
            """CREATE TABLE shop.typed (id INT PRIMARY KEY, tiny TINYINT UNSIGNED, big BIGINT UNSIGNED, price DECIMAL(10,2),
            long_price DECIMAL(60,20), ratio DOUBLE, day DATE, moment DATETIME(6), span TIME(3), name VARCHAR(20),
            kind ENUM('a','b'), bytes VARBINARY(9), doc JSON, year YEAR, bits BIT(10))"""
        )
        cursor.execute(
            """INSERT INTO shop.typed VALUES
            (1, 255, 18446744073709551615, -12.30, 1.5, 0.1, '2024-02-29', '9999-12-31 23:59:59.999999', '-838:59:59',
             'Täglich', 'b', x'00ff', '{"a": [1]}', 2020, b'101'),
            (2, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL)"""
        )
        cursor.execute("CREATE TABLE shop.item (id INT PRIMARY KEY, name VARCHAR(20), price DECIMAL(8,2))")
        cursor.execute("CREATE TABLE shop.many (n INT PRIMARY KEY, text VARCHAR(60))")
        digits = " UNION ALL ".join(f"SELECT {digit} AS d" for digit in range(10))
        cursor.execute(
            f"""INSERT INTO shop.many WITH t AS ({digits})
            SELECT a.d + 10 * b.d + 100 * c.d + 1000 * d.d + 10000 * e.d, REPEAT('x', 50)
            FROM t a, t b, t c, t d, t e"""
        )
        cursor.execute("CREATE USER reader IDENTIFIED BY 'secret'")
        cursor.execute("GRANT SELECT ON shop.item TO reader")


def types_and_values():
    with connect() as connection, connection.cursor() as cursor:
        cursor.execute("SELECT * FROM shop.typed ORDER BY id")
        table = cursor.fetch_arrow_table()
        assert [str(field.type) for field in table.schema] == [
            "int32", "uint8", "uint64", "decimal128(10, 2)", "decimal256(60, 20)", "double", "date32[day]",
            "timestamp[us]", "duration[us]", "string", "string", "binary", "string", "uint16", "uint64",
        ]  # fmt: skip
        first, second = table.to_pylist()
        assert first == {
            "id": 1, "tiny": 255, "big": 2**64 - 1, "price": decimal.Decimal("-12.30"), "long_price": decimal.Decimal("1.5"),
            "ratio": 0.1, "day": DAY, "moment": MOMENT, "span": datetime.timedelta(hours=-838, minutes=-59, seconds=-59),
            "name": "Täglich", "kind": "b", "bytes": b"\x00\xff", "doc": '{"a": [1]}', "year": 2020, "bits": 5,
        }  # fmt: skip
        assert set(second.values()) == {2, None}


def parameters():
    with connect() as connection, connection.cursor() as cursor:
        rows = [(1, "tea", decimal.Decimal("3.20")), (2, "scones", None)]
        cursor.executemany("INSERT INTO shop.item VALUES (?, ?, ?)", rows)
        assert cursor.rowcount == 2
        connection.commit()
        cursor.execute("SELECT name, price FROM shop.item WHERE id = ?", (1,))
        assert cursor.fetchall() == [("tea", decimal.Decimal("3.20"))]
        cursor.execute("SELECT ?, ?, ?, ?", (DAY, MOMENT, b"\x00\xff", 1.5))
        assert cursor.fetchone()[1:] == (MOMENT, b"\x00\xff", 1.5)


def transactions():
    with connect() as connection, connection.cursor() as cursor, connect(autocommit=True) as other:
        cursor.execute("INSERT INTO shop.item VALUES (10, 'lost', 1)")
        connection.rollback()
        cursor.execute("INSERT INTO shop.item VALUES (11, 'kept', 1)")
        with other.cursor() as outside:
            outside.execute("SELECT COUNT(*) FROM shop.item WHERE id IN (10, 11)")
            assert outside.fetchone() == (0,)
            connection.commit()
            outside.execute("SELECT name FROM shop.item WHERE id IN (10, 11)")
            assert outside.fetchall() == [("kept",)]


def results_side_by_side():
    """In one transaction, each larger than what waits for a reader."""
    with connect() as connection, connection.cursor() as first, connection.cursor() as second:
        first.execute("SELECT n, text FROM shop.many ORDER BY n")
        second.execute("SELECT n FROM shop.many ORDER BY n DESC")
        assert first.fetchone()[0] == 0
        assert second.fetchone() == (99999,)
        assert len(second.fetchall()) == 99999
        assert [row[0] for row in first.fetchall()] == list(range(1, 100000))


def unread_results():
    with connect(autocommit=True) as connection:
        for _ in range(40):
            with connection.cursor() as cursor:
                cursor.execute("SELECT * FROM shop.many")
                cursor.fetchone()
        with connection.cursor() as cursor:
            cursor.execute("SELECT COUNT(*) FROM information_schema.processlist")
            assert cursor.fetchone()[0] < 40


def sessions():
    with connect(autocommit=True) as connection, connection.cursor() as cursor:
        cursor.execute("USE shop")
        cursor.execute("SET @found = 5")
        cursor.execute("SELECT COUNT(*) + @found FROM many WHERE n < 3")
        assert cursor.fetchone() == (8,)


def catalog():
    with connect() as connection:
        found = connection.adbc_get_objects(depth="columns", db_schema_filter="shop", table_name_filter="item").read_all()
        [schema] = found.to_pylist()[0]["catalog_db_schemas"]
        [table] = schema["db_schema_tables"]
        assert table["table_type"] == "TABLE"
        assert [column["column_name"] for column in table["table_columns"]] == ["id", "name", "price"]
        assert connection.adbc_get_table_schema("item", db_schema_filter="shop").names == ["id", "name", "price"]
        assert connection.adbc_get_info()["vendor_name"] == "Shoal"
        assert "VIEW" in connection.adbc_get_table_types()


def ingest():
    table = pyarrow.table(
        {
            "id": pyarrow.array(range(20000), pyarrow.int64()),
            "name": pyarrow.array([None if i % 7 == 0 else f"név {i}" for i in range(20000)]),
            "kind": pyarrow.array([f"k{i % 3}" for i in range(20000)]).dictionary_encode(),
            "at": pyarrow.array([MOMENT] * 20000, pyarrow.timestamp("us")),
            "price": pyarrow.array([decimal.Decimal(i) / 100 for i in range(20000)], pyarrow.decimal128(12, 2)),
            "flag": pyarrow.array([i % 2 == 0 for i in range(20000)]),
        }
    )
    with connect() as connection, connection.cursor() as cursor:
        cursor.execute("USE shop")
        assert cursor.adbc_ingest("taken", table, mode="create") == 20000
        assert cursor.adbc_ingest("taken", table.slice(0, 5), mode="append") == 5
        connection.commit()
        cursor.execute("SELECT COUNT(*), COUNT(name), SUM(price), SUM(flag), COUNT(DISTINCT kind), MIN(at) FROM taken")
        assert cursor.fetchone() == (20005, 17146, decimal.Decimal("1999900.10"), 10003, 3, MOMENT)
        try:
            cursor.adbc_ingest("taken", table, mode="create")
        except flight.Error as error:
            assert "1050" in str(error)
        else:
            raise AssertionError("a table that exists was made again")


def data_frames():
    with connect() as connection:
        frame = pandas.read_sql("SELECT id, name FROM shop.item WHERE id < 3 ORDER BY id", connection)
        assert frame["name"].tolist() == ["tea", "scones"]
        frame = polars.read_database("SELECT n FROM shop.many WHERE n < 1000", connection)
        assert frame["n"].sum() == 499500
        polars.DataFrame({"a": [1, 2], "b": ["x", None]}).write_database("shop.frame", connection, engine="adbc")
        connection.commit()
        assert polars.read_database("SELECT * FROM shop.frame ORDER BY a", connection).rows() == [(1, "x"), (2, None)]


def refuses(what, text, **login):
    try:
        with connect(**login) as connection, connection.cursor() as cursor:
            cursor.execute(what)
    except flight.Error as error:
        assert text in str(error), error
    else:
        raise AssertionError(f"{what} was not refused")


def errors_and_rights():
    refuses("SELECT nothing FROM shop.item", "ERROR 1054 (42S22): Unknown column 'nothing' in 'field list'")
    refuses("SELECT 1", "ERROR 1045", password="wrong")
    refuses("SELECT 1", "ERROR 1045", user="reader", password="")
    refuses("SELECT * FROM shop.many", "ERROR 1142", user="reader", password="secret")
    refuses("DELETE FROM shop.item", "ERROR 1142", user="reader", password="secret")
    with connect(user="reader", password="secret") as connection, connection.cursor() as cursor:
        cursor.execute("SELECT CURRENT_USER(), COUNT(*) > 0 FROM shop.item")
        assert cursor.fetchone() == ("reader@%", 1)


def parquet():
    with connect(autocommit=True) as connection, connection.cursor() as cursor:

        def run(sql):
            cursor.execute(sql)
            return cursor.fetchall()

        parquet_files.others_read_our_files(run, sys.argv[2])
        parquet_files.we_read_their_files(run, sys.argv[2])


TESTS = (
    types_and_values, parameters, transactions, results_side_by_side, unread_results, sessions, catalog, ingest, data_frames,
    errors_and_rights, parquet,
)  # fmt: skip

prepare()
failed = 0
for test in TESTS:
    try:
        test()
        print(f"{test.__name__}: ok", flush=True)
    except Exception:
        failed += 1
        print(f"{test.__name__}: failed", flush=True)
        traceback.print_exc(file=sys.stdout)
print(f"{len(TESTS) - failed} passed, {failed} failed")
sys.exit(1 if failed else 0)
