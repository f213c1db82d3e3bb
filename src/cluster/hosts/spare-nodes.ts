/**
 * Knows which nodes are off on purpose ("spares"), so that no card warns of them.
 *
 * Proxmox lists a spare like a node that has crashed. People tell them apart with a maintenance window. That counts only
 * while the cluster can do without the node: no guest needs it, and quorum would survive one more failure. Whatever
 * cannot be read makes it an ordinary offline node again.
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

/** It never rejects, and asks Proxmox only while a node has a window. */
export const readSpareNodes = (sources: Sources): Promise<string[]> =>
  bestEffort(findSpareNodes(sources), 'cards then warn of every offline node', [])

async function findSpareNodes({ proxmox, services: { oncall }, cluster, signal }: Sources): Promise<string[]> {
  const windows = await oncall.windows()
  const now = oncall.now()
  const announced = windows
    .filter((window) => window.cluster === cluster && window.from <= now && now < window.until)
    .flatMap(({ node }) => node ?? [])
  if (announced.length === 0) return []

  const options = signal ? { signal } : {}
  const [resources, voters] = await Promise.all([
    withHiddenLists(proxmox, () => {}).resources(options),
    readVoters(proxmox, options),
  ])
  return listUnneededNodes(resources, voters).filter((node) => announced.includes(node))
}

function listUnneededNodes({ nodes, guests, hidden = [] }: Resources, voters: Voters): string[] {
  const { quorate, margin = 0 } = computeQuorum(voters)
  if (!quorate || margin === 0 || hidden.some(({ list }) => list === 'guests')) return []

  // HA has found no node for such a guest, so any that is off may be the one that it waits for.
  if (guests.some(({ haState }) => haState === 'recovery')) return []

  // Proxmox does not say whether a guest of an offline node was running, so each one counts.
  return listAbsentNodes(nodes).filter((name) => !guests.some(({ node, template }) => node === name && !template))
}

export const withoutSpares = <Node extends { name: string }>(
  nodes: readonly Node[],
  spares: readonly string[],
): Node[] => nodes.filter(({ name }) => !spares.includes(name))

export const listSpareFields = (spares: readonly string[], { hosts }: Strings): Field[] =>
  spares.length === 0 ? [] : [{ name: hosts.spare.label, value: spares.join(', '), tone: 'off' }]

/** Whether these storages, named by `storageLabel`, are all local to spares. A list still names them, but does not warn. */
export const areOnSpares = (
  labels: readonly string[],
  { storages }: Pick<Resources, 'storages'>,
  spares: readonly string[],
): boolean =>
  labels.every((label) =>
    storages.some((storage) => !storage.shared && spares.includes(storage.node) && storageLabel(storage) === label),
  )
