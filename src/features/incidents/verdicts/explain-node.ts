/** The answer to `why NODE`: what is the matter with its guests, and why it went down. */

import type { StorageOutage } from '../../../cluster/ceph/storage-outages.ts'
import type { HaSite } from '../../../cluster/guests/ha-state.ts'
import { describeOutlook, type Outlook, outlookFields } from '../../../cluster/ha/prediction/outlook.ts'
import {
  adviseOn,
  describeBasis,
  listVerdictDetails,
  suggestLogCommand,
  summarizeVerdict,
} from '../../../cluster/nodes/logs/describe-verdict.ts'
import { describeLogZone, describeMissingPrivilege, formatLogLines } from '../../../cluster/nodes/logs/show-log.ts'
import { hasRebooted } from '../../../cluster/nodes/logs/verdict.ts'
import type { Answer } from '../../../core/command.ts'
import { type Bilingual, fill } from '../../../core/language.ts'
import { commandButton, type Field } from '../../../core/message.ts'
import type { Reason } from '../../../core/observed.ts'
import { holds, type Role } from '../../../core/roles.ts'
import { formatDuration, moment } from '../../../core/time.ts'
import type { Reader } from '../cards/incident-lines.ts'
import { describeUnseenBeginning } from '../faults/time-ranges.ts'
import type { Incident } from '../incidents.ts'
import { outlookCluster, outlookGuestsOfNode, outlookNode } from '../outlook-facts.ts'
import type { NodeHistory, Return } from './node-history.ts'

const en = {
  online: 'Node {node} is online',
  onlineAgain: 'Node {node} is online; it booted {time} ago',
  offline: 'Node {node} is offline',
  offlineFor: 'Node {node} has been offline for about {time}',
  silent: 'Node {node} does not answer',
  silentText: 'The cluster lists it as online. It may have failed a moment ago, or still be starting.',
  askAgain: 'Ask again in 10 seconds.',
  inMaintenance: 'It is in maintenance: HA moves its guests to other nodes.',
  nobodyAffected: 'No guest is affected.',
  notAllClear: 'Quorum cannot confirm that all is well with its guests.',
  allRunning: 'Nothing is wrong with its guests.',
  incident: 'Incident',
  lastBoot: 'Last boot',
  showLog: 'Show the log',
  grant: 'Give Quorum the missing privilege, and ask again.',
  cause: 'Cause',
  vanished:
    '{survivor} lost contact with it ({at}), without notice. A power cut, a crash and a network fault all look like that.',
  announced: '{survivor} saw it leave the cluster in an orderly way ({at}), as it does in a shutdown.',
  unknownYet: 'Unknown so far.',
  logLater: 'Its own log can be read when it is back: ask again then.',
}

const texts: Bilingual<typeof en> = {
  en,
  es: {
    online: 'El nodo {node} está en línea',
    onlineAgain: 'El nodo {node} está en línea; arrancó hace {time}',
    offline: 'El nodo {node} está fuera de línea',
    offlineFor: 'El nodo {node} está fuera de línea desde hace unos {time}',
    silent: 'El nodo {node} no responde',
    silentText: 'El clúster lo muestra en línea. Puede haber fallado hace un momento, o estar arrancando todavía.',
    askAgain: 'Pregunta otra vez en 10 segundos.',
    inMaintenance: 'Está en mantenimiento: HA migra sus guests a otros nodos.',
    nobodyAffected: 'Ningún guest está afectado.',
    notAllClear: 'Quorum no puede confirmar que sus guests estén bien.',
    allRunning: 'Sus guests están bien.',
    incident: 'Incidente',
    lastBoot: 'Último arranque',
    showLog: 'Ver el registro',
    grant: 'Dale a Quorum el privilegio que falta y pregunta otra vez.',
    cause: 'Causa',
    vanished:
      '{survivor} perdió el contacto con él ({at}), sin aviso. Un corte de energía, un cuelgue y una falla de red se ven igual.',
    announced: '{survivor} lo vio salir del clúster de forma ordenada ({at}), como ocurre en un apagado.',
    unknownYet: 'Desconocida por ahora.',
    logLater: 'Su propio registro se puede leer cuando vuelva: pregunta otra vez entonces.',
  },
}

interface NodeFacts {
  name: string
  site: HaSite & { manualPowerNodes: readonly string[]; unread?: Reason }
  /** Of a storage that its guests may use. */
  outage?: StorageOutage | undefined
  /** The unresolved ones. */
  incidents: readonly Incident[]
  history: NodeHistory
  /** Of the person who asks. */
  role: Role | undefined
}

/** What the card says whatever the node's history is. */
interface Present {
  node: string
  outlook: Outlook
  guestsText: string
  incidentFields: Field[]
}

