/** The interactive mode of the shell: reads input at a prompt and runs it, until the user leaves. */

import { homedir } from 'node:os';
import { join } from 'node:path';
import { createInterface } from 'node:readline';
import type { Interpreter } from '../interpreter.ts';
import type { Output } from '../output.ts';
import type { ServerSession } from '../server-session.ts';
import { escapeControlCharacters } from '../text-width.ts';
import { complete } from './completion.ts';
import { Editor } from './editor.ts';
import { highlight } from './highlight.ts';
import { History } from './history.ts';
import { Keyboard } from './keyboard.ts';
import { SchemaNames } from './schema-names.ts';

/** For example, `shoal shop*> ` in the database shop with an open transaction. */
function promptOf({ database, isConnected, isInTransaction }: ServerSession): string {
  const state = isConnected ? (isInTransaction ? '*' : '') : ' (disconnected)';
  return `shoal${database === undefined ? '' : ` ${escapeControlCharacters(database)}`}${state}> `;
}

export async function runPrompt(session: ServerSession, interpreter: Interpreter, output: Output): Promise<void> {
  const [[version] = []] = await session.rows('SELECT VERSION()');
  await output.print(
    `Connected to ${version}.\nStatements end with ; or \\G. Type help for help, or exit to quit.\n\n`,
  );
  // In raw mode Ctrl-C is a key. It is a signal only while a pager has the terminal, or without the editor.
  process.on('SIGINT', () => interpreter.isBusy && !output.isPaging && interpreter.interrupt());
  if (output.isTerminal && process.env['TERM'] !== 'dumb') await runWithEditor(session, interpreter, output);
  else await runWithoutEditor(session, interpreter, output);
}

async function runWithEditor(session: ServerSession, interpreter: Interpreter, output: Output): Promise<void> {
  const [keyboard, names] = [new Keyboard(), new SchemaNames(session)];
  interpreter.onNamesChanged = () => names.clear();
  output.lendTerminal = () => {
    keyboard.release();
    return () => keyboard.acquire();
  };
  const editor = new Editor({
    keyboard,
    history: new History(join(homedir(), '.shoal_history')),
    isComplete: (text) => interpreter.isComplete(text),
    complete: (text, cursor) => complete(text, cursor, names),
    highlight: process.env['NO_COLOR'] ? (text) => [{ text, style: '' }] : highlight,
  });
  try {
    for (;;) {
      keyboard.onInterrupt = undefined;
      const text = await editor.read(promptOf(session));
      if (text === undefined) return;
      keyboard.onInterrupt = () => interpreter.interrupt();
      const stop = await interpreter.run({ chunks: [Buffer.from(`${text}\n`)] });
      if (stop === 'exit') return;
      // What was typed ahead was meant for the session that is gone.
      if (stop === 'disconnected') keyboard.discard();
    }
  } finally {
    keyboard.release();
  }
}

/** For a terminal that cannot move its cursor, and for output that is redirected. The terminal itself edits the line. */
async function runWithoutEditor(session: ServerSession, interpreter: Interpreter, output: Output): Promise<void> {
  output.pager = undefined;
  let text = '';
  const ask = (): boolean => process.stderr.write(text === '' ? promptOf(session) : '    -> ');
  process.on('SIGINT', () => {
    if (interpreter.isBusy) return;
    text = '';
    process.stderr.write('\n');
    ask();
  });
  const lines = createInterface({ input: process.stdin, terminal: false });
  ask();
  for await (const line of lines) {
    text += `${line}\n`;
    if (interpreter.isComplete(text)) {
      if ((await interpreter.run({ chunks: [Buffer.from(text)] })) === 'exit') break;
      text = '';
    }
    ask();
  }
  lines.close();
}
