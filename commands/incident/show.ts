/**
 * The `incident show` command, which shows an incident with its timeline. Unlike the original alert message, this one
 * has no buttons and isn't updated later.
 */
import { z } from 'zod'
import { timeCells } from '../../src/core/cards/marks.ts'
import { answer, defineCommand } from '../../src/core/command.ts'
import { interpolate } from '../../src/core/language.ts'
import { forPrograms, optionalField } from '../../src/core/message.ts'
import { type Cell, tableOf } from '../../src/core/table.ts'
import { formatDuration, timestampMarkup } from '../../src/core/time.ts'
import { arg } from '../../src/core/values/args.ts'
import { measureResponseTimes, wholeIncidentCard } from '../../src/features/incidents/cards/incident-card.ts'
import {
  createRenderContext,
  entryText,
  plainNotificationText,
} from '../../src/features/incidents/cards/incident-lines.ts'
import { findIncident } from '../../src/features/incidents/incident-commands.ts'

export default defineCommand({
  aliases: { es: ['ver', 'mostrar'] },
  role: 'viewer',
  risk: 'reads',
  cluster: false,
  args: z.object({ incident: arg.incident().optional() }),
  positionals: ['incident'],
  text: {
    en: {
      summary: 'Show an incident and its timeline',
      act: 'Show the incident',
      args: { incident: 'Id. Default: the newest open incident' },
    },
    es: {
      summary: 'Mostrar un incidente y su historia',
      act: 'Ver el incidente',
      args: { incident: 'Id. Por defecto: el incidente abierto más reciente' },
    },
  },
  phrases: {
    en: ['{incident}', '(why|what is) (this alert|was I paged)', 'incident (details|timeline)'],
    es: ['por qué me llegó esta alerta'],
  },
  examples: [
    { input: 'incident show', answers: true },
    { input: 'incident show i-4f2a9c', answers: true },
    { input: 'incident show i-nothing', refuses: 'unknown-incident' },
  ],
  async plan(context) {
    const { args, caller, services } = context
    const incident = await findIncident(context, args.incident)
    const renderContext = createRenderContext(services.strings, services.access, caller)
    const { actions: _, event: __, ...card } = wholeIncidentCard(incident, renderContext)

    const { time, event, omitted } = renderContext.strings.incidents.timeline
    const timesMs = incident.timeline.map(({ at }) => Date.parse(at))
    const times = timeCells(timesMs, caller, 'second')
    const rows: (string | Cell)[][] = incident.timeline.map((entry, i) => {
      const text = entryText(entry, incident, renderContext)
      // If the entry is a notification (`told`), the chat shows a plain version of its text.
      return [times[i]!, entry.told ? { text, short: plainNotificationText(entry.told, renderContext) } : text]
    })
    // `left` is the number of entries that were dropped from a very long timeline.
    if (incident.left) rows.push(['', interpolate(omitted, { count: incident.left })])

    // These fields are only for scripts. Chat users can see the same facts in the message's color and timeline.
    const { fields: labels, severities } = renderContext.strings.incidents
    const { mtta } = measureResponseTimes(incident)
    const scriptFields = [
      { name: labels.severity, value: severities[incident.severity] },
      { name: labels.since, value: timestampMarkup(Date.parse(incident.openedAt), caller, 'second') },
      ...optionalField(labels.mtta, mtta !== undefined && formatDuration(mtta)),
    ]

    return answer({
      ...card,
      fields: [...(card.fields ?? []), ...scriptFields.map(forPrograms)],
      table: tableOf([time, event], rows),
    })
  },
})
