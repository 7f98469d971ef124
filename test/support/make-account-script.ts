/**
 * `node make-account-script.js PORT USER PASSWORD`: creates an account for remote clients. It must run on the gateway's
 * own host.
 */

import { createConnection } from 'mysql2/promise';

const [port, user, password] = process.argv.slice(2);
const connection = await createConnection({ host: '127.0.0.1', port: Number(port), user: 'root' });
await connection.query(`CREATE USER IF NOT EXISTS '${user}'@'%' IDENTIFIED BY '${password}'`);
await connection.query(`GRANT ALL ON *.* TO '${user}'@'%'`);
await connection.end();
