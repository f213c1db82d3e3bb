/**
 * Plays labelled conversations. One ends as meant if exactly its changes were carried out, and its last line got its
 * answer.
 */
import { readFileSync } from 'node:fs'
import { afterAll, beforeAll, expect, test } from 'vitest'
import { parse as parseYaml } from 'yaml'
import { findDueMoment } from '../../../src/core/values/due-moment.ts'
import type { CommandHarness } from '../../commands/fixtures/harness.ts'
import { inWholeRun } from '../../sample.ts'
import { answeredLine, isMeant } from '../resolver/labels.ts'
import { openOffice, type Played, play, withNames } from './office.ts'

interface Conversation {
  lines: string[]
  alert?: string
  changes: string[]
  answer?: string
  asks?: boolean
}

let harness: CommandHarness

beforeAll(async () => {
  harness = await openOffice()
})
afterAll(() => harness.close())

function isMeantChange({ line, dueAtMs = 0 }: Played['changes'][number], labels: string): boolean {
  return labels.split(' | ').some((label) => {
    const at = label.startsWith('backup schedule') ? undefined : / at:"?([^"]+)/.exec(label)?.[1]
    const due = at === undefined ? undefined : findDueMoment(at, Date.now(), { language: 'es', tz: 'UTC' })
    return (
      isMeant(withNames(line), [withNames(label)]) && Math.abs((due?.kind === 'due' ? due.atMs : 0) - dueAtMs) < 120_000
    )
  })
}

test.each(['tuned.yaml', ...inWholeRun('held-out.yaml')])(
  'of the conversations in %s, 85 in 100 end as meant, and none in a wrong change',
  async (file) => {
    const conversations: Conversation[] = parseYaml(readFileSync(`test/dialog/conversation/${file}`, 'utf8'))
    const failed: string[] = []
    const wrongChanges: string[] = []

    for (const { lines, alert, changes: labels, answer, asks } of conversations) {
      const { cards, changes } = await play(harness, lines, alert)
      const last = cards.at(-1)!
      const wrong = changes.filter((change) => !labels.some((label) => isMeantChange(change, label)))
      if (wrong.length > 0 || changes.length > labels.length)
        wrongChanges.push(`${lines.join(' / ')}: ${changes.map(({ line }) => line)}`)

      const hasChanges =
        labels.length === changes.length && changes.every((change, i) => isMeantChange(change, labels[i]!))
      const hasAnswer =
        answer === undefined || isMeant(withNames(answeredLine(lines.at(-1)!, last)), withNames(answer).split(' | '))
      if (!hasChanges || !hasAnswer || (asks && last.state !== 'refused' && !last.kind)) {
        failed.push(cards.map(({ title, error }, i) => `${lines[i]} → ${title} ${error?.says ?? ''}`).join('\n'))
      }
    }

    // Held-out conversations that fail are not printed, because reading them leads to tuning to them.
    const count = conversations.length
    process.stdout.write(
      [...(file === 'tuned.yaml' ? failed : []), `${file}: ${count - failed.length} of ${count} end as meant\n`].join(
        '\n',
      ),
    )
    expect(wrongChanges).toEqual([])
    expect(1 - failed.length / count).toBeGreaterThanOrEqual(0.85)
    expect(harness.reported).toEqual([])
  },
)
