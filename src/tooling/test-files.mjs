/**
 * Works out what `npm test -- FILE` has to prepare: which test files the user has named, whether long tests
 * (`*.long.test.ts` or `*.proof.test.ts`) are among them, and which external programs those files use.
 */
import { existsSync, readdirSync, readFileSync } from 'node:fs'
import { dirname, isAbsolute, join, relative } from 'node:path'
import { root } from './children.mjs'

/**
 * For each external program, the code by which a test or one of its helpers starts it. Redis is also started by
 * Quorum's own command line and lab.
 */
const programPatterns = {
  redis: /private-redis\.ts|redis-server|\/cli\.js|\/src\/app\/(?:lab|cli)\//,
  chromium: /chromium\.launch\(/,
  buildah: /from '\S*\/buildah\.ts'/,
  nginx: /findProgram\(\['nginx'/,
  nut: /\bnutFolders\b/,
  qemu: /(?:findProgram\(\[|spawn\()'qemu-system/,
  ntfy: /requireCondaProgram\('ntfy'/,
  redis8: /requireCondaProgram\('redis8'/,
  valkey: /requireCondaProgram\('valkey'/,
}

/**
 * Returns whether this is a long test, which `npm test` only runs if the user names it.
 * @type {(file: string) => boolean}
 */
export const isLongTest = (file) => /\.(?:long|proof)\.test\.ts$/.test(file)

/**
 * Returns the test files that these Vitest arguments name, or an empty list if they name none. `npm test` skips long
 * tests, so they are only included if one of the filters matches nothing else.
 * @param {string[]} args
 * @returns {string[]}
 */
export function listNamedTests(args) {
  const testFiles = readdirSync(join(root, 'test'), { recursive: true, encoding: 'utf8' })
    .filter((file) => file.endsWith('.test.ts'))
    .map((file) => `test/${file}`)

  const matchesByFilter = listFileFilters(args).map((filter) => testFiles.filter((file) => file.includes(filter)))
  const wantsLongTests = matchesByFilter.some((matches) => matches.length > 0 && matches.every(isLongTest))
  return matchesByFilter.flat().filter((file) => wantsLongTests || !isLongTest(file))
}

/** Returns the arguments that filter by file path, relative to the project. Skips options and the value of `-t`. */
function listFileFilters(args) {
  const isTitle = (index) => ['-t', '--testNamePattern'].includes(args[index - 1])
  return args
    .filter((arg, index) => !arg.startsWith('-') && !isTitle(index))
    .map((arg) => (isAbsolute(arg) ? relative(root, arg) : arg.replace(/^\.\//, '')))
}

/**
 * Returns the names of the external programs that these test files use, directly or through the helpers that they
 * import.
 * @param {string[]} testFiles
 * @returns {string[]}
 */
export function listUsedPrograms(testFiles) {
  const files = new Set(testFiles)
  const sources = []
  // Follow the imports recursively. The loop also visits each helper that we add to `files` while it runs.
  for (const file of files) {
    const source = readFileSync(join(root, file), 'utf8')
    sources.push(source)
    for (const [, specifier] of source.matchAll(/^(?!import type ).*from '(\.[^']+)'$/gm)) {
      const imported = join(dirname(file), specifier)
      if (imported.startsWith('test/') && existsSync(join(root, imported))) files.add(imported)
    }
  }

  return Object.keys(programPatterns).filter((name) => sources.some((source) => programPatterns[name].test(source)))
}
