/**
 * The `vm clone` command, which clones a template, VM or container. workers/guests/vm-clone.ts does the cloning, and
 * chooses a VMID if the user didn't specify one.
 *
 * By default, a template gets a linked clone if its storage allows it. A linked clone shares the template's disks and
 * only stores its own changes, so it is quick to create but depends on the template. Any other guest always gets a full
 * clone, which copies the disks.
 *
 * Proxmox can only put a clone on another node if its disks are on shared storage.
 */

import { z } from 'zod'
import { parseFixedAddresses } from '../../src/cluster/guests/config/nics.ts'
import { parseConfig } from '../../src/cluster/guests/config/parse.ts'
import { byFreeMemory, chooseNode, isLargeEnough } from '../../src/cluster/guests/create/choose-node.ts'
import { shellNextVmid } from '../../src/cluster/guests/create/choose-vmid.ts'
import {
  describeClearedOnboot,
  nodesForClone,
  planClone,
  warnOfInheritedAddresses,
} from '../../src/cluster/guests/create/clone-plan.ts'
import { type ClosedNodes, listMostOpen, readClosedNodes } from '../../src/cluster/guests/create/closed-nodes.ts'
import { describeExistingGuest } from '../../src/cluster/guests/create/existing-guest.ts'
import { createNetworkTest, warnOfUnfitCards } from '../../src/cluster/guests/create/node-networks.ts'
import { type CurrentWork, placeGuest, readCurrentWork } from '../../src/cluster/guests/create/placement.ts'
import { type GuestFacts, readGuest } from '../../src/cluster/guests/guest.ts'
import { type CommonPlanContext, defineCommand, planJob } from '../../src/core/command.ts'
import { isUp } from '../../src/core/evidence/node-liveness.ts'
import { findNode } from '../../src/core/guests/find.ts'
import type { GuestPlacement } from '../../src/core/order.ts'
import { readPermissions } from '../../src/core/permissions.ts'
import { arg, MiB } from '../../src/core/values/args.ts'
import { newGuest } from '../../src/core/work/subjects.ts'
import vmClone from '../../workers/guests/vm-clone.ts'
import { examples, phrases, text } from './clone.text.ts'

export default defineCommand({
  role: 'operator',
  risk: 'changes',
  subjects: newGuest,
  // For a user whose role is limited to resource pools, both the source and the clone must be in those pools.
  pools: ['source', 'pool'],
  permissions: [readPermissions.guests, readPermissions.nodes, readPermissions.storages],
  workers: [vmClone],
  args: z.object({
    source: arg.guest(),
    name: arg.name(),
    node: arg.node().optional(),
    storage: arg.storage('images', 'rootdir').optional(),
    full: arg.boolean().optional(),
    vmid: arg.vmid().optional(),
    pool: arg.pool().optional(),
  }),
  positionals: ['source', 'name'],
  mainArguments: ['node', 'storage', 'full'],
  async describeForm({ values, proxmox, cluster, signal }) {
    if (values.source === undefined) return {}
    const source = await readGuest(proxmox, values.source, cluster, signal, values.node)
    return { choices: { node: nodesForClone(source, values.storage).map(({ name }) => name) } }
  },
  text,
  phrases,
  examples,
  // In a pasted block of commands, don't create a duplicate if the requested clone already exists.
  describeExisting: (context, typed) => describeExistingGuest(context, typed),
  async plan(context) {
    const { args, proxmox, cluster, translate, strings, signal } = context
    const source = await readGuest(proxmox, args.source, cluster, signal, args.node)
    const { guest } = source

    // "Closed" nodes are drained, in maintenance mode or not ready for HA. `work` says what other jobs are doing.
    const [closedNodes, work] = await Promise.all([readClosedNodes(context, source.nodes), readCurrentWork(context)])
    const placement = await placeClone(context, source, closedNodes, work)
    const wanted = { ...args, node: placement.nodes[0]! }
    const { order, plan, shellLine } = await planClone(context, source, wanted, { closed: closedNodes, placement })
    if (source.state.status === 'running') plan.warnings.push(translate('live', { name: guest.name }))
    // Warn about fixed IP addresses that the clone inherits, and about network interfaces that can't connect on its
    // node.
    plan.fields.push(
      ...warnOfInheritedAddresses(parseFixedAddresses(source.config), strings),
      ...(await warnOfUnfitCards(context, order.node, parseConfig(source.config).nics)),
      ...describeClearedOnboot(source, strings),
    )
    const shell = [shellLine]
    if (parseConfig(source.config).startsOnBoot) {
      shell.push(`${source.tool} set ${args.vmid ?? shellNextVmid} --onboot 0   # ${order.node}`)
    }

    const values = {
      what: translate(guest.kind === 'qemu' ? 'vm' : 'container'),
      source: guest.name,
      name: args.name,
      node: order.node,
    }
    return planJob(vmClone.job(order), {
      ...plan,
      title: translate(order.full ? 'fullTitle' : 'linkedTitle', values),
      running: translate('running', values),
      explain: {
        shell,
        clicks: [
          translate('clickSelect', { vmid: guest.vmid, name: guest.name, node: guest.node }),
          translate('clickTarget', values),
          order.full
            ? translate('clickFull', { storage: order.storage ?? translate('sameStorage') })
            : translate('clickLinked'),
          translate('clickClone'),
        ],
      },
    })
  },
})

/**
 * Chooses the node for the clone, which is the first of the returned `nodes`. Unless the user specified a node, we use
 * the source's. We only pick another suitable node if the source's node is closed or other jobs need it.
 */
async function placeClone(
  context: CommonPlanContext<{ node?: string | undefined; storage?: string | undefined }>,
  source: GuestFacts,
  closed: ClosedNodes,
  work: CurrentWork,
): Promise<Omit<GuestPlacement, 'name'>> {
  const { args, proxmox, cluster } = context
  const { node, cpus } = source.guest
  const memoryBytes = parseConfig(source.config).memoryMiB * MiB
  if (args.node !== undefined)
    return { nodes: [findNode(source.nodes, args.node, cluster).name], memoryBytes, prefers: 'usual' }

  const eligible = nodesForClone(source, args.storage)
  const hasNetworks = createNetworkTest(context, () => parseConfig(source.config).nics)
  const required = { cores: cpus, memoryBytes, hasNetworks }
  // The source's node is closed, so choose a node in the same way as for a new guest.
  if (closed.has(node))
    return (await chooseNode(proxmox, source, required, { given: undefined, eligible, cluster, closed, work }))
      .placement

  // Otherwise, prefer the source's node (`usual`), unless other jobs are about to fill its memory.
  const alternatives = eligible.filter((other) => isUp(other) && isLargeEnough(other, required)).sort(byFreeMemory)
  const placement = placeGuest(
    { nodes: listMostOpen([{ name: node }, ...alternatives], closed), memoryBytes, prefers: 'usual' },
    source,
    work,
  )
  const chosen = placement.nodes[0]!
  // Fall back to the source's node if the chosen one doesn't have the guest's networks.
  return chosen === node || (await hasNetworks(chosen)) ? placement : { ...placement, nodes: [node] }
}
