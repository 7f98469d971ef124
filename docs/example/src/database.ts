/// <reference types="vite/client" />

import { type Generated, Kysely, MysqlAdapter, type Selectable } from 'kysely';
import { PlanetScaleDialect, type PlanetScaleDialectConfig } from 'kysely-planetscale';
import schema from '../schema.sql?raw';
import { poll, type WatchedQuery } from './poll.ts';

interface Tables {
  todo: { id: Generated<number>; title: string; done: Generated<0 | 1> };
}

export type Todo = Selectable<Tables['todo']>;

export interface Database {
  readonly orm: Kysely<Tables>;
  readonly todos: WatchedQuery<Todo>;
}

/** Without this, Kysely sends a RETURNING clause but discards its rows, because MySQL has no such clause. */
class ShoalAdapter extends MysqlAdapter {
  override get supportsReturning(): boolean {
    return true;
  }
}

class ShoalDialect extends PlanetScaleDialect {
  override createAdapter(): MysqlAdapter {
    return new ShoalAdapter();
  }
}

function connect(config: PlanetScaleDialectConfig) {
  const orm = new Kysely<Tables>({ dialect: new ShoalDialect(config) });
  return { orm, list: orm.selectFrom('todo').selectAll().orderBy('id') };
}

export async function openDatabase(): Promise<Database> {
  const url: string | undefined = import.meta.env.VITE_DATABASE_URL;
  if (url) {
    const { orm, list } = connect({ url });
    return { orm, todos: poll(() => list.execute()) };
  }

  // The import is dynamic, so that a page that uses a server does not download the database.
  const { Shoal } = await import('shoal');
  const db = await Shoal.create('idb://todos');
  // Every tab runs this, possibly at the same time. IF NOT EXISTS makes that safe.
  await db.run(schema);
  const { orm, list } = connect({ url: 'http://root@localhost', fetch: db.fetch });
  const { sql, parameters } = list.compile();
  return { orm, todos: db.live<Todo>(sql, parameters) };
}
