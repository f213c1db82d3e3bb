/**
 * Health check: finds nodes whose clock differs from that of the others, by the median and the limit of `node check`.
 *
 * That command reads all clocks at the same moment, but a background round sends its requests seconds apart. So each
 * clock is first read once and compared with Quorum's own. A slow answer distorts that, so it only names suspects. A
 * suspect is read again between two readings of the median node, and only a difference that no delay explains counts.
 */
import { areClocksApart } from '../../../cluster/nodes/node-check.ts'
import { clockOffsets } from '../../../cluster/nodes/node-facts.ts'
import { requestEach } from '../../../core/parallel.ts'
import { type Check, type CheckContext, defineFindingKind, findingWithFix, type Result } from '../check.ts'
import { unknown, unknownAfter } from '../unknown.ts'

const apart = defineFindingKind({
  id: 'clock-apart',
  severity: 'warning',
  en: { says: 'The clocks of {node} and {reference} are at least {seconds} s apart.', button: 'Sync clock' },
  es: { says: 'Los relojes de {node} y {reference} difieren al menos {seconds} s.', button: 'Sincronizar reloj' },
})

/** A comparison that takes longer does not show that two clocks agree. */
const maxComparisonMs = 5000

export const clocks: Check = {
  id: 'clocks',
  title: { en: 'Clocks', es: 'Relojes' },
  kinds: [apart],
  async checkCluster(context) {
    const { proxmox, onlineNodes } = context
    if (onlineNodes.length < 2) return []

    const results: Result[] = []
    const leadSecondsByNode: Record<string, number> = {}
    await requestEach(onlineNodes, async (node) => {
      try {
        leadSecondsByNode[node] = (await proxmox.nodeTime(node)) - Date.now() / 1000
      } catch (error) {
        results.push(unknownAfter(error, node))
      }
    })

    const reference = chooseReference(leadSecondsByNode)
    if (reference === undefined) return results

    for (const node of onlineNodes.filter((name) => name in leadSecondsByNode)) {
      const isSuspect = areClocksApart(leadSecondsByNode[node]! - leadSecondsByNode[reference]!)
      if (isSuspect) results.push(...(await compareClocks(context, node, reference)))
    }
    return results
  },
}

/** The node with the median clock. Two nodes have no majority, so there it is the one that is closer to Quorum's clock. */
function chooseReference(leadSecondsByNode: Record<string, number>): string | undefined {
  const nodes = Object.keys(leadSecondsByNode)
  const offsets = nodes.length > 2 ? clockOffsets([leadSecondsByNode]) : leadSecondsByNode
  return nodes.sort((a, b) => Math.abs(offsets[a]!) - Math.abs(offsets[b]!))[0]
}

async function compareClocks({ proxmox }: CheckContext, node: string, reference: string): Promise<Result[]> {
  try {
    const { before, time, after, tookMs } = await proxmox.nodeTimeBetween(node, reference)
    const seconds = Math.max(time - after, before - time, 0)
    if (areClocksApart(seconds))
      return [findingWithFix(apart, node, { node, reference, seconds }, `node sync-time ${node}`)]
    return tookMs > maxComparisonMs ? [unknown('no-answer', node)] : []
  } catch (error) {
    return [unknownAfter(error, node)]
  }
}
