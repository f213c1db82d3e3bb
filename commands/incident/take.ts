import { z } from 'zod'
import { act, defineCommand } from '../../src/core/command.ts'
import { fill } from '../../src/core/language.ts'
import { arg } from '../../src/core/values/args.ts'
import { acknowledgedAnswer, describeState, incidentTitle } from '../../src/features/incidents/cards/incident-card.ts'
import { createReader } from '../../src/features/incidents/cards/incident-lines.ts'
import { changeIncident, findIncidentToChange } from '../../src/features/incidents/incident-commands.ts'

/** Replaces a colleague's acknowledgement with one's own. The timeline names both people. */
export default defineCommand({
  aliases: { en: ['takeover'], es: ['asumir', 'tomar'] },
  role: 'operator',
  risk: 'changes',
  cluster: false,
  args: z.object({ incident: arg.incident().optional() }),
  positionals: ['incident'],
  text: {
    en: {
      summary: 'Take over an incident that a colleague has acknowledged',
      args: { incident: 'Id. Default: the only open incident' },
      words: { title: 'Take over: {title}' },
    },
    es: {
      summary: 'Asumir un incidente que otra persona reconoció',
      args: { incident: 'Id. Por defecto: el único incidente abierto' },
      words: { title: 'Asumir: {title}' },
    },
  },
  phrases: {
    en: ['take over (|the incident)', "I'll take this over"],
    es: ['asumir el incidente'],
  },
  examples: [
    { say: 'incident take i-4f2a9c', answers: true },
    { say: 'incident take i-0ver00', refuses: 'incident-over' },
  ],
  async plan(context) {
    const { args, channel, asker, say, services } = context
    const incident = await findIncidentToChange(context, args.incident)
    const reader = createReader(services.words, services.access, asker)
    const { fields, pressButton, takeOver } = reader.words.incidents
    return act({
      title: say('title', { title: incidentTitle(incident, reader) }),
      shows: [{ name: fields.state, value: describeState(incident, reader) }],
      explain: { shell: [], clicks: [fill(pressButton, { label: takeOver })] },
      async act(once) {
        const action = { kind: 'take', by: asker.identity, once } as const
        const changed = await changeIncident(incident.id, action, { target: channel }, asker, services)
        return acknowledgedAnswer(changed, reader)
      },
    })
  },
})
