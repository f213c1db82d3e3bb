/**
 * Finds the nodes that are booting, for cards that would otherwise call them broken.
 *
 * A command has not seen the node go down, so it needs a short uptime without a finished `startall`. A cluster whose
 * nodes have all run for a while costs no request.
 */
import { isRecentBoot, judgeBoot, type OpenBoot } from '../../core/evidence/node-boot.ts'
import { hasQuorum, isUp } from '../../core/evidence/node-liveness.ts'
import { defineTexts, interpolate, type Language } from '../../core/language.ts'
import type { Field } from '../../core/message.ts'
import { bestEffort } from '../../core/observed.ts'
import { requestEach } from '../../core/parallel.ts'
import type { Strings } from '../../core/ports.ts'
import type { Node, Proxmox } from '../../proxmox/port.ts'
import { outlookFields } from '../ha/prediction/outlook.ts'
import { askNode } from '../hosts/node-probe.ts'
import { readBootProgress } from './boot.ts'

/** The cluster's list has uptimes up to this late. */
const uptimeLagSeconds = 15

export type BootingNodes = ReadonlyMap<string, OpenBoot>

/** A boot that has stalled, or waits for quorum, is left out: it does not end by itself. */
export async function readBootingNodes(proxmox: Proxmox, nodes: readonly Node[]): Promise<BootingNodes> {
  const young = nodes.filter((node) => isUp(node) && node.uptime > 0 && isRecentBoot(node.uptime))
  if (young.length === 0) return new Map()
  return bestEffort(readOpenBoots(proxmox, young), 'the card then shows what is wrong with the nodes', new Map())
}

async function readOpenBoots(proxmox: Proxmox, nodes: readonly Node[]): Promise<BootingNodes> {
  const boots = new Map<string, OpenBoot>()
  const [status, tasks] = await Promise.all([proxmox.clusterStatus(), proxmox.clusterTasks()])
  const clockNode = status.members.find(({ local }) => local)
  if (!hasQuorum(status) || !clockNode) return boots

  const nowSeconds = await proxmox.nodeTime(clockNode.name)
  await requestEach(nodes, async ({ name: node, uptime }) => {
    const bootedAtSeconds = nowSeconds - uptime - uptimeLagSeconds
    if (judgeBoot({ seen: { node, bootedAtSeconds, nowSeconds, haEntries: [], tasks } }).verdict !== 'booting') return

    // A booting node refuses connections. One that is silent may have failed again.
    if ((await askNode(proxmox, node, { wait: 'probe' })).api === 'silent') return

    // The cluster's list has only the last tasks, so the node itself decides.
    const boot = await readBootProgress(proxmox, node)
    if (boot.verdict === 'booting') boots.set(node, boot)
  })
  return boots
}

/** Leaves out the LRMs that have not started yet, which Proxmox calls dead. */
export const withoutAwaitedLrms = <Entry extends { type: string; node: string }>(
  entries: readonly Entry[],
  boots: BootingNodes,
): Entry[] => entries.filter(({ type, node }) => type !== 'lrm' || !boots.has(node))

const texts = defineTexts({
  en: {
    next: 'At the end of its boot, {node} starts the guests with `onboot`, and HA those that it is to keep running.',
    action: 'Wait, and ask again in a minute.',
  },
  es: {
    next: 'Al final de su arranque, {node} inicia los guests con `onboot`, y HA los que debe mantener en ejecución.',
    action: 'Espera y pregunta otra vez en un minuto.',
  },
})

export function listBootOutlook(
  node: string,
  { strings, language }: { strings: Strings; language: Language },
): Field[] {
  const { next, action } = texts[language]
  return outlookFields({ broken: '', next: interpolate(next, { node }), action, commands: [] }, strings)
}