export function explainNode({ name, site, incidents, history, outage, role }: NodeFacts, reader: Reader): Answer {
  const say = texts[reader.language]
  const node = outlookNode(site, name)
  const guests = outlookGuestsOfNode(site, node, incidents)
  const { manualPowerNodes } = site
  const unread = site.unread ?? site.hidden?.[0]?.reason
  const outlook = describeOutlook({ node, guests, ...outlookCluster(site), manualPowerNodes, unread }, reader)
  if (outage) {
    outlook.broken = `${outage.cause} ${outlook.broken}`.trim()
    outlook.action =
      outlook.action === reader.words.ha.outlook.nothingToDo ? outage.action : `${outage.action}\n${outlook.action}`
  }

  let fallback = say.notAllClear
  if (node.state === 'online' && isClear(outlook, reader)) fallback = say.allRunning
  else if (node.state !== 'online' && !unread) fallback = say.nobodyAffected

  const sentences = [outlook.broken || fallback]
  if (site.manager?.nodes[name] === 'maintenance') sentences.push(say.inMaintenance)

  const incidentFields = incidents
    .filter((incident) => incident.node === name)
    .map((incident) => ({
      name: say.incident,
      value: `${describeUnseenBeginning(incident, reader)} \`/pve incident show ${incident.id}\``.trim(),
    }))
  const present = { node: name, outlook, guestsText: sentences.join(' '), incidentFields }

  if (history.state === 'back') {
    const { verdict, isRecent } = history
    const card = describeOnline(present, history, reader)
    const hasLog = verdict.evidence.length > 0 || verdict.endedAtSeconds !== undefined
    const offersLog = isRecent && hasLog && holds(role, 'operator')
    if (offersLog) card.actions = [commandButton(suggestLogCommand(verdict), say.showLog)]
    return card
  }
  if (history.state === 'silent') return describeSilent(present, reader)

  const title =
    node.offlineSeconds === undefined
      ? fill(say.offline, { node: name })
      : fill(say.offlineFor, { node: name, time: formatDuration(node.offlineSeconds) })
  return { title, ...describeOffline(present, history, reader) }
}

const isClear = ({ broken, action }: Outlook, { words }: Reader): boolean =>
  broken === '' && action === words.ha.outlook.nothingToDo

function describeOnline(present: Present, { verdict, uptimeSeconds, isRecent }: Return, reader: Reader): Answer {
  const { node, outlook, guestsText, incidentFields } = present
  const say = texts[reader.language]
  const verdictText = [`${summarizeVerdict(verdict, reader)}.`, ...listVerdictDetails(verdict, reader)].join(' ')
  const basis = describeBasis(verdict, reader)
  const guestsState = isClear(outlook, reader) ? 'ok' : 'warning'

  if (!isRecent) {
    const bootedAt = moment(verdict.bootedAtSeconds * 1000, reader)
    const lastBoot = { name: say.lastBoot, value: `${bootedAt}: ${verdictText}` }
    const fields = [...outlookFields(outlook, reader.words), ...incidentFields, lastBoot, ...basis.fields]
    return { ...basis, title: fill(say.online, { node }), state: guestsState, text: guestsText, fields }
  }

  const advice = verdict.cause === 'no-privilege' ? say.grant : adviseOn(verdict, reader)
  const title = hasRebooted(verdict) ? say.onlineAgain : say.online
  return {
    ...basis,
    title: fill(title, { node, time: formatDuration(uptimeSeconds) }),
    state: advice === undefined ? guestsState : 'warning',
    text: `${verdictText}\n${guestsText}`,
    fields: [...listOutlookFields(outlook, advice, reader), ...incidentFields, ...basis.fields],
  }
}

/** The advice about the node follows that about its guests, or takes the place of "Nothing to do". */
function listOutlookFields(outlook: Outlook, advice: string | undefined, { words }: Reader): Field[] {
  const fields = outlookFields(outlook, words)
  if (advice === undefined) return fields

  const action = fields.at(-1)!
  action.value = outlook.action === words.ha.outlook.nothingToDo ? advice : `${action.value}\n${advice}`
  return fields
}

function describeSilent({ node, outlook, incidentFields }: Present, reader: Reader): Answer {
  const say = texts[reader.language]
  const advice = `${say.askAgain}\n\`/pve why ${node}\``
  return {
    title: fill(say.silent, { node }),
    state: 'warning',
    text: [say.silentText, outlook.broken].join(' ').trim(),
    fields: [...listOutlookFields(outlook, advice, reader), ...incidentFields],
  }
}

function describeOffline(
  { outlook, guestsText, incidentFields }: Present,
  { departure, deniedToken }: Extract<NodeHistory, { state: 'down' }>,
  reader: Reader,
): Omit<Answer, 'title'> {
  const say = texts[reader.language]
  const sighting = departure
    ? fill(say[departure.manner], {
        survivor: departure.evidence[0]?.node,
        at: moment(departure.atSeconds * 1000, reader),
      })
    : say.unknownYet

  const cause = { name: say.cause, value: `${sighting} ${say.logLater}` }
  const fields = [...outlookFields(outlook, reader.words), cause, ...incidentFields]
  if (deniedToken !== undefined) fields.push(...describeMissingPrivilege(deniedToken, reader.language))
  if (!departure) return { state: 'failed', text: guestsText, fields }

  fields.push(describeLogZone(reader))
  return { state: 'failed', text: guestsText, fields, log: formatLogLines(departure.evidence, reader) }
}
