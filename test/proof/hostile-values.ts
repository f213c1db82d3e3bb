/** Generates malformed and malicious input for the fuzz test in scenarios/hostile-input.ts. */
import type { Random } from '../../src/simulator/base/random.ts'
import type { Catalogue, Entry } from '../../src/syntax/catalogue.ts'

/** Texts that often break parsers or renderers, plus some valid names so that input gets past the first checks. */
const fragments = [
  '__proto__',
  'constructor',
  'toString',
  'null',
  'undefined',
  'NaN',
  'true',
  'all',
  '{}',
  '{name}',
  '$&',
  '%s',
  '0',
  '-1',
  '1e309',
  '0x10',
  '1.5',
  '9'.repeat(30),
  '999999999P',
  '999999999d',
  '25:61',
  '0 0 31 2 *',
  '١٢٣',
  '',
  ' ',
  '\n',
  '\0',
  '\u001b[2J',
  '\u202e',
  '\u200b',
  '\ud800',
  '\ufdd0',
  '\ufdd1',
  '💥',
  'İ',
  'e\u0301',
  '"',
  "'",
  '`',
  '```',
  '\\',
  ':',
  '=',
  ',',
  '--',
  '*',
  '(',
  '[',
  '?',
  '#',
  '%',
  '%2e%2e',
  '.',
  '..',
  '/',
  '../../access/users',
  '$(reboot)',
  '<script>',
  '<!channel>',
  '@everyone',
  'http://[',
  'file:///etc/passwd',
  'web1',
  'vm:100',
  'pve1',
  'local:',
  'root@pam',
  'web:admin',
  'j-',
  'cluster:main',
  '--explain',
]

export const pick = <T>(random: Random, items: readonly T[]): T => items[random.int(items.length)]!

/** Returns one or two random fragments. Occasionally they are repeated to as much as 20 kB, the web chat's limit. */
export function hostileText(random: Random): string {
  const text = pick(random, fragments) + (random.int(3) === 0 ? pick(random, fragments) : '')
  return random.int(100) === 0 ? text.padEnd(pick(random, [250, 2000, 20_000]), text) : text
}

/** Returns the name of one of the command's arguments, or a hostile text. */
export const argumentName = (random: Random, { command }: Entry): string =>
  pick(random, [...Object.keys(command.args.shape), hostileText(random)])

/** Returns an example of the command, or one of its names, with one to three hostile changes. */
export function hostileLine(random: Random, entry: Entry, catalogue: Catalogue): string {
  const words = pick(random, [
    ...entry.command.examples.map(({ input }) => input),
    pick(random, catalogue.namesOf(entry)),
  ]).split(' ')
  for (let changes = random.int(3); changes >= 0; changes--) {
    // Usually change the last word, so that most lines still begin with a valid command.
    const i = random.int(4) === 0 ? random.int(words.length) : words.length - 1
    const text = hostileText(random)
    pick(random, [
      () => words.push(text),
      () => words.push(`${argumentName(random, entry)}:${text}`),
      () => words.push(`--${argumentName(random, entry)}`, `"${text}"`),
      () => words.splice(i, 1, words[i]!.slice(0, words[i]!.indexOf(':') + 1) + text),
      () => words.splice(i, 1, words[i] + text),
    ])()
  }
  return words.join(' ').slice(0, 20_000)
}
