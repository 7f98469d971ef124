/** A one-entry cache for what a function derives from arguments that are usually the same for all rows, such as a pattern. */
export function memoizeLast<Result extends object, First, Second = void>(
  compute: (first: First, second: Second) => Result,
): (first: First, second: Second) => Result {
  let lastFirst: First;
  let lastSecond: Second;
  let result: Result | undefined;
  return (first, second) => {
    if (result === undefined || first !== lastFirst || second !== lastSecond) {
      result = compute(first, second);
      lastFirst = first;
      lastSecond = second;
    }
    return result;
  };
}
