/**
 * The sessions of the equivalence test. The reference has plain tables and runs without optimizer rules. The variants
 * share a twin database, which has the same rows but also indexes, partitions and columnar replicas.
 */

import { OPTIMIZER_RULES } from '../../../sql/planning/plan/optimizer-rules.ts';
import { type Answer, openServer, type PreparingServer, type Server } from '../answers.ts';
import { openOverColumns } from '../over-columns.ts';
import { mapParameters, type Piece, print } from '../piece.ts';
import { procedureRunner, runWithStringsInColumns, triggerRunner } from './programs.ts';

export interface Variant {
  readonly name: string;
  readonly database: string;
  readonly server: Server;
  /** The values of `shoal_disabled_optimizer_rules` to draw from. */
  readonly disabledRules: readonly string[];
  /** A repeated statement differs from the previous one only in its parameters. */
  run(statement: Piece, isRepeated?: boolean): Promise<Answer>;
  /** Set if the reference has to run the statement in another form to get the same result. */
  readonly runReference?: (statement: Piece) => Promise<Answer>;
}

export interface Variants {
  readonly reference: Variant;
  /** The first one adds a columnar replica to each table that it creates. */
  readonly twins: readonly [Variant, ...Variant[]];
}

const TWIN = 'twin_größe_表';

export async function openVariants(url: string): Promise<Variants> {
  const variant = (server: Server, disabledRules: readonly string[], database = TWIN): Variant => ({
    name: server.name,
    database,
    server,
    disabledRules,
    run: (statement) => server.run(print(statement)),
  });
  const overRows = async (name: string): Promise<PreparingServer> => {
    const server = await openServer(name, url);
    await server.run("SET tidb_isolation_read_engines = 'tikv'");
    return server;
  };
  // Some rules apply only to columnar replicas, so each engine runs half of the time with one rule switched off.
  const noneOrOne = OPTIMIZER_RULES.flatMap((rule) => ['', rule]);
  const reference = await overRows('reference');
  const inProgram = async (name: string, runner: typeof procedureRunner): Promise<Variant> => {
    const server = await overRows(name);
    return {
      ...variant(server, ['']),
      run: runner(server),
      runReference: (statement) => runWithStringsInColumns(reference, statement),
    };
  };
  const binary = await overRows('binary protocol');
  return {
    reference: variant(reference, [OPTIMIZER_RULES.join()], 'plain'),
    twins: [
      variant(await openOverColumns('columns', url, TWIN), noneOrOne),
      variant(await overRows('rows'), noneOrOne),
      asPrepared(variant(await overRows('prepared'), [''])),
      {
        ...variant(binary, ['']),
        run: (statement) => executeWithStrings(binary, statement),
        runReference: (statement) => reference.execute(print(statement), []),
      },
      await inProgram('procedure', procedureRunner),
      await inProgram('trigger', triggerRunner),
    ],
  };
}

/** Binds strings, dates and exact numbers as strings, as most drivers do. */
function executeWithStrings(server: PreparingServer, statement: Piece): Promise<Answer> {
  const values: (string | null)[] = [];
  const text = mapParameters(statement, (literal) => {
    const [, string, number] = /^(?:'([^'\\]*)'|(-?\d+(?:\.\d+)?)|NULL)$/.exec(literal) ?? [];
    if (literal !== 'NULL' && string === undefined && number === undefined) return literal;
    values.push(string ?? number ?? null);
    return '?';
  });
  return server.execute(print(text), values);
}

/** Executes each statement while another database is the current one. */
function asPrepared(variant: Variant): Variant {
  const { server, database } = variant;
  let prepared: string | undefined;
  const run = async (statement: Piece, isRepeated = false): Promise<Answer> => {
    const values: string[] = [];
    const text = print(
      mapParameters(statement, (literal) => {
        values.push(literal);
        return '?';
      }),
    );
    const names = values.map((_, i) => `@p${i}`);
    const isReused = isRepeated && text === prepared;
    const steps = [
      ...(isReused ? [] : [`PREPARE s FROM '${text.replaceAll("'", "''")}'`]),
      ...(values.length === 0 ? [] : [`SET ${values.map((value, i) => `${names[i]} = ${value}`).join(', ')}`]),
      'USE mysql',
    ];
    prepared = undefined;
    for (const step of steps) {
      const answer = await server.run(step);
      if (answer.error !== undefined) return answer;
    }
    prepared = text;
    const answer = await server.run(values.length === 0 ? 'EXECUTE s' : `EXECUTE s USING ${names.join(', ')}`);
    await server.run(`USE ${database}`);
    return answer;
  };
  return { ...variant, run };
}
