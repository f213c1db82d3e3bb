/**
 * Makes Quorum forget the lab's cluster, once "Reset lab" has replaced it.
 *
 * Every key in Redis is deleted unless it is listed here, so a feature needs no code for a reset. The lab has killed its
 * worker before, and starts a new one afterwards. The bot runs on, so that the chat stays open.
 */
import type { Message } from '../../core/message.ts'
import { bestEffort } from '../../core/observed.ts'
import { scanKeys } from '../../engine/store/scan.ts'
import type { ProcessContext } from '../features/types.ts'
import { type Runtime, strings } from '../runtime.ts'

/** What is not about the cluster, by the first word of its keys after the prefix. */
const keptKeys = {
  chat: ['chan', 'channel', 'card', 'picture', 'lane', 'lanes', 'deliver', 'inbox'],
  people: ['team', 'languages', 'membership', 'web', 'classroom'],
  store: ['audit', 'format', 'data', 'store', 'write'],
}

const openStates: readonly Message['state'][] = ['waiting', 'queued', 'running']
const maxIncidents = 500

export async function forgetLab({ runtime, services }: ProcessContext): Promise<void> {
  const text = strings[runtime.labLanguage?.read() ?? 'en'].common.labReset
  for (const { id } of await services.incidents.list({ live: true, limit: maxIncidents })) {
    await services.incidents.act(id, { kind: 'resolve', by: 'web:lab', text }, {})
  }

  await deleteRecords(runtime)
  await endOpenCards(runtime)

  // Hosts in no cluster each answer for themselves, so the bot must ask the first again, as the new worker will.
  for (const [cluster, known] of runtime.nodes) {
    known.learn([])
    const status = services.clusters.get(cluster).clusterStatus({ prefer: services.hosts[0]!.name })
    await bestEffort(status, 'the next command reports a host that does not answer')
  }
}

async function deleteRecords({ queueRedis, prefix, recordCrypto }: Runtime): Promise<void> {
  const keptWords = Object.values(keptKeys).flat()
  const isKept = (key: string): boolean => keptWords.includes(key.slice(prefix.length + 1).split(/[:-]/)[0]!)

  const keys: string[] = []
  for await (const found of queueRedis.scanStream({ match: `${prefix}:*`, count: 5000 })) keys.push(...found)

  const deletedKeys = keys.filter((key) => !isKept(key))
  if (deletedKeys.length > 0) await queueRedis.unlink(deletedKeys)
  recordCrypto.monitor.clear()
}

/** Nothing else would ever end the cards of the deleted jobs and questions. */
async function endOpenCards({ queueRedis, prefix, cards, outbox }: Runtime): Promise<void> {
  for await (const { id: key } of scanKeys(queueRedis, `${prefix}:card:`, 'hash')) {
    const card = await cards.get(key)
    if (!card || card.student !== undefined || card.message.event) continue

    const { state, title, actions = [] } = card.message
    const isOpen = openStates.includes(state) || actions.some(({ id }) => id === 'confirm')
    if (!isOpen) continue

    const { version, sent, posted, posting, wasThrottled, replaced, attached, offer, ...content } = card
    const text = strings[card.language ?? 'en'].common.labReset
    await outbox.put({ ...content, message: { title, state: 'warning', text } })
  }
}
