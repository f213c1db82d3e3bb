/**
 * Checks the whole audit trail and shows where it was modified.
 *
 * Each entry is signed together with the signature of the entry before it, so a changed or inserted entry breaks the
 * chain. The "head" is the signature of the newest entry. Heads are saved daily outside Redis, and comparing with them
 * shows whether the trail still contains what it contained then.
 */
import { z } from 'zod'
import { describeAuditVerdict } from '../../src/core/cards/audit-verdict.ts'
import { type Answer, answer, defineCommand } from '../../src/core/command.ts'
import { arg } from '../../src/core/values/args.ts'

export default defineCommand({
  aliases: { es: ['verificar'] },
  role: 'admin',
  risk: 'reads',
  cluster: false,
  everything: true,
  args: z.object({ head: arg.text().optional() }),
  positionals: ['head'],
  text: {
    en: {
      summary: 'Check that nobody has modified the audit trail',
      args: { head: 'A head hash that was posted earlier. Default: those stored on this machine' },
    },
    es: {
      summary: 'Revisar que nadie haya modificado la auditoría',
      args: { head: 'Un hash publicado antes. Por defecto: los guardados en esta máquina' },
    },
  },
  examples: [
    { input: 'audit verify', answers: true },
    { input: 'audit verify head:41.abc', refuses: 'bad-head' },
  ],
  async plan({ args, caller, services }) {
    const strings = services.strings[caller.language]
    const verdict = await services.trail.verify(args.head === undefined ? [] : [args.head])
    const { title, lines } = describeAuditVerdict(verdict, strings)
    const { head, faults, heads: comparedHeadCount, absent = [] } = verdict

    // The head is the hash of the newest entry. Without an earlier one to compare, a trail that was rewritten from its start
    // would pass too.
    const isEmpty = !head
    const hasAllEntries = absent.length === 0
    const isProven = hasAllEntries && (isEmpty || comparedHeadCount > 0)

    const card: Answer = { title, state: isProven ? 'ok' : 'warning', text: lines.join('\n') }
    if (faults.length > 0) card.state = 'failed'
    if (head !== undefined) card.fields = [{ name: strings.audit.head, value: head }]

    return answer(card)
  },
})
