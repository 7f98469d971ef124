/** A raw protocol client that prints every field of every packet. Arguments: PORT DATABASE STATEMENTS-FILE. */

import { readFileSync } from 'node:fs';
import { Capability, Command } from '../../../../sql/protocol/mysql/wire/constants.ts';
import { statementsOf } from '../statements.ts';
import { Conversation } from './conversation.ts';
import { BASIC_CAPABILITIES } from './protocol-client.ts';
import { scenarios } from './scenarios.ts';

const [port, database, file] = process.argv.slice(2) as [string, string, string];
const UTF8MB4 = 255;

function print(line: string): void {
  process.stdout.write(`${line}\n`);
}

async function runStatements(): Promise<void> {
  const capabilities = BASIC_CAPABILITIES | Capability.DEPRECATE_EOF | Capability.SESSION_TRACK;
  print('# sign in');
  const conversation = await Conversation.open(
    { port: Number(port), database, capabilities, collationId: UTF8MB4 },
    print,
  );
  print(conversation.greetingText);
  for (const sql of statementsOf(readFileSync(file, 'utf8'))) {
    print(`# ${sql}`);
    await conversation.query(sql);
    if (!sql.startsWith('SELECT')) continue;
    print(`# prepared: ${sql}`);
    const statement = await conversation.prepare(sql);
    if (statement === undefined) continue;
    conversation.execute(statement);
    await conversation.results('binary');
    conversation.withStatement(Command.STMT_CLOSE, statement);
  }
  await conversation.close();
}

await runStatements();
for (const [name, run] of Object.entries(scenarios)) {
  print(`# ${name}`);
  await run({ port: Number(port), database, capabilities: BASIC_CAPABILITIES, collationId: UTF8MB4 }, print);
}
