/**
 * The `oncall swap` command, which exchanges the next on-call turns of two people. If one of them is on call now, the
 * other takes over immediately.
 */
import { z } from 'zod'
import type { WeeklyRotation } from '../../src/cluster/access/oncall-plan.ts'
import { defineCommand, planAction } from '../../src/core/command.ts'
import { timestampMarkup } from '../../src/core/time.ts'
import { arg } from '../../src/core/values/args.ts'
import { describeUncovered, listChains, requireCoverage } from '../../src/features/incidents/oncall/coverage.ts'
import { turnAt } from '../../src/features/incidents/oncall/rotation.ts'
import { findInRotation } from '../../src/features/incidents/oncall/typed-rotation.ts'
import { examples, phrases, text } from './swap.text.ts'

export default defineCommand({
  role: 'operator',
  risk: 'changes',
  scope: 'installation',
  args: z.object({ one: arg.text(), other: arg.text() }),
  positionals: ['one', 'other'],
  text,
  phrases,
  examples,
  async plan({ args, caller, channel, translate, services, userError }) {
    const { oncall } = services
    const { plan } = oncall
    const one = await findInRotation(args.one, channel, services)
    const other = await findInRotation(args.other, channel, services)
    if (!plan.rotation || one === undefined || other === undefined || one === other) {
      const people = plan.rotation?.everyone.join(', ') ?? ''
      throw userError('no-such-pair', { one: args.one, other: args.other, people })
    }

    for (const person of [one, other]) await requireCoverage(person, services)
    const chains = await listChains(plan.rotation.everyone, services.clusterNames, services)
    const warnings = describeUncovered([one, other], chains, caller.language)

    const now = oncall.now()
    // Store the exchange as two temporary overrides, in which each person covers the other's next turn.
    const swaps = [
      { person: other, ...findNextTurn(one, now, plan.rotation, plan.tz), by: caller.identity },
      { person: one, ...findNextTurn(other, now, plan.rotation, plan.tz), by: caller.identity },
    ]
    const fields = swaps.map(({ person, from, until }) => ({
      name: person,
      value: translate('turn', { from: timestampMarkup(from, caller), until: timestampMarkup(until, caller) }),
    }))

    return planAction({
      title: translate('title', { one, other }),
      fields,
      warnings,
      explain: { shell: [], clicks: [] },
      async act() {
        for (const swap of swaps) await oncall.addSwap(swap)

        const done = { title: translate('done', { one, other }), fields }
        if (warnings.length === 0) return { state: 'ok', ...done }
        return { ...done, state: 'warning', text: warnings.join('\n') }
      },
    })
  },
})

/** Returns the start and end of a person's next turn, or what is left of it if they are on call now. */
function findNextTurn(person: string, now: number, turns: WeeklyRotation, tz: string): { from: number; until: number } {
  let turn = turnAt(now, turns, tz)
  while (turn.person !== person) turn = turnAt(turn.until, turns, tz)
  return { from: Math.max(now, turn.from), until: turn.until }
}
