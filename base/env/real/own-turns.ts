/** Turns of Node's event loop for slices of long work, one slice each, in the order in which they were asked for. */

const line: (() => void)[] = [];

export function ownTurn(callback: () => void): void {
  if (line.push(callback) === 1) setImmediate(callFirst);
}

function callFirst(): void {
  const first = line.shift();
  if (line.length > 0) setImmediate(callFirst);
  first?.();
}
