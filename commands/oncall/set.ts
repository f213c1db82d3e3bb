/**
 * The `oncall set` command, which puts one member of the on-call rotation on call, starting now and for a limited time.
 * It is stored as a temporary override (a "swap"), so the rotation itself doesn't change.
 */
import { z } from 'zod'
import { defineCommand, planAction } from '../../src/core/command.ts'
import { timestampMarkup } from '../../src/core/time.ts'
import { arg } from '../../src/core/values/args.ts'
import {
  describeOnCall,
  describeUncovered,
  listChains,
  requireCoverage,
} from '../../src/features/incidents/oncall/coverage.ts'
import { listEscalationOrder } from '../../src/features/incidents/oncall/rotation.ts'
import { findInRotation } from '../../src/features/incidents/oncall/typed-rotation.ts'
import { quoteArg } from '../../src/syntax/write-line.ts'
import { examples, phrases, text } from './set.text.ts'

const hoursByChoice = { '1h': 1, '4h': 4, '8h': 8, '12h': 12, '24h': 24, '7d': 168 }

export default defineCommand({
  role: 'operator',
  risk: 'changes',
  // There is one rotation for all clusters, so an operator whose role is limited to some of them can't use this.
  scope: 'installation',
  args: z.object({ person: arg.text(), for: arg.choice(['1h', '4h', '8h', '12h', '24h', '7d']).prefault('8h') }),
  positionals: ['person'],
  text,
  phrases,
  examples,
  async plan({ args, caller, channel, translate, services, userError }) {
    const { clusterNames, oncall } = services
    const { plan } = oncall
    const person = await findInRotation(args.person, channel, services)
    if (person === undefined) {
      const everyone = plan.rotation?.everyone ?? []
      const people = everyone.join(', ') || translate('none')
      const suggestion = everyone[0] === undefined ? 'oncall who' : `oncall set ${quoteArg(everyone[0])}`
      throw userError('not-in-rotation', { given: args.person, people, next: suggestion })
    }

    await requireCoverage(person, services)

    const from = oncall.now()
    const until = from + hoursByChoice[args.for] * 3_600_000
    const swaps = await oncall.swaps()
    const chains = await listChains(listEscalationOrder(from, plan, swaps), clusterNames, services)
    const warnings = describeUncovered([person], chains, caller.language)
    const untilField = { name: translate('until'), value: timestampMarkup(until, caller) }

    return planAction({
      title: translate('title', { person }),
      fields: [{ name: translate('before'), value: describeOnCall(chains, caller.language) }, untilField],
      warnings,
      explain: { shell: [], clicks: [] },
      async act() {
        await oncall.addSwap({ person, from, until, by: caller.identity })

        const fields = [untilField]
        if (warnings.length === 0) return { state: 'ok', title: translate('done', { person }), fields }

        const covered = chains.filter(({ people }) => people.includes(person)).map(({ cluster }) => cluster)
        const title = translate('doneFor', { person, clusters: covered.join(', ') })
        return { state: 'warning', title, text: warnings.join('\n'), fields }
      },
    })
  },
})
