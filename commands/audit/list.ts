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

export default defineCommand({
  aliases: { es: ['listar'] },
  role: 'admin',
  risk: 'reads',
  cluster: false,
  args: z.object({
    who: arg.text().optional(),
    job: arg.job().optional(),
    most: arg.integer({ min: 1, max: 50 }).prefault('20'),
  }),
  text: {
    en: {
      summary: 'List the newest entries of the audit trail',
      act: 'Show the audit trail',
      args: { who: 'A person, or an identity such as slack:U1', job: 'Job id', most: 'Number of entries' },
      strings: {
        title: 'Audit trail: {count} entries',
        none: 'No entry matches.',
        number: 'No.',
        when: 'When',
        who: 'Who',
        event: 'Event',
        about: 'Details',
        result: 'Result',
        changed: 'MODIFIED',
        broken: 'Somebody has modified the marked entries. To check the whole trail: `audit verify`',
      },
    },
    es: {
      summary: 'Listar las entradas más recientes de la auditoría',
      act: 'Ver la auditoría',
      args: {
        who: 'Una persona, o una identidad como slack:U1',
        job: 'Id del trabajo',
        most: 'Número de entradas',
      },
      strings: {
        title: 'Auditoría: {count} entradas',
        none: 'Ninguna entrada coincide.',
        number: 'N.º',
        when: 'Cuándo',
        who: 'Quién',
        event: 'Evento',
        about: 'Detalles',
        result: 'Resultado',
        changed: 'MODIFICADA',
        broken: 'Alguien modificó las entradas marcadas. Para revisar toda la auditoría: `audit verify`',
      },
    },
  },
  phrases: {
    en: ['audit (|log|trail)', 'who (did what|changed what)', 'change (log|history)', 'who did'],
    es: ['auditoría', 'quién hizo qué'],
  },
  examples: [
    { input: 'audit list', answers: true },
    { input: 'audit list who:ana most:5', answers: true },
    { input: 'audit list job:j-4f2a9c', answers: true },
  ],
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
