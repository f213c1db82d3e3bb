import { readdirSync } from 'node:fs'
import { isAbsolute, join, relative } from 'node:path'
import { root } from './children.mjs'

/**
 * Whether one of vitest's arguments matches only files named `*.long.test.ts`, which `npm test` otherwise leaves out.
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

/** Parts of paths, relative to the project. */
function listFileFilters(args) {
  const isTitle = (index) => ['-t', '--testNamePattern'].includes(args[index - 1])
  return args
    .filter((arg, index) => !arg.startsWith('-') && !isTitle(index))
    .map((arg) => (isAbsolute(arg) ? relative(root, arg) : arg.replace(/^\.\//, '')))
}
