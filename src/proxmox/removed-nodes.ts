/**
 * Hides nodes that have been removed from the cluster from both forms of the HA status, `haStatus` and `managerStatus`.
 *
 * The HA manager keeps listing a removed node for another hour, as `gone` and with a dead LRM (its local HA service).
 * Callers would mistake that for a failure. We already know the members from the cluster status, so filtering needs no
 * extra request.
 *
 * A removed node stays listed while HA still has a guest assigned to it, because nothing will start that guest.
 */
import { judgeLrm } from '../core/evidence/ha-protection.ts'
import type { haReads } from './calls/ha.ts'

type HaReads = ReturnType<typeof haReads>

export function withoutRemovedNodes(reads: HaReads, getMembers: () => Promise<readonly string[] | 'unknown'>): HaReads {
  /** Returns the unresponsive nodes that have no HA guests and are known not to be cluster members. */
  async function listRemoved(silentNodes: string[], guests: readonly { node?: string }[]): Promise<string[]> {
    const emptyNodes = silentNodes.filter((name) => !guests.some(({ node }) => node === name))
    if (emptyNodes.length === 0) return []

    const members = await getMembers()
    return members === 'unknown' ? [] : emptyNodes.filter((name) => !members.includes(name))
  }

  return {
    ...reads,

    async haStatus(options) {
      const entries = await reads.haStatus(options)
      // The status has one `lrm` row for each node, and one `service` row for each HA guest.
      const silentLrms = entries.filter((entry) => entry.type === 'lrm' && judgeLrm(entry).verdict !== 'alive')
      const silentNodes = silentLrms.map(({ node }) => node)
      const guests = entries.filter(({ type }) => type === 'service')

      const removed = await listRemoved(silentNodes, guests)
      return entries.filter(({ type, node }) => type !== 'lrm' || !removed.includes(node))
    },

    async managerStatus(options) {
      const status = await reads.managerStatus(options)
      const silentNodes = Object.keys(status.nodes).filter((name) => status.nodes[name] !== 'online')

      for (const name of await listRemoved(silentNodes, Object.values(status.services))) {
        delete status.nodes[name]
        delete status.lrms[name]
      }
      return status
    },
  }
}
