/**
 * The `audit export` command, which exports the newest entries of the audit trail, Quorum's signed log of who
 * requested, approved and did what. The output is either a Markdown table, or JSON Lines that include each entry's
 * signature.
 */
import { z } from 'zod'
import { type AuditRecord, type ReadEntry, readTrail } from '../../src/core/audit.ts'
import { exportedAs } from '../../src/core/cards/export.ts'
import { answer, defineCommand } from '../../src/core/command.ts'
import { arg } from '../../src/core/values/args.ts'
import { toJson } from '../../src/engine/audit/entry-text.ts'
import { examples, phrases, text } from './export.text.ts'

export default defineCommand({
  role: 'admin',
  risk: 'reads',
  scope: 'no-cluster',
  args: z.object({
    format: arg.choice(['markdown', 'json']).prefault('markdown'),
    who: arg.text().optional(),
    job: arg.job().optional(),
    most: arg.integer({ min: 1, max: 100 }).prefault('30'),
  }),
  positionals: ['format'],
  text,
  phrases,
  examples,
  async plan({ args, cluster, channel, caller, translate, services }) {
    const entries = await readTrail({ services, caller, channel }, { ...args, limit: args.most, cluster })
    if (entries.length === 0) return answer({ title: translate('title', { count: 0 }), text: translate('none') })

    const lines = args.format === 'json' ? entries.map(toJson) : asMarkdown(entries, translate('changed'))
    const fileName = args.format === 'json' ? 'audit.jsonl' : 'audit.md'
    return answer({ title: translate('title', { count: entries.length }), ...exportedAs(fileName, lines) })
  },
})

/** The column names. They aren't translated, so that exports have the same format in every language. */
const columns = ['seq', 'at', 'kind', 'who', 'where', 'line', 'plan', 'approvals', 'job', 'upids', 'result']

function asMarkdown(entries: readonly ReadEntry[], modifiedLabel: string): string[] {
  const writeRow = (texts: readonly string[]) => `| ${texts.map(escapeCell).join(' | ')} |`

  const rows = entries.map(({ seq, record }) => {
    // An entry with an invalid signature has no record, so we only show its number and mark it as modified.
    if (!record) return writeRow([String(seq), '', modifiedLabel, ...Array(columns.length - 3).fill('')])
    return writeRow(toCells(record))
  })

  return [writeRow(columns), `|${columns.map(() => ' --- |').join('')}`, ...rows]
}

/** Returns the record's values in the order of `columns`. */
function toCells(record: AuditRecord): string[] {
  const { seq, at, kind, who, target, cluster, line, action, plan, effect, approvals = [], job, upids = [] } = record

  const describePerson = (actor: typeof who) => (actor ? [actor.person, actor.identity].filter(Boolean).join(' ') : '')
  // `effect` is a request that a job sent to Proxmox, and `target` is the chat channel.
  const effectText = effect && [effect.step, effect.types.join('|'), effect.id, effect.node].filter(Boolean).join(' ')

  return [
    String(seq),
    at,
    kind,
    describePerson(who),
    [target, cluster].filter(Boolean).join(' '),
    [line, action && `(${action})`].filter(Boolean).join(' '),
    plan
      ? `${plan.title}: ${plan.fields.map((field) => `${field.name} ${field.value}`).join(', ')}`
      : (effectText ?? ''),
    approvals.map(describePerson).join(', '),
    job ?? '',
    upids.join(' '),
    record.result ?? '',
  ]
}

const maxCellLength = 300

/** Makes text safe for a Markdown table cell: puts it on one line, escapes Markdown characters and truncates it. */
const escapeCell = (text: string): string =>
  text
    .replace(/\s+/g, ' ')
    .replace(/[\\|`<>[\]*_]/g, '\\$&')
    .slice(0, maxCellLength)
