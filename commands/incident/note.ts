import { z } from 'zod'
import { act, defineCommand } from '../../src/core/command.ts'
import { withTextForPrograms } from '../../src/core/message.ts'
import { arg } from '../../src/core/values/args.ts'
import { incidentTitle } from '../../src/features/incidents/cards/incident-card.ts'
import { createReader } from '../../src/features/incidents/cards/incident-lines.ts'
import { changeIncident, explainButton, findIncidentToChange } from '../../src/features/incidents/incident-commands.ts'

/** Adds a note to the timeline of an incident, open or resolved. */
export default defineCommand({
  aliases: { es: ['nota'] },
  role: 'operator',
  risk: 'changes',
  cluster: false,
  args: z.object({ incident: arg.incident().optional(), text: arg.text() }),
  positionals: ['incident', 'text'],
  text: {
    en: {
      summary: 'Add a note to the timeline of an incident',
      args: { incident: 'Id. Default: the only open incident', text: 'The note' },
      words: { title: 'Note: {title}', done: 'Note added to incident {id}' },
    },
    es: {
      summary: 'Agregar una nota a la historia de un incidente',
      args: { incident: 'Id. Por defecto: el único incidente abierto', text: 'La nota' },
      words: { title: 'Nota: {title}', done: 'Nota agregada al incidente {id}' },
    },
  },
  phrases: {
    en: [['(|add a|incident|add an incident) note {text}', 'text:{text}']],
    es: [['anota {text}', 'text:{text}']],
  },
  examples: [
    { say: 'incident note i-4f2a9c the switch in rack 2 was off', answers: true },
    { say: 'incident note i-4f2a9c', asks: true },
    { say: 'incident note the switch in rack 2 was off', refuses: 'which-incident' },
    { say: 'incident note i-nothing text:"no such"', refuses: 'unknown-incident' },
  ],
  async plan(context) {
    const { args, channel, asker, say, services } = context
    const incident = await findIncidentToChange(context, args.incident)
    const reader = createReader(services.words, services.access, asker)
    const title = say('title', { title: incidentTitle(incident, reader) })
    return act({
      title,
      shows: [{ name: reader.words.incidents.note, value: args.text }],
      explain: explainButton('note', reader),
      async act(once) {
        const action = { kind: 'note', by: asker.identity, once, text: args.text } as const
        await changeIncident(incident.id, action, { target: channel }, asker, services)
        return withTextForPrograms({ state: 'ok', title: say('done', { id: incident.id }), incident: incident.id })
      },
    })
  },
})
