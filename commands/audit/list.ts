/**
 * The `audit list` command, which shows the newest entries of the audit trail in chronological order. The audit trail
 * is Quorum's signed log of who requested, approved and did what.
 *
 * An entry with an invalid signature has no `record`. It is marked as modified, and the reply is shown as a failure.
 */
import { z } from 'zod'
import { readTrail } from '../../src/core/audit.ts'
import { timeCells } from '../../src/core/cards/marks.ts'
import { answer, defineCommand } from '../../src/core/command.ts'
import { tableOf } from '../../src/core/table.ts'
import { arg } from '../../src/core/values/args.ts'
import { describeEntry } from '../../src/engine/audit/entry-text.ts'
import { examples, phrases, text } from './list.text.ts'

export default defineCommand({
  role: 'admin',
  risk: 'reads',
  scope: 'no-cluster',
  args: z.object({
    who: arg.text().optional(),
    job: arg.job().optional(),
    most: arg.integer({ min: 1, max: 50 }).prefault('20'),
  }),
  text,
  phrases,
  examples,
  async plan({ args, cluster, channel, caller, translate, strings, services }) {
    const { audit } = strings
    const entries = await readTrail({ services, caller, channel }, { ...args, limit: args.most, cluster })
    const title = translate('title', { count: entries.length })
    if (entries.length === 0) return answer({ title, text: translate('none') })

    const times = timeCells(
      entries.map(({ record }) => (record ? Date.parse(record.at) : 0)),
      caller,
      'second',
    )
    const rows = entries.map(({ seq, record }, index) => {
      if (!record) return [{ text: translate('changed'), tone: 'bad' } as const, '', '', '', String(seq), '']
      const who = record.who?.person ?? record.who?.identity ?? ''
      return [audit.kinds[record.kind], describeEntry(record), who, times[index]!, String(seq), record.result ?? '']
    })
    const columns = [
      translate('event'),
      translate('about'),
      translate('who'),
      translate('when'),
      translate('number'),
      translate('result'),
    ]
    const table = tableOf(columns, rows)

    const hasChangedEntries = entries.some(({ record }) => !record)
    if (hasChangedEntries) return answer({ title, state: 'failed', text: translate('broken'), table })
    return answer({ title, table })
  },
})
