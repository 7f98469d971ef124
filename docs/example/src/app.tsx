import { useState, useSyncExternalStore, useTransition } from 'react';
import type { Database, Todo } from './database.ts';

export function Failure({ error }: { error: unknown }) {
  if (!(error instanceof Error)) return <p role="alert">{String(error)}</p>;
  // The commit may have been stored, so repeating the statement automatically could add an item twice.
  if ('code' in error && error.code === 'PROTOCOL_CONNECTION_LOST')
    return <p role="alert">The tab that ran the database was closed. Check the list before you try again.</p>;
  return <p role="alert">{error.message}</p>;
}

export function App({ orm, todos }: Database) {
  const { rows, error } = useSyncExternalStore(todos.subscribe, todos.getSnapshot);
  const [draft, setDraft] = useState('');
  const [outcome, setOutcome] = useState<{ message?: string; error?: unknown }>({});
  const [isSaving, startSaving] = useTransition();

  /** Runs a change, and shows the message that it returns or its error. */
  function save(change: () => Promise<string>): void {
    startSaving(async () => {
      try {
        setOutcome({ message: await change() });
      } catch (error) {
        setOutcome({ error });
      }
      await todos.refetch?.();
    });
  }

  async function add(): Promise<string> {
    const { id } = await orm.insertInto('todo').values({ title: draft }).returning('id').executeTakeFirstOrThrow();
    setDraft('');
    return `Added item ${id}.`;
  }

  async function toggle({ id, done }: Todo): Promise<string> {
    const update = orm.updateTable('todo').set('done', done ? 0 : 1);
    const todo = await update.where('id', '=', id).returningAll().executeTakeFirst();
    return todo ? `${todo.done ? 'Finished' : 'Reopened'} “${todo.title}”.` : 'That item was already deleted.';
  }

  async function remove({ id }: Todo): Promise<string> {
    const todo = await orm.deleteFrom('todo').where('id', '=', id).returning('title').executeTakeFirst();
    return todo ? `Deleted “${todo.title}”.` : 'That item was already deleted.';
  }

  return (
    <>
      <h1>To-do list</h1>
      <form
        onSubmit={(event) => {
          event.preventDefault();
          save(add);
        }}
      >
        <label>
          New item{' '}
          <input required readOnly={isSaving} value={draft} onChange={(event) => setDraft(event.target.value)} />
        </label>
        <button type="submit" disabled={isSaving}>
          Add
        </button>
      </form>
      <ul>
        {rows.map((todo) => (
          <li key={todo.id}>
            <label>
              <input type="checkbox" checked={todo.done === 1} onChange={() => save(() => toggle(todo))} />
              {todo.title}
            </label>{' '}
            <button type="button" onClick={() => save(() => remove(todo))}>
              Delete
            </button>
          </li>
        ))}
      </ul>
      <p role="status">{outcome.message}</p>
      {outcome.error !== undefined && <Failure error={outcome.error} />}
      {error !== undefined && <Failure error={error} />}
    </>
  );
}
