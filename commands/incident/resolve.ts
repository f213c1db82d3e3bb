import { z } from 'zod'
import { act, defineCommand } from '../../src/core/command.ts'
import { arg } from '../../src/core/values/args.ts'
import { describeState, incidentTitle } from '../../src/features/incidents/cards/incident-card.ts'
import { createReader } from '../../src/features/incidents/cards/incident-lines.ts'
import { changeIncident, explainButton, findIncidentToChange } from '../../src/features/incidents/incident-commands.ts'
import { isBroken } from '../../src/features/incidents/incidents.ts'

/** Resolves an incident. Its problems send no more alerts; a new problem opens another incident. */
export default defineCommand({
  aliases: { es: ['resolver'] },
  role: 'operator',
  risk: 'changes',
  cluster: false,
  args: z.object({ incident: arg.incident().optional(), why: arg.text().optional() }),
  positionals: ['incident', 'why'],
  text: {
    en: {
      summary: 'Resolve an incident',
      args: { incident: 'Id. Default: the only open incident', why: 'Why, for the timeline' },
      words: { title: 'Resolve: {title}' },
    },
    es: {
      summary: 'Resolver un incidente',
      args: { incident: 'Id. Por defecto: el único incidente abierto', why: 'Por qué, para la historia' },
      words: { title: 'Resolver: {title}' },
    },
  },
  phrases: {
    en: [
      '(resolve|close|end) the incident',
      'resolve {incident}',
      "(it's fixed|false alarm) (|, close the incident)",
      '(resolve|close) it',
      '(mark|set) (|the incident) resolved',
    ],
    es: ['(cierra el incidente|ya quedó|falsa alarma)'],
  },
  examples: [
    { say: 'incident resolve i-77b1e0 the disk was replaced', answers: true },
    { say: 'incident resolve i-0ver00', refuses: 'incident-over' },
  ],
  async plan(context) {
    const { args, channel, asker, say, services } = context
    const incident = await findIncidentToChange(context, args.incident)
    const reader = createReader(services.words, services.access, asker)
    const { fields, resolveBroken } = reader.words.incidents

    const plan: Parameters<typeof act>[0] = {
      title: say('title', { title: incidentTitle(incident, reader) }),
      shows: [{ name: fields.state, value: describeState(incident, reader) }],
      explain: explainButton('resolve', reader),
      async act(once) {
        const action = { kind: 'resolve', by: asker.identity, once, text: args.why } as const
        const changed = await changeIncident(incident.id, action, { target: channel }, asker, services)
        return {
          state: 'ok',
          title: incidentTitle(changed, reader),
          text: describeState(changed, reader),
          incident: changed.id,
        }
      },
    }

    if (!isBroken(incident)) return act(plan)
    return act({ ...plan, risk: 'endangers', warnings: [resolveBroken], state: incident.problems.length })
  },
})
