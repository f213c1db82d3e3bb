/**
 * `npm test` normally skips the long tests (`*.long.test.ts`). This file detects when the user has asked for one by
 * name, so that `run.mjs` can run it anyway.
 */
import { readdirSync } from 'node:fs'
import { isAbsolute, join, relative } from 'node:path'
import { root } from './children.mjs'

/**
 * Returns whether any of these Vitest arguments is a file filter that matches only long tests.
 * @param {string[]} args
 * @returns {boolean}
 */
export function namesLongTests(args) {
  const testFiles = readdirSync(join(root, 'test'), { recursive: true, encoding: 'utf8' })
    .filter((file) => file.endsWith('.test.ts'))
    .map((file) => `test/${file}`)

  return listFileFilters(args).some((filter) => {
    const matches = testFiles.filter((file) => file.includes(filter))
    return matches.length > 0 && matches.every((file) => file.endsWith('.long.test.ts'))
  })
}

/** Returns the arguments that filter by file path, relative to the project. Skips options and the value of `-t`. */
function listFileFilters(args) {
  const isTitle = (index) => ['-t', '--testNamePattern'].includes(args[index - 1])
  return args
    .filter((arg, index) => !arg.startsWith('-') && !isTitle(index))
    .map((arg) => (isAbsolute(arg) ? relative(root, arg) : arg.replace(/^\.\//, '')))
}
