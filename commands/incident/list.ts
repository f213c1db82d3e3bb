/**
 * The `incident list` command, which lists the open incidents that the user may see. With `all:true` it includes the
 * resolved ones.
 */
import { z } from 'zod'
import { type Answer, answer, defineCommand } from '../../src/core/command.ts'
import { commandButton, type Tone } from '../../src/core/message.ts'
import { type Cell, tableOf } from '../../src/core/table.ts'
import { timestampMarkup } from '../../src/core/time.ts'
import { arg } from '../../src/core/values/args.ts'
import { describeState, incidentCardState, isOffOnPurpose } from '../../src/features/incidents/cards/incident-card.ts'
import { createRenderContext } from '../../src/features/incidents/cards/incident-lines.ts'
import { incidentTitle } from '../../src/features/incidents/cards/incident-title.ts'
import { visibleIncidents } from '../../src/features/incidents/incident-commands.ts'
import { type Incident, isUnresolved } from '../../src/features/incidents/incidents.ts'
import { examples, phrases, text } from './list.text.ts'

export default defineCommand({
  role: 'viewer',
  risk: 'reads',
  scope: 'no-cluster',
  args: z.object({ all: arg.boolean().prefault('false'), most: arg.integer({ min: 1, max: 50 }).prefault('20') }),
  text,
  phrases,
  examples,
  async plan(context) {
    const { args, caller, translate, services } = context
    const newest = await visibleIncidents(context)
    const open = newest.filter(isUnresolved)
    // Give the rows to the open incidents first, because one may be older than many resolved ones.
    const candidates = args.all ? [...open, ...newest.filter((incident) => !isUnresolved(incident))] : open
    const chosen = new Set(candidates.slice(0, args.most))
    const incidents = newest.filter((incident) => chosen.has(incident))

    const card: Answer = { title: translate('title', { count: Math.max(incidents.length, open.length) }) }
    if (open.length > args.most) card.text = translate('moreOpen', { shown: args.most, count: open.length })
    const hidesResolved = !args.all && newest.some(({ state }) => state === 'resolved')
    if (hidesResolved) card.actions = [commandButton('incident list all:true', translate('showResolved'))]
    if (incidents.length === 0) return answer(args.all ? card : { ...card, text: translate('none') })

    const renderContext = createRenderContext(services.strings, services.access, caller)
    const { fields } = renderContext.strings.incidents
    const rows = incidents.map((incident): (string | Cell)[] => [
      { text: incidentTitle(incident, renderContext), tone: chooseTone(incident) },
      describeState(incident, renderContext),
      timestampMarkup(Date.parse(incident.openedAt), caller),
      { text: incident.id, short: shortId(incident, newest) },
      incident.cluster,
    ])
    const columns = [translate('what'), fields.state, translate('began'), translate('id'), fields.cluster]
    return answer({
      ...card,
      state: incidents.some((incident) => incident.state !== 'resolved' && !isOffOnPurpose(incident))
        ? 'warning'
        : 'info',
      table: tableOf(columns, rows),
    })
  },
})

const shortIdLength = 'i-4f2a'.length

/** Shortens an ID like `i-4f2a9c` to `i-4f2a`, if commands would find this incident and no other by that prefix. */
function shortId({ id }: Incident, searched: readonly Incident[]): string {
  const prefix = id.slice(0, shortIdLength)
  const matches = searched.filter((other) => other.id.startsWith(prefix))
  return matches.length === 1 && matches[0]?.id === id ? prefix : id
}

function chooseTone(incident: Incident): Tone {
  const state = incidentCardState(incident)
  if (state === 'ok') return 'good'
  if (isOffOnPurpose(incident)) return 'off'
  if (state === 'stale') return 'unknown'
  return state === 'failed' ? 'bad' : 'warning'
}
