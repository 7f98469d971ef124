/**
 * Maps stack traces to TypeScript source positions. Unlike `--enable-source-maps`, which reads every module's source
 * map at load time and slows down startup, it reads a map only when a stack trace is formatted.
 */
import { readFileSync } from 'node:fs';
import { SourceMap } from 'node:module';
import { fileURLToPath } from 'node:url';

const maps = new Map();

function mapOf(url) {
  let map = maps.get(url);
  if (map === undefined) {
    try {
      map = new SourceMap(JSON.parse(readFileSync(`${fileURLToPath(url)}.map`, 'utf8')));
    } catch {
      map = null;
    }
    maps.set(url, map);
  }
  return map;
}

function lineOf(site) {
  const text = site.toString();
  const url = site.getFileName();
  const map = url?.startsWith('file:') ? mapOf(url) : null;
  const { fileName, lineNumber, columnNumber } = map?.findOrigin(site.getLineNumber(), site.getColumnNumber()) ?? {};
  if (fileName === undefined) return text;
  const source = fileURLToPath(new URL(fileName, url));
  return text.replace(
    `${url}:${site.getLineNumber()}:${site.getColumnNumber()}`,
    `${source}:${lineNumber}:${columnNumber}`,
  );
}

Error.prepareStackTrace = (error, sites) => {
  let head;
  try {
    head = Error.prototype.toString.call(error);
  } catch {
    head = 'Error';
  }
  return [head, ...sites.map((site) => `    at ${lineOf(site)}`)].join('\n');
};
