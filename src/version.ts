import { readFileSync } from 'node:fs'

/** The version in package.json, which is two folders above this file once it is built into dist/src. */
export const readVersion = (): string =>
  JSON.parse(readFileSync(new URL('../../package.json', import.meta.url), 'utf8')).version
