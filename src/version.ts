/** Reads Quorum's own version number. */
import { readFileSync } from 'node:fs'

/** Returns the version from package.json, which is two folders up once this file is built into `dist/src`. */
export const readVersion = (): string =>
  JSON.parse(readFileSync(new URL('../../package.json', import.meta.url), 'utf8')).version
