/** The error for a feature that a browser cannot provide. */

export function unavailableInBrowser(feature: string, remedy = 'It needs Node.js, Bun or Deno.'): Error {
  const error = new Error(`${feature} is not available in the browser build of Shoal. ${remedy}`);
  return Object.assign(error, { code: 'SHOAL_NOT_IN_BROWSER' });
}
