/**
 * Compiles `{ ...record, field }` to `Object.assign({}, record, { field })`, as TypeScript does for targets before ES2018.
 *
 * In Node 20, a literal that starts with a spread and adds a field takes over a microsecond, and its result has a hidden
 * class of its own, which makes every later property access miss its inline cache. The planner builds most of its nodes
 * that way, and takes twice as long without this step.
 *
 * The two forms differ only for a key named `__proto__`, so dictionaries, whose keys may come from users, are left alone.
 */

const SOURCES = /[\\/](base|engine|parser|sql|tikv-lite)[\\/].*\.ts$/;

function visit(node, enter) {
  if (Array.isArray(node)) for (const item of node) visit(item, enter);
  else if (typeof node?.type === 'string') {
    enter(node);
    for (const child of Object.values(node)) visit(child, enter);
  }
}

function isRecordCopy({ type, properties }) {
  if (type !== 'ObjectExpression' || !properties.some((property) => property.type === 'SpreadElement')) return false;
  const fields = properties.filter((property) => property.type === 'Property');
  return fields.length > 0 && fields.every(({ computed, kind }) => !computed && kind === 'init');
}

/** Returns the edits for one literal, as [offset, characters to delete, text to insert]. */
function editsOf({ properties, start, end }) {
  const edits = [
    [start, 1, properties[0].type === 'SpreadElement' ? 'Object.assign({},' : 'Object.assign({'],
    [end - 1, 1, ')'],
  ];
  for (const [i, property] of properties.entries()) {
    if (property.type === 'SpreadElement') {
      edits.push([property.start, '...'.length, '']);
      continue;
    }
    if (properties[i - 1]?.type === 'SpreadElement') edits.push([property.start, 0, '{']);
    if (properties[i + 1]?.type !== 'Property') edits.push([property.end, 0, '}']);
  }
  return edits;
}

/** `program` is the syntax tree of `code`. */
export function withoutRecordSpreads(code, program) {
  const edits = [];
  visit(program, (node) => isRecordCopy(node) && edits.push(...editsOf(node)));
  edits.sort((a, b) => b[0] - a[0] || b[1] - a[1]);
  return edits.reduce((text, [at, length, insert]) => text.slice(0, at) + insert + text.slice(at + length), code);
}

export const spreadAsAssign = {
  name: 'spread-as-assign',
  transform: {
    filter: { id: { include: SOURCES, exclude: /[\\/]node_modules[\\/]/ }, code: /\.\.\./ },
    handler(code) {
      // No line moves, so the source map stays usable.
      return { code: withoutRecordSpreads(code, this.parse(code, { lang: 'ts' })), map: null };
    },
  },
};
