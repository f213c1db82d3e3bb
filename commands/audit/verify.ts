/**
 * The `audit verify` command, which checks the whole audit trail (Quorum's log of who did what) and shows where it has
 * been tampered with.
 *
 * Each entry's signature also covers the previous entry's signature, so changing or inserting an entry breaks the
 * chain. The signature of the newest entry is called the "head". We save the head outside Redis every day, and
 * comparing the trail with those saved heads shows whether it still contains what it did back then.
 */
import { z } from 'zod'
import { describeAuditVerdict } from '../../src/core/cards/audit-verdict.ts'
import { type Answer, answer, defineCommand } from '../../src/core/command.ts'
import { arg } from '../../src/core/values/args.ts'
import { examples, text } from './verify.text.ts'

export default defineCommand({
  role: 'admin',
  risk: 'reads',
  // The trail covers the whole installation, so a role that is limited to some clusters or channels can't verify it.
  scope: 'installation',
  args: z.object({ head: arg.text().optional() }),
  positionals: ['head'],
  text,
  examples,
  async plan({ args, strings, services }) {
    const verdict = await services.trail.verify(args.head === undefined ? [] : [args.head])
    const { title, lines } = describeAuditVerdict(verdict, strings)
    const { head, faults, heads: comparedHeadCount, absent = [] } = verdict

    // Finding no faults only proves something if we had an earlier head to compare with. Otherwise a trail that was
    // rewritten from the start would pass too. `absent` lists the entries that this host has no copy of.
    const isEmpty = !head
    const hasAllEntries = absent.length === 0
    const isProven = hasAllEntries && (isEmpty || comparedHeadCount > 0)

    const card: Answer = { title, state: isProven ? 'ok' : 'warning', text: lines.join('\n') }
    if (faults.length > 0) card.state = 'failed'
    if (head !== undefined) card.fields = [{ name: strings.audit.head, value: head }]

    return answer(card)
  },
})
