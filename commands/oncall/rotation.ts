/**
 * The `oncall rotation` command, which shows or sets the weekly on-call rotation. A rotation that is set here overrides
 * the one in quorum.yaml, until `reset:true`.
 *
 * Each person is on call for one week, and the next takes over at the "handoff", such as `mon 09:00`. A swap, made with
 * `oncall set` or `oncall swap`, overrides the rotation temporarily. So the person shown as on call isn't always the
 * first in the list.
 */
import { z } from 'zod'
import type { WeeklyRotation } from '../../src/cluster/access/oncall-plan.ts'
import { answer, defineCommand, planAction } from '../../src/core/command.ts'
import type { Field, Message } from '../../src/core/message.ts'
import { timestampMarkup } from '../../src/core/time.ts'
import { arg } from '../../src/core/values/args.ts'
import { describeOnCall, describeUncovered, listChains } from '../../src/features/incidents/oncall/coverage.ts'
import { listEscalationOrder, turnAt } from '../../src/features/incidents/oncall/rotation.ts'
import { describeHandoff, readRotation } from '../../src/features/incidents/oncall/typed-rotation.ts'
import { examples, phrases, text } from './rotation.text.ts'

export default defineCommand({
  role: 'admin',
  risk: 'changes',
  // There is one rotation for all clusters, so an admin whose role is limited to some of them can't use this.
  scope: 'installation',
  args: z.object({
    people: arg.text().optional(),
    handoff: arg.text({ longest: 60 }).optional(),
    reset: arg.boolean().optional(),
  }),
  positionals: ['people'],
  text,
  phrases,
  examples,
  async plan({ args, caller, channel, translate, services, userError }) {
    const { access, clusterNames, oncall, team } = services
    const { tz, rotation: current } = team.oncall
    const now = oncall.now()
    const swaps = await oncall.swaps()

    // Lists the people, starting with the one whose week it is. The empty array leaves out the swaps.
    const listPeople = (rotation: WeeklyRotation): string => listEscalationOrder(now, { rotation, tz }, []).join(' → ')
    const describeTitle = (rotation: WeeklyRotation | undefined): string =>
      rotation ? translate('shown', { people: listPeople(rotation) }) : translate('none')
    /** Builds the fields that show who is on call now and next, including swaps, and when the handoff is. */
    const describeRotation = async (rotation: WeeklyRotation | undefined): Promise<Field[]> => {
      if (!rotation) return []
      const applicableSwaps = swaps.filter(({ person }) => rotation.everyone.includes(person))
      const onCallAt = async (at: number): Promise<string> => {
        const order = listEscalationOrder(at, { rotation, tz }, applicableSwaps)
        return describeOnCall(await listChains(order, clusterNames, services), caller.language)
      }
      const { until } = turnAt(now, rotation, tz)
      return [
        { name: translate('onCall'), value: await onCallAt(now) },
        {
          name: translate('next'),
          value: translate('nextValue', { name: await onCallAt(until), time: timestampMarkup(until, caller) }),
        },
        { name: translate('handoff'), value: `${describeHandoff(rotation.handoff, caller.language)} (${tz})` },
      ]
    }
    const listWarnings = async (rotation: WeeklyRotation | undefined): Promise<string[]> => {
      const people = rotation?.everyone ?? []
      return describeUncovered(people, await listChains(people, clusterNames, services), caller.language)
    }
    const describeResult = (rotation: WeeklyRotation | undefined, fields: Field[], warnings: string[]): Message => {
      const done = { title: describeTitle(rotation), fields }
      return warnings.length === 0 ? { state: 'ok', ...done } : { ...done, state: 'warning', text: warnings.join('\n') }
    }

    const isChange = args.people !== undefined || args.handoff !== undefined
    if (args.reset && isChange) throw userError('reset-alone')
    if (args.reset) {
      const fields = await describeRotation(team.configuredRotation)
      const warnings = await listWarnings(team.configuredRotation)
      return planAction({
        title: translate('backToFile'),
        fields,
        warnings,
        explain: { shell: [], clicks: [] },
        async act() {
          await team.resetRotation()
          return describeResult(team.configuredRotation, fields, warnings)
        },
      })
    }

    if (!isChange) {
      const fields = await describeRotation(current)
      const by = team.chatRotation?.by
      if (current)
        fields.push({ name: translate('source'), value: by === undefined ? 'quorum.yaml' : access.nameOf(by) })
      const text = [...(await listWarnings(current)), translate('howToSet')].join('\n')
      return answer({ title: describeTitle(current), text, fields })
    }

    const turns = await readRotation(args, channel, services)
    const planFields = await describeRotation(turns)
    const warnings = await listWarnings(turns)
    return planAction({
      title: translate('set', { people: listPeople(turns) }),
      fields: planFields,
      warnings,
      explain: { shell: [], clicks: [] },
      async act() {
        await team.setRotation(turns, caller.identity)
        return describeResult(turns, planFields, warnings)
      },
    })
  },
})
