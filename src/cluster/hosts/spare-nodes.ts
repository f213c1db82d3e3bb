/**
 * Identifies nodes that are powered off on purpose ("spares"), so that our messages don't warn about them.
 *
 * To Proxmox, a spare looks just like a crashed node. Users mark the difference by giving the node a maintenance
 * window. We only honor that while the cluster can do without the node: no guest needs it, and quorum would survive one
 * more failure. If we can't verify this, the node is treated as an ordinary offline node.
 */

import { withHiddenLists } from '../../core/evidence/hidden-lists.ts'
import { listAbsentNodes } from '../../core/evidence/node-liveness.ts'
import type { Field } from '../../core/message.ts'
import { bestEffort } from '../../core/observed.ts'
import type { Strings } from '../../core/ports.ts'
import type { Services } from '../../core/services.ts'
import type { CallOptions } from '../../proxmox/http/call-options.ts'
import type { Proxmox, Resources } from '../../proxmox/port.ts'
import { storageLabel } from '../storage/volumes.ts'
import { computeQuorum, type Voters } from './quorum.ts'
import { readVoters } from './voters.ts'

export type WindowSource = Pick<Services['oncall'], 'windows' | 'now'>

interface Sources extends Pick<CallOptions, 'signal'> {
  proxmox: Proxmox
  services: { oncall: WindowSource }
  cluster: string
}

/**
 * Returns the names of the spare nodes. Never rejects, and only queries Proxmox while some node has an active window.
 */
export const readSpareNodes = (sources: Sources): Promise<string[]> =>
  bestEffort(findSpareNodes(sources), 'cards then warn of every offline node', [])

async function findSpareNodes({ proxmox, services: { oncall }, cluster, signal }: Sources): Promise<string[]> {
  const windows = await oncall.windows()
  const now = oncall.now()
  const nodesInWindow = windows
    .filter((window) => window.cluster === cluster && window.from <= now && now < window.until)
    .flatMap(({ node }) => node ?? [])
  if (nodesInWindow.length === 0) return []

  const options = signal ? { signal } : {}
  const [resources, voters] = await Promise.all([
    // The wrapper sets `hidden` on the result if our API token can't see everything, such as some guests.
    withHiddenLists(proxmox, () => {}).resources(options),
    readVoters(proxmox, options),
  ])
  return listUnneededNodes(resources, voters).filter((node) => nodesInWindow.includes(node))
}

/** Returns the offline nodes that the cluster can do without. Empty if quorum has no margin or guests may be hidden. */
function listUnneededNodes({ nodes, guests, hidden = [] }: Resources, voters: Voters): string[] {
  const { quorate, margin = 0 } = computeQuorum(voters)
  if (!quorate || margin === 0 || hidden.some(({ list }) => list === 'guests')) return []

  // A guest in `recovery` has found no node yet, so it may be waiting for any of the offline ones.
  if (guests.some(({ haState }) => haState === 'recovery')) return []

  // Proxmox doesn't say whether an offline node's guests were running, so any guest other than a template needs its
  // node.
  return listAbsentNodes(nodes).filter((name) => !guests.some(({ node, template }) => node === name && !template))
}

export const withoutSpares = <Node extends { name: string }>(
  nodes: readonly Node[],
  spares: readonly string[],
): Node[] => nodes.filter(({ name }) => !spares.includes(name))

export const listSpareFields = (spares: readonly string[], { hosts }: Strings): Field[] =>
  spares.length === 0 ? [] : [{ name: hosts.spare.label, value: spares.join(', '), tone: 'off' }]

/**
 * Returns whether all these storages, identified by `storageLabel`, are local to spare nodes. Listings still mention
 * such storages, but don't warn about them.
 */
export const areOnSpares = (
  labels: readonly string[],
  { storages }: Pick<Resources, 'storages'>,
  spares: readonly string[],
): boolean =>
  labels.every((label) =>
    storages.some((storage) => !storage.shared && spares.includes(storage.node) && storageLabel(storage) === label),
  )
