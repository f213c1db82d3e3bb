/**
 * Types a password and a URL's token into each argument of each command, on a real bot and worker, and then searches
 * everything that they stored or showed. The lines come from the catalogue, so new commands and arguments join by
 * themselves.
 *
 * Every command gets each secret in all its arguments at once. Lines with a secret in a single argument get further
 * into the command, but there are almost 2,000 of them, so only a whole run tries them all (see test/sample.ts).
 */

import { afterAll, beforeAll, expect, test } from 'vitest'
import type { Entry } from '../../src/syntax/catalogue.ts'
import { readArguments, tokenize } from '../../src/syntax/parse.ts'
import { spellKey } from '../../src/syntax/spanish-arguments.ts'
import { writeLine } from '../../src/syntax/write-line.ts'
import { catalogue } from '../commands/fixtures/harness.ts'
import { realTakeover, TestInstallation } from '../fixtures/test-installation.ts'
import { sample } from '../sample.ts'
import { findLeaks, type SecretWatch, startSecretWatch } from './secret-watch.ts'

const secret = 'hunter4x'
const batchSize = 10

/** The ways to type a password. Each argument gets the next one. */
const passwords = [
  `password:${secret}`,
  `"password=${secret}"`,
  `x --password ${secret}`,
  `"contraseña: dos ${secret}"`,
  `x clave:“dos ${secret}”`,
  `bob:${secret}@10.0.0.9`,
  `"the password is ${secret}"`,
]
const urls = [
  `https://example.com/a.iso?private_token=${secret}`,
  `"https://example.com/b.iso?se=2027&sig=${secret}"`,
  `https://bob:${secret}@example.com/c.iso`,
  `https://example.com/d.iso#${secret}`,
  `https://${secret}@example.com/e.iso`,
]

let installation: TestInstallation
let watch: SecretWatch
let logs: (readonly string[])[]

beforeAll(async () => {
  installation = await TestInstallation.start({ speed: 500 })
  // Run them as processes, whose logs we can read.
  const env = { ...realTakeover, LOG_LEVEL: 'debug' }
  watch = await startSecretWatch(installation, 'secrets', async () => {
    const [bot, worker] = await Promise.all([
      installation.botProcess('secrets', {}, env),
      installation.worker('secrets', {}, [], env),
    ])
    logs = [bot.log, worker.log]
    return bot
  })
})
afterAll(async () => {
  watch.close()
  await installation.close()
})

/** Returns the arguments of the command's first example, so that the other arguments of a line are valid. */
function readExampleValues({ command }: Entry): Record<string, string> {
  const example = catalogue.findExact(tokenize(command.examples[0]?.input ?? ''))
  return example ? readArguments(example.rest, command).given.values : {}
}

/** Returns two lines for each argument, one with a password and one with a URL. Every third has a Spanish key. */
function plantInEach(entry: Entry, offset: number): string[] {
  const exampleValues = readExampleValues(entry)
  const names = Object.keys(entry.command.args.shape)
  // The arguments that all commands share, and a value without a key, take turns.
  const sharedStart = ['cluster:', 'at:', ''][offset % 3]!

  const starts = names.map((name, i) => {
    const { [name]: _replaced, ...others } = exampleValues
    return `${writeLine(entry, others)} ${spellKey(name, (offset + i) % 3 === 0 ? 'es' : 'en')}:`
  })
  return [...starts, `${entry.path} ${sharedStart}`].flatMap((start, i) => [
    start + passwords[(offset + i) % passwords.length],
    start + urls[(offset + i) % urls.length],
  ])
}

/** Returns a line with a password in every argument, and one with a URL in every argument. */
function plantEverywhere({ path, command }: Entry, offset: number): string[] {
  const names = [...Object.keys(command.args.shape), 'cluster']
  return [passwords, urls].map((values) => {
    const pairs = names.map((name, i) => `${name}:${values[(offset + i) % values.length]}`)
    return [path, ...pairs].join(' ')
  })
}

test('no planted secret is in Redis, a log, the audit trail, a backup or the page', async () => {
  const lines = catalogue.entries.flatMap((entry, i) => [
    ...plantEverywhere(entry, i),
    ...sample(plantInEach(entry, i), { oneIn: 12, salt: 'secrets' }),
  ])
  for (let start = 0; start < lines.length; start += batchSize) {
    await Promise.all(lines.slice(start, start + batchSize).map(watch.type))
    // Read the page as it grows, because a channel only keeps its newest messages.
    await watch.bot.messages()
  }

  const places = { ...(await watch.readPlaces()), logs: logs.flat() }
  expect(findLeaks(places, secret)).toEqual([])

  // Each recording must be complete enough to have shown a leak.
  expect(places.page.length).toBeGreaterThan(lines.length)
  for (const place of ['redis', 'audit', 'backup', 'page'] as const) {
    expect(places[place].join(), place).toContain('password:[secret]')
  }
  expect(places.logs.filter((line) => /"level":[56]0/.test(line))).toEqual([])
})
