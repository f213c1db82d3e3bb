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
import { personErrors } from '../../src/cluster/access/team-errors.ts'
import { answer, defineCommand, planAction } from '../../src/core/command.ts'
import type { Field, Message } from '../../src/core/message.ts'
import { timestampMarkup } from '../../src/core/time.ts'
import { arg } from '../../src/core/values/args.ts'
import {
  coverageErrors,
  describeOnCall,
  describeUncovered,
  listChains,
} from '../../src/features/incidents/oncall/coverage.ts'
import { listEscalationOrder, turnAt } from '../../src/features/incidents/oncall/rotation.ts'
import { describeHandoff, readRotation, rotationErrors } from '../../src/features/incidents/oncall/typed-rotation.ts'

export default defineCommand({
  aliases: { es: ['rotación', 'turnos'] },
  role: 'admin',
  risk: 'changes',
  cluster: false,
  // There is one rotation for all clusters, so an admin whose role is limited to some of them can't use this.
  everything: true,
  args: z.object({
    people: arg.text().optional(),
    handoff: arg.text({ longest: 60 }).optional(),
    reset: arg.boolean().optional(),
  }),
  positionals: ['people'],
  text: {
    en: {
      summary: 'Show or set the weekly on-call rotation',
      act: 'On-call rotation',
      args: {
        people: 'Mentions or names, in the order of their turns. The first is on call now',
        handoff: 'Weekday and time at which the next person takes over. Default: as it is, or mon 09:00',
        reset: 'Return to the rotation of quorum.yaml',
      },
      strings: {
        shown: 'Rotation: {people}',
        none: 'There is no rotation',
        howToSet: 'To set it: `oncall rotation NAME NAME`. The first person is on call at once.',
        set: 'Set the rotation: {people}',
        backToFile: 'Return to the rotation of quorum.yaml',
        onCall: 'On call now',
        next: 'Next',
        nextValue: '{name}, from {time}',
        handoff: 'Handoff',
        source: 'Set by',
      },
      errors: {
        ...personErrors.en,
        ...rotationErrors.en,
        ...coverageErrors.en,
        'reset-alone': { says: 'reset takes neither people nor a handoff.', hint: 'oncall rotation reset:true' },
      },
    },
    es: {
      summary: 'Mostrar o definir la rotación semanal de guardia',
      act: 'Rotación de guardias',
      args: {
        people: 'Menciones o nombres, en el orden de sus turnos. El primero queda de guardia ahora',
        handoff: 'Día y hora del relevo. Por defecto: el actual, o lunes 09:00',
        reset: 'Volver a la rotación de quorum.yaml',
      },
      strings: {
        shown: 'Rotación: {people}',
        none: 'No hay rotación',
        howToSet: 'Para definirla: `oncall rotation NOMBRE NOMBRE`. La primera persona queda de guardia de inmediato.',
        set: 'Definir la rotación: {people}',
        backToFile: 'Volver a la rotación de quorum.yaml',
        onCall: 'De guardia ahora',
        next: 'Sigue',
        nextValue: '{name}, desde {time}',
        handoff: 'Relevo',
        source: 'Definida por',
      },
      errors: {
        ...personErrors.es,
        ...rotationErrors.es,
        ...coverageErrors.es,
        'reset-alone': 'reset no admite personas ni relevo.',
      },
    },
  },
  phrases: {
    en: ['show the (|on call) rotation?', 'on call schedule?', '(set|create|set up) the (|on call) rotation'],
    es: ['ver la rotación de guardias?'],
  },
  examples: [
    { input: 'oncall rotation', answers: true },
    { input: 'oncall rotation ana web:operator handoff:"fri 17:00"', answers: true },
    { input: 'oncall rotation ana pedro', refuses: 'not-in-team' },
    { input: 'oncall rotation ana web:viewer', refuses: 'cannot-respond' },
  ],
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
