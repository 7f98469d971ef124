/**
 * The base class of errors that are a normal outcome, which callers handle according to their kind. They have no stack
 * trace, because capturing one would cost more than all the other work of rejecting a request.
 */
export class ExpectedError extends Error {
  constructor(message: string) {
    const { stackTraceLimit } = Error;
    Error.stackTraceLimit = 0;
    super(message);
    Error.stackTraceLimit = stackTraceLimit;
  }
}
