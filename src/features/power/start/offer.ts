/**
 * Suggests `cluster start` in the chat when nodes come back from a shutdown without that command, for example because
 * someone pressed their power buttons.
 *
 * Such a cluster looks healthy, but only its `onboot` guests are running, and HA and Ceph's flags are still as the
 * shutdown left them. The message's key is a hash of the shutdown and its nodes, so it is posted only once, however
 * often and from whichever process this is called.
 */
import { type Card, CardStage } from '../../../core/cards/outbox.ts'
import { defineTexts, interpolate } from '../../../core/language.ts'
import { commandButton } from '../../../core/message.ts'
import type { ProxmoxPort } from '../../../core/ports.ts'
import type { DispatchServices } from '../../../orders/events.ts'
import { mayBeAlerted } from '../../incidents/oncall/responders.ts'
import type { EventLog } from '../../watch/event-log.ts'
import type { WatchState } from '../../watch/state.ts'
import { isPowerJob } from '../planned-outage.ts'
import type { RecordedNode, ShutdownRecord } from '../shutdown-record.ts'
import { readClusterReturn } from './returned-nodes.ts'

const offerTexts = defineTexts({
  en: {
    title: 'Cluster {cluster} is waiting for its start: {nodes} came back',
    text: 'Until you start the cluster, only guests with onboot run again, and HA and the Ceph flags stay as the shutdown left them.',
    textOfLateNode: 'The last start could not finish. Start the cluster again to put back the rest.',
    button: 'Start the cluster',
  },
  es: {
    title: 'El clúster {cluster} espera su encendido: ya hay respuesta de {nodes}',
    text: 'Hasta que enciendas el clúster, solo vuelven los guests con onboot, y HA y los indicadores de Ceph siguen como los dejó el apagado.',
    textOfLateNode: 'El último encendido no pudo terminar. Enciende el clúster otra vez para restablecer el resto.',
    button: 'Encender el clúster',
  },
})

type Services = Pick<DispatchServices, 'power' | 'jobs' | 'work' | 'outbox' | 'hash' | 'access' | 'channels'>
type Watch = Pick<EventLog<WatchState>, 'view' | 'loadState'>

/** Posts the suggestion if it is due. Only queries Proxmox if the cluster watcher sees a node that we shut down. */
export async function suggestStart(
  cluster: string,
  proxmox: ProxmoxPort,
  watch: Watch,
  services: Services,
): Promise<void> {
  const record = await services.power.readShutdown(cluster)
  if (!record || record.phase === 'started') return

  const shutDown = record.nodes.filter(({ commandedAtMs }) => commandedAtMs !== undefined)
  if (shutDown.length === 0) return

  // A start removes the nodes that are back from `shutDown`, so a node that returns later gets a new message.
  const key = `o-${services.hash({ record: record.id, shutDown })}`
  if (await services.outbox.find(key)) return
  if (!(await isAnySeen(shutDown, watch))) return
  if (await isSomebodyElseStarting(cluster, record, services)) return

  const { nodes } = await readClusterReturn(proxmox, record)
  const returned = nodes.filter(({ state, commandedAtMs }) => state === 'back' && commandedAtMs !== undefined)
  if (returned.length === 0 || nodes.some(({ state }) => state === 'going-down')) return

  const card = buildOffer(record, { key, cluster, nodes: returned.map(({ name }) => name).join(', ') })
  const shutdownJob = await services.jobs.get(record.shown.job)
  const requester = record.orderedBy === 'person' ? shutdownJob?.requester : undefined
  if (requester && (await mayBeAlerted(requester, cluster, services))) card.mentions = [requester]
  await services.outbox.put(card)
}

/** Returns whether the cluster watcher's stored state shows any of the nodes as up. */
async function isAnySeen(nodes: readonly RecordedNode[], watch: Watch): Promise<boolean> {
  const view = await watch.view()
  if (!view || view.state === 'unseen') return false
  // A node that answered the watcher is up. Without quorum (`stale`), we can't trust what it says about the others.
  if (nodes.some(({ name }) => name === view.answeredBy)) return true
  if (view.state === 'stale') return false

  const { state } = await watch.loadState()
  return nodes.some(({ name }) => state?.nodes[name]?.isOnline)
}

/**
 * Returns whether a start or shutdown job is pending, or an automatic start will follow. That is the case after an
 * automatic shutdown on battery, unless the UPS has stopped responding.
 */
async function isSomebodyElseStarting(
  cluster: string,
  record: ShutdownRecord,
  { work, power }: Services,
): Promise<boolean> {
  if ((await work.listUnfinished(cluster, isPowerJob)).length > 0) return true

  const isOwedByRule = record.orderedBy === 'ups' && record.phase !== 'starting'
  if (!isOwedByRule || !power.findUpsRule(cluster)) return false
  return (await power.readUps(cluster)).state === 'read'
}

function buildOffer({ phase, shown }: ShutdownRecord, values: { key: string; cluster: string; nodes: string }): Card {
  const { target, language } = shown
  const texts = offerTexts[language]

  return {
    key: values.key,
    cluster: values.cluster,
    target,
    language,
    stage: CardStage.final,
    message: {
      title: interpolate(texts.title, values),
      state: 'warning',
      text: phase === 'starting' ? texts.textOfLateNode : texts.text,
      actions: [{ ...commandButton('cluster start', texts.button), style: 'primary' }],
    },
  }
}
