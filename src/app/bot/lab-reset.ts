/**
 * Clears Quorum's data about the simulated cluster after a user has clicked "Reset lab" and the cluster has been
 * replaced.
 *
 * We delete every Redis key that isn't in `keptKeys`, so features don't need their own reset code. The lab kills its
 * worker before this runs and starts a new one afterwards. The bot keeps running, so the chat stays open.
 */
import { asksBack, type Message } from '../../core/message.ts'
import { bestEffort } from '../../core/observed.ts'
import { scanKeys } from '../../engine/store/scan.ts'
import type { ProcessContext } from '../features/types.ts'
import { type Runtime, strings } from '../runtime.ts'

/**
 * The keys that survive a reset because they aren't about the cluster, by their first word after the prefix. For
 * example, `card` keeps `PREFIX:card:…`. The grouping is only for readability.
 */
const keptKeys = {
  chat: ['chan', 'channel', 'card', 'picture', 'lane', 'lanes', 'deliver', 'inbox'],
  people: ['team', 'languages', 'membership', 'web', 'classroom'],
  store: ['audit', 'format', 'data', 'store', 'write'],
}

const openStates: readonly Message['state'][] = ['waiting', 'queued', 'running']

/** Resolves the open incidents, deletes the cluster's records, closes open chat messages and resets the known nodes. */
export async function forgetLab({ runtime, services, clusters }: ProcessContext): Promise<void> {
  const text = strings[runtime.labLanguage?.read() ?? 'en'].common.labReset
  for (const { id } of await services.incidents.list({ live: true })) {
    await services.incidents.act(id, { kind: 'resolve', by: 'web:lab', text }, {})
  }

  await deleteRecords(runtime)
  await closeOpenCards(runtime)

  // Point the client at the first host again, as the new worker will be. Hosts that aren't in a cluster each only
  // report on themselves.
  for (const [cluster, known] of runtime.nodes) {
    known.learn([])
    const status = clusters.get(cluster).clusterStatus({ prefer: services.hosts[0]!.name })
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
  // Stop monitoring the deleted records, or they would be reported as lost.
  recordCrypto.monitor.clear()
}

/** Marks the chat messages of deleted jobs and confirmations as ended by the reset. Nothing else would update them. */
async function closeOpenCards({ queueRedis, prefix, cards, outbox }: Runtime): Promise<void> {
  for await (const { id: key } of scanKeys(queueRedis, `${prefix}:card:`, 'hash')) {
    const card = await cards.get(key)
    if (!card || card.student !== undefined || card.message.event) continue

    const { state, title, actions = [] } = card.message
    const isUnderWay = openStates.includes(state) && !asksBack(card.message)
    const isOpen = isUnderWay || actions.some(({ id }) => id === 'confirm')
    if (!isOpen) continue

    // Drop the card's offer and the fields that track its delivery. Of its message, keep only the title.
    const { version, sent, posted, posting, wasThrottled, replaced, attached, offer, ...content } = card
    const text = strings[card.language ?? 'en'].common.labReset
    await outbox.put({ ...content, message: { title, state: 'warning', text } })
  }
}
