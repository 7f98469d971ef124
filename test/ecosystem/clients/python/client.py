"""PyMySQL and mysqlclient at work: prints what they give. Arguments: MODULE PORT DATABASE STATEMENTS-FILE."""

import datetime
import decimal
import importlib
import re
import sys
import tempfile
import threading

module, port, database, path = sys.argv[1:]
driver = importlib.import_module(module)
cursors = importlib.import_module(module + '.cursors')
sys.stdout.reconfigure(encoding='utf-8')


def connect(**options):
    account = dict(host='127.0.0.1', port=int(port), user='client', password='secret', database=database, charset='utf8mb4')
    return driver.connect(**{**account, **options})


def shown(value):
    if value is None:
        return 'NULL'
    if isinstance(value, (bytes, bytearray)):
        return 'bytes ' + value[:100].hex()
    return type(value).__name__ + ' ' + re.sub(r'\s+', ' ', str(value))[:400]


def print_result(cursor):
    if cursor.description is None:
        print('ok', cursor.rowcount, 'id', cursor.lastrowid)
        return
    for name, kind, _, size, precision, scale, nullable in cursor.description:
        print('column', name, 'type', kind, 'size', size, precision, 'scale', scale, 'nullable', bool(nullable))
    for row in cursor.fetchall():
        print('row', ', '.join(map(shown, row)))


def attempt(title, work, **options):
    print('#', title)
    try:
        connection = connect(**options)
        try:
            with connection.cursor() as cursor:
                work(connection, cursor)
        finally:
            connection.close()
    except Exception as error:
        print('error', type(error).__name__, *error.args)


def ask(cursor, sql, args=None):
    cursor.execute(sql, args)
    print_result(cursor)


def run_statements():
    with open(path, encoding='utf-8') as file:
        text = re.sub(r'^--.*\n', '', file.read(), flags=re.M)
    connection = connect(autocommit=True)
    for sql in (re.sub(r'\s+', ' ', part).strip() for part in text.split(';\n')):
        if not sql:
            continue
        print('#', sql)
        with connection.cursor() as cursor:
            try:
                ask(cursor, sql)
            except Exception as error:
                print('error', type(error).__name__, *error.args)
    connection.close()


def parameters(connection, cursor):
    values = [1, 1.5, decimal.Decimal('12.50'), 2**64 - 1, 'text ✓ \' " \\', True, None, b'\x00\x01\'', datetime.date(2026, 2, 28),
              datetime.datetime(2026, 2, 28, 10, 11, 12, 345), datetime.timedelta(hours=-30, seconds=4)]
    for value in values:
        ask(cursor, 'SELECT %s AS value', (value,))
    ask(cursor, 'SELECT id FROM texts WHERE id IN %s ORDER BY id', ((1, 2, 3),))
    ask(cursor, 'SELECT id, name FROM texts WHERE name = %(name)s', {'name': 'Zoë'})


def batches(connection, cursor):
    cursor.execute('CREATE TABLE batch (id INT AUTO_INCREMENT PRIMARY KEY, name VARCHAR(20), data VARBINARY(10))')
    print(cursor.executemany('INSERT INTO batch (name, data) VALUES (%s, %s)', [(f'name {i}', bytes([i])) for i in range(200)]))
    print('id', cursor.lastrowid)
    print(cursor.executemany('UPDATE batch SET name = %s WHERE id = %s', [('x', 1), ('x', 2), ('x', 1000)]))
    connection.commit()
    cursor.execute('DELETE FROM batch')
    connection.rollback()
    ask(cursor, 'SELECT COUNT(*), MIN(id), MAX(id), SUM(LENGTH(data)) FROM batch')


def one_by_one(connection, cursor):
    with connection.cursor(cursors.SSCursor) as stream:
        stream.execute('SELECT a.id, b.name FROM batch a, batch b ORDER BY a.id, b.id')
        rows = 0
        while (row := stream.fetchone()) is not None:
            rows += 1
        print('rows', rows)
    with connection.cursor(cursors.DictCursor) as named:
        named.execute('SELECT id, name FROM batch WHERE id < 3 ORDER BY id')
        print(named.fetchall())


def several(connection, cursor):
    cursor.execute('SELECT 1; UPDATE batch SET name = NULL WHERE id = 3; SELECT 2, 3')
    print_result(cursor)
    while cursor.nextset():
        print_result(cursor)
    cursor.execute('SELECT 1; SELECT * FROM nowhere')
    print_result(cursor)
    cursor.nextset()


def local_file(connection, cursor):
    with tempfile.NamedTemporaryFile('w', suffix='.csv', encoding='utf-8') as file:
        file.write('1,one\n2,twö\n')
        file.flush()
        cursor.execute('CREATE TABLE loaded (id INT, name VARCHAR(10))')
        ask(cursor, f"LOAD DATA LOCAL INFILE '{file.name}' INTO TABLE loaded FIELDS TERMINATED BY ','")
    ask(cursor, 'SELECT * FROM loaded')


def charset(connection, cursor):
    ask(cursor, "SELECT 'é' AS é, name, body, doc FROM texts WHERE id = 1")
    ask(cursor, 'SELECT %s AS value', ('é',))
    ask(cursor, 'SELECT é')


def killed(connection, cursor):
    other = connect()

    def kill():
        with other.cursor() as killer:
            running = 0
            while not running:
                killer.execute("SELECT COUNT(*) FROM information_schema.processlist WHERE id = %s AND info LIKE '%%SLEEP%%'", (connection.thread_id(),))
                running = killer.fetchone()[0]
            killer.execute('KILL QUERY %s', (connection.thread_id(),))

    thread = threading.Thread(target=kill)
    thread.start()
    ask(cursor, 'SELECT SLEEP(30)')
    thread.join()
    other.close()
    ask(cursor, 'SELECT 1')


def large(connection, cursor):
    ask(cursor, 'SELECT LENGTH(%s)', ('x' * (17 << 20),))
    ask(cursor, "SELECT RIGHT(REPEAT('xy', 9000000), 3), LENGTH(REPEAT('x', 17000000))")
    cursor.execute("SELECT REPEAT('xy', 9000000)")
    print('size', len(cursor.fetchone()[0]))


run_statements()
attempt('parameters of all kinds', parameters)
attempt('a batch of rows', batches)
attempt('rows one by one', one_by_one)
multi = {'client_flag': importlib.import_module(module + '.constants.CLIENT').MULTI_STATEMENTS}
attempt('several statements', several, **multi)
attempt('a file from the client', local_file, local_infile=1)
attempt('a file from the client that was not allowed', local_file, local_infile=0)
for name in ('latin1', 'utf8mb3', 'cp1251'):
    attempt('character set ' + name, charset, charset=name)
attempt('a statement that is killed', killed)
attempt('values of 17 MB', large)
attempt('a wrong password', lambda connection, cursor: print('let in'), password='wrong')
attempt('a database that is not there', lambda connection, cursor: print('let in'), database='nowhere')
if module == 'MySQLdb':
    attempt('compressed', lambda connection, cursor: ask(cursor, "SELECT LENGTH(REPEAT('x', 100000))"), compress=True)
attempt('TLS', lambda connection, cursor: ask(cursor, "SHOW SESSION STATUS LIKE 'Ssl_version'"), ssl={'ca': None})
