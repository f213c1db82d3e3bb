/**
 * Measures how many conversations about the main job end as they were meant. It plays tuned.yaml, each YAML file of
 * this folder in a whole run, or the files in CONVERSATIONS=path,path. The misses of held-out files are not printed, so
 * that nobody tunes for them.
 */
import { readdirSync, readFileSync } from 'node:fs'
import { basename, join } from 'node:path'
import { expect, test } from 'vitest'
import { parse } from 'yaml'
import { isWholeRun } from '../../sample.ts'
import { type Conversation, type Outcome, type Played, playConversation } from './play.ts'
import type { Ends } from './state.ts'

/** How many conversations of a file must end as meant, and how many at the latest after one form. */
const minimums: Record<string, { meant: number; withForm: number }> = {
  'exact.yaml': { meant: 16, withForm: 22 },
  'tuned.yaml': { meant: 39, withForm: 40 },
  'held-out.yaml': { meant: 38, withForm: 40 },
}

const ownFiles = readdirSync(import.meta.dirname)
  .filter((name) => (isWholeRun ? name.endsWith('.yaml') : name === 'tuned.yaml'))
  .map((name) => join(import.meta.dirname, name))
const givenFiles = process.env.CONVERSATIONS?.split(',')

function describeMiss({ turns, difference, outcome }: Played): string {
  const steps = turns.map(({ input, cards }) => {
    const { title = '', commands = [], error } = cards.at(-1) ?? {}
    const offered = commands.length > 0 ? ` {${commands.slice(0, 3).join('; ')}}` : ''
    return `${input} → ${title}${error ? ` (${error.code})` : ''}${offered}`
  })
  const changed = Object.keys(difference).length > 0 ? ` ⇒ ${JSON.stringify(difference)}` : ''
  return `${outcome}: ${steps.join(' | ')}${changed}`
}

test.each((givenFiles ?? ownFiles).map((path) => [basename(path), path]))(
  'the conversations of %s',
  { timeout: 600_000 },
  async (name, path) => {
    const conversations: Conversation[] = parse(readFileSync(path, 'utf8'))
    const counts: Record<Outcome, number> = { meant: 0, form: 0, missed: 0, wrong: 0 }
    const misses: string[] = []
    for (const [index, conversation] of conversations.entries()) {
      const played = await playConversation(conversation)
      counts[played.outcome] += 1
      if (played.outcome !== 'meant') misses.push(`#${index + 1} ${describeMiss(played)}`)
    }

    const shownMisses = /^(?:held-out|unseen)/.test(name) ? [] : misses
    process.stdout.write([...shownMisses, `${name}: ${JSON.stringify(counts)}\n`].join('\n'))

    const minimum = minimums[name] ?? (givenFiles && { meant: 0, withForm: 0 })
    expect(counts.wrong).toBe(0)
    expect(minimum, 'each file of this folder needs a minimum').toBeDefined()
    expect(counts.meant).toBeGreaterThanOrEqual(minimum!.meant)
    expect(counts.meant + counts.form).toBeGreaterThanOrEqual(minimum!.withForm)
  },
)

test.skipIf(givenFiles).each<[string, Ends, Outcome]>([
  ['vm create app cores:2', { created: { app: { cores: 4 } } }, 'wrong'],
  ['vm create app template:debian-base', { created: { app: {} } }, 'wrong'],
  ['vm reboot db1', {}, 'wrong'],
  ['ha add mail', { ha: { db1: true } }, 'wrong'],
  ['ha group set prod nodes:pve1,pve3', { groups: { prod: ['pve1', 'pve2', 'pve3'] } }, 'wrong'],
  ['vm delete', {}, 'wrong'],
  ['ha add db1', { ha: { db1: 'prod' } }, 'missed'],
  ['ha add', { drilled: 'pve1' }, 'missed'],
])('the player judges `%s` for %j as %s', async (line, ends, outcome) => {
  const played = await playConversation({ site: 'office', language: 'en', lines: [line, { yes: 'yes' }], ends })
  expect(played.outcome).toBe(outcome)
})
