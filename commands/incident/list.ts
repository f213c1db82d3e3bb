import { z } from 'zod'
import { type Answer, answer, defineCommand } from '../../src/core/command.ts'
import { commandButton, type Tone } from '../../src/core/message.ts'
import { type Cell, tableOf } from '../../src/core/table.ts'
import { moment } from '../../src/core/time.ts'
import { arg } from '../../src/core/values/args.ts'
import { describeState, incidentCardState, incidentTitle } from '../../src/features/incidents/cards/incident-card.ts'
import { createReader } from '../../src/features/incidents/cards/incident-lines.ts'
import { visibleIncidents } from '../../src/features/incidents/incident-commands.ts'
import type { Incident } from '../../src/features/incidents/incidents.ts'

/** Lists the open incidents; with `all`, also the resolved ones. */
export default defineCommand({
  aliases: { es: ['listar'] },
  role: 'viewer',
  risk: 'reads',
  cluster: false,
  args: z.object({ all: arg.boolean().prefault('false'), most: arg.integer({ min: 1, max: 50 }).prefault('20') }),
  text: {
    en: {
      summary: 'List the open incidents',
      args: { all: 'Also the resolved ones', most: 'Number of incidents' },
      words: {
        title: 'Incidents: {count}',
        none: 'No open incidents.',
        id: 'Id',
        what: 'Incident',
        began: 'Started',
        showResolved: 'Show resolved',
      },
    },
    es: {
      summary: 'Listar los incidentes abiertos',
      args: { all: 'También los resueltos', most: 'Número de incidentes' },
      words: {
        title: 'Incidentes: {count}',
        none: 'No hay incidentes abiertos.',
        id: 'Id',
        what: 'Incidente',
        began: 'Inicio',
        showResolved: 'Ver los resueltos',
      },
    },
  },
  phrases: {
    en: [
      '(|open|any|running) incidents',
      ['(past|resolved|closed) incidents', 'all:true'],
      ['incidents (yesterday|last week)', 'all:true'],
    ],
    es: ['(alertas|incidentes abiertos)'],
  },
  examples: [
    { say: 'incident list', answers: true },
    { say: 'incident list all:true most:5', answers: true },
  ],
  async plan(context) {
    const { args, asker, say, services } = context
    const newest = await visibleIncidents(context)
    // An incident may stay open for longer than it is among the newest.
    const listed = args.all ? newest : await visibleIncidents(context, { live: true })
    const incidents = listed.slice(0, args.most)

    const card: Answer = { title: say('title', { count: incidents.length }) }
    const hidesResolved = !args.all && newest.some(({ state }) => state === 'resolved')
    if (hidesResolved) card.actions = [commandButton('incident list all:true', say('showResolved'))]
    if (incidents.length === 0) return answer(args.all ? card : { ...card, text: say('none') })

    const reader = createReader(services.words, services.access, asker)
    const { fields } = reader.words.incidents
    const rows = incidents.map((incident): (string | Cell)[] => [
      { text: incident.id, short: shortId(incident, newest) },
      { text: incidentTitle(incident, reader), tone: chooseTone(incident) },
      incident.cluster,
      moment(Date.parse(incident.openedAt), asker),
      describeState(incident, reader),
    ])
    const columns = [say('id'), say('what'), fields.cluster, say('began'), fields.state]
    return answer({
      ...card,
      state: incidents.some(({ state }) => state !== 'resolved') ? 'warning' : 'info',
      table: tableOf(columns, rows, [say('what'), fields.state, say('began')]),
    })
  },
})

const shortIdLength = 'i-4f2a'.length

/** The beginning of the id, if commands find this incident and no other by it. */
function shortId({ id }: Incident, searched: readonly Incident[]): string {
  const beginning = id.slice(0, shortIdLength)
  const found = searched.filter((other) => other.id.startsWith(beginning))
  return found.length === 1 && found[0]?.id === id ? beginning : id
}

function chooseTone(incident: Incident): Tone {
  const state = incidentCardState(incident)
  if (state === 'ok') return 'good'
  if (state === 'stale') return 'unknown'
  return state === 'failed' ? 'bad' : 'warning'
}
