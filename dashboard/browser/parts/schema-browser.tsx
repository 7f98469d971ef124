/** A tree of the databases, tables, routines and columns that the account may see. Each level is loaded when it is opened. */

import { useEffect, useState } from 'preact/hooks';
import { quoteIdentifier } from '../../../parser/quoting.ts';
import { MAX_SCHEMA_OBJECTS, type SchemaObject } from '../../reports/api.ts';
import { count } from '../format.ts';
import { messageOf, postAction } from '../server.ts';
import { Failure, OnceButton } from './layout.tsx';

const ROUTINE_KINDS = ['procedure', 'function'];

interface LevelProps {
  /** Empty for the databases, a database for its tables, or a database and a table for its columns. */
  readonly path: readonly string[];
  /** The open levels are loaded again when this changes. */
  readonly revision: number;
  readonly run: (sql: string) => void;
}

function Branch({ object, path, ...rest }: LevelProps & { readonly object: SchemaObject }) {
  const [isOpen, setOpen] = useState(false);
  const own = [...path, object.name];
  const name = own.map(quoteIdentifier).join('.');
  const [label, sql] = path.length === 0 ? ['Use', `USE ${name}`] : ['Rows', `SELECT * FROM ${name} LIMIT 100`];
  return (
    <li class="branch">
      <details onToggle={(event) => setOpen(event.currentTarget.open)}>
        <summary>
          {object.name} <span class="quiet">{object.detail}</span>
        </summary>
        {isOpen && <SchemaBrowser path={own} {...rest} />}
      </details>
      <OnceButton title={sql} aria-label={sql} act={() => rest.run(sql)}>
        {label}
      </OnceButton>
    </li>
  );
}

export function SchemaBrowser(props: LevelProps) {
  const [database, table] = props.path;
  const [objects, setObjects] = useState<readonly SchemaObject[] | string>();
  useEffect(() => {
    const names = { ...(database !== undefined && { database }), ...(table !== undefined && { table }) };
    postAction('schema', names).then(setObjects, (error: unknown) => setObjects(messageOf(error)));
  }, [database, table, props.revision]);
  if (objects === undefined) return <p class="loading quiet">Loading…</p>;
  if (typeof objects === 'string') return <Failure>{objects}</Failure>;
  return (
    <ul class="schema">
      {objects.length === 0 && <li class="quiet">No tables</li>}
      {objects.slice(0, MAX_SCHEMA_OBJECTS).map((object) =>
        table === undefined && !ROUTINE_KINDS.includes(object.detail) ? (
          <Branch key={object.name} object={object} {...props} />
        ) : (
          <li key={`${object.detail}\0${object.name}`}>
            {object.name} <span class="quiet">{object.detail}</span>
          </li>
        ),
      )}
      {objects.length > MAX_SCHEMA_OBJECTS && (
        <li class="notice">Only the first {count(MAX_SCHEMA_OBJECTS)} are listed.</li>
      )}
    </ul>
  );
}
