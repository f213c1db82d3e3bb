/** The `incident note` command, which adds a note to the timeline of an open or resolved incident. */
import { z } from 'zod'
import { defineCommand, planAction } from '../../src/core/command.ts'
import { arg } from '../../src/core/values/args.ts'
import { createRenderContext } from '../../src/features/incidents/cards/incident-lines.ts'
import { incidentTitle } from '../../src/features/incidents/cards/incident-title.ts'
import { changeIncident, explainButton, findIncidentToChange } from '../../src/features/incidents/incident-commands.ts'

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
      act: 'Add a note',
      args: { incident: 'Id. Default: the only open incident', text: 'The note' },
      strings: { title: 'Note: {title}', done: 'Note added to incident {id}' },
    },
    es: {
      summary: 'Agregar una nota a la historia de un incidente',
      act: 'Agregar una nota',
      args: { incident: 'Id. Por defecto: el único incidente abierto', text: 'La nota' },
      strings: { title: 'Nota: {title}', done: 'Nota agregada al incidente {id}' },
    },
  },
  phrases: {
    en: [['(|add a|incident|add an incident) note {text}', 'text:{text}']],
    es: [['anota {text}', 'text:{text}']],
  },
  examples: [
    { input: 'incident note i-4f2a9c the switch in rack 2 was off', answers: true },
    { input: 'incident note i-4f2a9c', asks: true },
    { input: 'incident note the switch in rack 2 was off', refuses: 'which-incident' },
    { input: 'incident note i-nothing text:"no such"', refuses: 'unknown-incident' },
  ],
  async plan(context) {
    const { args, channel, caller, translate, services } = context
    const incident = await findIncidentToChange(context, args.incident)
    const renderContext = createRenderContext(services.strings, services.access, caller)
    const title = translate('title', { title: incidentTitle(incident, renderContext) })
    return planAction({
      title,
      fields: [{ name: renderContext.strings.incidents.note, value: args.text }],
      explain: explainButton('note', renderContext),
      // `once` identifies this command. It is stored with the note, so that a replay after a crash doesn't add it
      // twice.
      async act(once) {
        const action = { kind: 'note', by: caller.identity, once, text: args.text } as const
        await changeIncident(incident.id, action, { target: channel }, caller, services)
        return { state: 'ok', title: translate('done', { id: incident.id }), incident: incident.id }
      },
    })
  },
})
