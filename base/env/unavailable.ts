/** The errors for features that a browser cannot provide. */

export function unavailableInBrowser(feature: string, remedy = 'It needs Node.js, Bun or Deno.'): Error {
  const error = new Error(`${feature} is not available in the browser build of Shoal. ${remedy}`);
  return Object.assign(error, { code: 'SHOAL_NOT_IN_BROWSER' });
}

export function storageUnavailable(cause: string): Error {
  const error = new Error(`Shoal cannot store a database in this browser: ${cause}`);
  return Object.assign(error, { code: 'SHOAL_STORAGE_UNAVAILABLE' });
}
