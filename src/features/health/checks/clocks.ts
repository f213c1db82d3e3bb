/**
 * Health check that finds nodes whose clock differs from the other nodes' clocks. It uses the same median and limit as
 * the `node check` command.
 *
 * That command reads all clocks at the same moment, but a background check sends its requests seconds apart. So we work
 * in two phases:
 *
 * 1. Read each node's clock once and compare it with our own. A slow response distorts this, so it only finds suspects.
 * 2. Read each suspect's clock again, between two readings of the reference node (the one with the median clock). Only
 *    report a difference that delays can't explain.
 */
import { areClocksApart } from '../../../cluster/nodes/node-check.ts'
import { clockOffsets } from '../../../cluster/nodes/node-facts.ts'
import { requestEach } from '../../../core/parallel.ts'
import { type Check, type CheckContext, defineFindingKind, findingWithFix, type Result } from '../check.ts'
import { unknown, unknownAfter } from '../unknown.ts'

const clocksApart = defineFindingKind({
  id: 'clock-apart',
  severity: 'warning',
  en: { says: 'The clocks of {node} and {reference} are at least {seconds} s apart.', button: 'Sync clock' },
  es: { says: 'Los relojes de {node} y {reference} difieren al menos {seconds} s.', button: 'Sincronizar reloj' },
})

/** If a comparison takes longer than this, it is too imprecise to show that two clocks agree. */
const maxComparisonMs = 5000

export const clocks: Check = {
  id: 'clocks',
  title: { en: 'Clocks', es: 'Relojes' },
  kinds: [clocksApart],
  async checkCluster(context) {
    const { proxmox, onlineNodes } = context
    if (onlineNodes.length < 2) return []

    const results: Result[] = []
    // How far each node's clock is ahead of ours.
    const offsetSecondsByNode: Record<string, number> = {}
    await requestEach(onlineNodes, async (node) => {
      try {
        offsetSecondsByNode[node] = (await proxmox.nodeTime(node)) - Date.now() / 1000
      } catch (error) {
        results.push(unknownAfter(error, node))
      }
    })

    const reference = chooseReference(offsetSecondsByNode)
    if (reference === undefined) return results

    for (const node of onlineNodes.filter((name) => name in offsetSecondsByNode)) {
      const isSuspect = areClocksApart(offsetSecondsByNode[node]! - offsetSecondsByNode[reference]!)
      if (isSuspect) results.push(...(await compareClocks(context, node, reference)))
    }
    return results
  },
}

/**
 * Returns the node with the median clock, or `undefined` if no clock could be read. Two nodes have no majority, so of
 * those we pick the one that is closer to our own clock.
 */
function chooseReference(offsetSecondsByNode: Record<string, number>): string | undefined {
  const nodes = Object.keys(offsetSecondsByNode)
  // `clockOffsets` converts the offsets from our clock into offsets from the median.
  const offsets = nodes.length > 2 ? clockOffsets([offsetSecondsByNode]) : offsetSecondsByNode
  return nodes.sort((a, b) => Math.abs(offsets[a]!) - Math.abs(offsets[b]!))[0]
}

async function compareClocks({ proxmox }: CheckContext, node: string, reference: string): Promise<Result[]> {
  try {
    const { before, time, after, tookMs } = await proxmox.nodeTimeBetween(node, reference)
    // If the clocks agree, `time` lies between the reference's two readings. Measure how far outside of them it is.
    const seconds = Math.max(time - after, before - time, 0)
    if (areClocksApart(seconds))
      return [findingWithFix(clocksApart, node, { node, reference, seconds }, `node sync-time ${node}`)]
    return tookMs > maxComparisonMs ? [unknown('no-answer', node)] : []
  } catch (error) {
    return [unknownAfter(error, node)]
  }
}
