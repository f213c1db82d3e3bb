/**
 * Converts what earlier releases left out of their incidents: why a guest can't fail over, and from when on a node that
 * comes back gets a verdict.
 */
import type { Conversion, StoreContext } from '../migration.ts'
import { rewriteHash } from '../rewrite.ts'
import { scanKeys } from '../scan.ts'

interface StoredIncident {
  cluster: string
  lastAt: string
  problems: { over?: string }[]
  affected: StoredGuest[]
}

interface StoredGuest {
  guest: string
  node?: string
  failover?: object
  /** Up to 0.5.0, this said that HA can't start the guest on another node, but not why. */
  isTied?: boolean
}

export async function* findIncidents({ redis, prefix, recordCrypto }: StoreContext): AsyncGenerator<Conversion> {
  const lastEventMsByCluster = new Map<string, number>()
  for await (const { key, id } of scanKeys(redis, `${prefix}:incidents:one:`, 'hash')) {
    const sealed = (await redis.hget(key, 'sealed')) ?? ''
    const incident = recordCrypto.verify('incident', id, sealed) as Partial<StoredIncident> | undefined
    const { cluster, lastAt, problems = [], affected = [] } = incident ?? {}
    if (cluster === undefined || lastAt === undefined) continue

    const timesMs = [lastAt, ...problems.flatMap(({ over }) => over ?? [])].map((at) => Date.parse(at))
    lastEventMsByCluster.set(cluster, Math.max(lastEventMsByCluster.get(cluster) ?? 0, ...timesMs))
    if (affected.every(({ isTied }) => isTied === undefined)) continue

    const set = { sealed: recordCrypto.wrap('incident', id, { ...incident, affected: affected.map(convertGuest) }) }
    yield { kind: 'incident', id, apply: () => rewriteHash(redis, key, { onlyIf: ['sealed', sealed], set }) }
  }

  // A release without verdicts didn't store this time. Without it, we would post a verdict in every old incident.
  for (const [cluster, lastEventMs] of lastEventMsByCluster) {
    const key = `${prefix}:incidents:verdicts-since:${cluster}`
    const apply = () => redis.set(key, Math.ceil(lastEventMs / 1000), 'NX')
    if ((await redis.exists(key)) === 0) yield { kind: 'verdict-start', id: cluster, apply }
  }
}

/** Replaces `isTied` with the prediction that the guest stays down, and a blocker that applies to every node. */
function convertGuest({ isTied, ...guest }: StoredGuest): StoredGuest {
  if (!isTied || guest.failover || guest.node === undefined) return guest

  const vmid = guest.guest.split(':')[1]
  const blocker = { code: 'ha-local-disk', values: { key: `${vmid}.conf`, storage: '', nodes: '' } }
  const recovery = { outcome: 'down', code: 'local-disk' }
  return { ...guest, failover: { node: guest.node, startBlockers: [blocker], recovery } }
}
