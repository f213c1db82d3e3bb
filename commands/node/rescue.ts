/**
 * The `node rescue` command, which moves the guests that aren't under HA from a dead node to another node.
 *
 * A guest belongs to the node whose directory under /etc/pve holds its configuration file. HA moves these files for its
 * own guests, but Proxmox has no API to move the others. So workers/nodes/node-rescue.ts shows `mv` commands for the
 * user to run.
 *
 * Proxmox can't read a guest's configuration while its node is down. We therefore pick the guests by the disk volumes
 * that the target can see, and the job checks each configuration after it has been moved.
 *
 * If the node is only cut off, its guests are still running and a second copy would destroy their disks. We reject the
 * command while the node still responds.
 */

import { z } from 'zod'
import {
  type ClosedNodes,
  findClosedNodes,
  openFirst,
  warnOfClosedNode,
} from '../../src/cluster/guests/create/closed-nodes.ts'
import { freeMemoryOf, readNodesWithoutCaches } from '../../src/cluster/guests/free-memory.ts'
import { guestTitle } from '../../src/cluster/guests/guest.ts'
import { findNamedGuests, type HaSnapshot, readHa } from '../../src/cluster/guests/ha-state.ts'
import { wordForNodes } from '../../src/cluster/guests/site-advice.ts'
import { moveConfigLine } from '../../src/cluster/guests/stranded/stranded.ts'
import {
  describeHeldGuests,
  findHeldGuests,
  refuseHeldGuests,
} from '../../src/cluster/nodes/maintenance/held-guests.ts'
import { isDiskContent } from '../../src/cluster/nodes/maintenance/stranded-disks.ts'
import { findStrandedGuests, refuseIfAnswering } from '../../src/cluster/nodes/membership/dead-nodes.ts'
import { readVolumes } from '../../src/cluster/storage/volumes.ts'
import { defineCommand, planJob } from '../../src/core/command.ts'
import { UserError, type UserErrorFactory } from '../../src/core/errors.ts'
import { isUp } from '../../src/core/evidence/node-liveness.ts'
import { findAnyNode, findNode } from '../../src/core/guests/find.ts'
import { readPermissions } from '../../src/core/permissions.ts'
import { arg, GiB } from '../../src/core/values/args.ts'
import { wholeNode } from '../../src/core/work/subjects.ts'
import type { Guest, Node } from '../../src/proxmox/port.ts'
import nodeRescue from '../../workers/nodes/node-rescue.ts'
import { examples, phrases, text } from './rescue.text.ts'

/** How many guests to move at a time, so that their `mv` commands fit in one message on every chat platform. */
const maxGuestCount = 15

type CommandError = UserErrorFactory<typeof text.en.errors>

export default defineCommand({
  role: 'admin',
  risk: 'endangers',
  subjects: wholeNode,
  // A rescue is urgent, so it waits for no other commands than these.
  waitsForCommands: { only: ['node shutdown', 'node rescue'] },
  permissions: [readPermissions.cluster, readPermissions.nodes, readPermissions.guests, readPermissions.storages],
  workers: [nodeRescue],
  args: z.object({ node: arg.node(), target: arg.node().optional(), guests: arg.text().optional() }),
  positionals: ['node', 'target'],
  text,
  phrases,
  examples,
  async plan({ args, proxmox, cluster, translate, strings, services, caller, signal, userError }) {
    const [snapshot, status, drains] = await Promise.all([
      readHa(proxmox, signal),
      proxmox.clusterStatus({ signal }),
      services.drains.list(cluster),
    ])

    const { name: node, online } = findAnyNode(status.members, args.node, cluster)
    if (online) {
      const canDrain = status.members.some((member) => member.online && member.name !== node)
      const next = canDrain ? `node drain ${node}` : 'node list'
      throw userError('rescue-online', { node, next, ...wordForNodes(status.members) })
    }
    if (!status.cluster?.quorate) throw userError('rescue-no-quorum', { node })

    // Select the guests. "Stranded" guests aren't under HA, so we can move them. "Held" guests are under HA but in a
    // state in which HA doesn't recover them, and the user has to change that state first.
    const heldGuests = findHeldGuests(snapshot, node)
    const namedGuests = args.guests === undefined ? undefined : findNamedGuests(snapshot, args.guests, cluster)
    const requestedGuests = namedGuests ?? findStrandedGuests(snapshot, node)
    const blockingGuests =
      requestedGuests.length === 0 ? heldGuests : heldGuests.filter(({ guest }) => requestedGuests.includes(guest))
    refuseHeldGuests(blockingGuests, node)
    if (requestedGuests.length === 0) throw userError('rescue-nothing', { node })
    refuseOtherGuests(snapshot, node, requestedGuests, userError)

    // Choose the target. A "closed" node is one that is drained, in maintenance mode or not ready for HA.
    const drainedNodes = drains.map((drain) => drain.node)
    const closed = findClosedNodes(snapshot, drainedNodes)
    // Count the memory of ZFS's cache as free when comparing the nodes.
    const wantedTarget = args.target ?? chooseTarget(await readNodesWithoutCaches(proxmox, snapshot), closed)
    const target = findNode(snapshot.nodes, wantedTarget, cluster).name
    const isClosedByHa = closed.has(target) && closed.get(target) !== 'drained'
    if (args.target === undefined && isClosedByHa) throw userError('rescue-closed-target', { node, target })

    // Only move the guests of which the target can see at least one disk.
    const storages = snapshot.storages.filter(
      (storage) => storage.node === target && storage.content.some(isDiskContent),
    )
    const [{ volumes, unread }] = await Promise.all([
      readVolumes(services.volumes(cluster), storages, { signal }),
      refuseIfAnswering(proxmox, [node], signal),
    ])
    const findDiskStorages = ({ vmid }: Guest): typeof storages =>
      volumes
        .filter(({ volume }) => volume.vmid === vmid && isDiskContent(volume.content))
        .map(({ storage }) => storage)

    const movable = requestedGuests.filter((guest) => findDiskStorages(guest).length > 0)
    const staying = requestedGuests.filter((guest) => !movable.includes(guest))
    // The placeholder values for the messages about guests that stay. Undefined if all of them can move.
    const stayingValues = staying[0] && { target, guests: staying.map(guestTitle).join(', '), first: staying[0].vmid }
    if (movable.length === 0 && unread.size > 0)
      throw new UserError('storages-unread', { storages: [...unread.keys()].join(', ') })
    if (movable.length === 0 && stayingValues) throw userError('rescue-no-disks', stayingValues)

    const guests = movable.slice(0, maxGuestCount)
    const warnings = [translate('risk', { node }), ...warnOfClosedNode(target, closed, strings)]
    if (stayingValues && unread.size === 0) warnings.push(translate('noDisks', stayingValues))
    if (stayingValues && unread.size > 0)
      warnings.push(translate('disksUnread', { ...stayingValues, storages: [...unread.keys()].sort().join(', ') }))
    if (movable.length > guests.length)
      warnings.push(translate('more', { node, count: movable.length - guests.length }))

    const describeRescue = (guest: Guest): string => {
      const diskStorages = findDiskStorages(guest)
      const names = [...new Set(diskStorages.map(({ storage }) => storage))].join(', ')
      const isAllShared = diskStorages.every(({ shared }) => shared)
      return translate(isAllShared ? 'shared' : 'copy', { target, storages: names })
    }

    return planJob(nodeRescue.job({ node, target, guests }), {
      title: translate('title', { node, target }),
      node: target,
      defaults: { target },
      fields: [
        ...guests.map((guest) => ({ name: guestTitle(guest), value: describeRescue(guest) })),
        ...describeHeldGuests(heldGuests, node, caller.language),
        { name: translate('how'), value: translate('howText', { target }) },
      ],
      warnings,
      explain: {
        shell: guests.map((guest) => moveConfigLine(guest, node, target)),
        clicks: [strings.ha.clicks.noClicks],
      },
    })
  },
})

/** Throws if one of the guests isn't on the dead node, or is managed by HA. */
function refuseOtherGuests(
  snapshot: HaSnapshot,
  node: string,
  wanted: readonly Guest[],
  userError: CommandError,
): void {
  const stranded = findStrandedGuests(snapshot, node)
  const otherGuest = wanted.find((guest) => !stranded.includes(guest))
  if (otherGuest) throw userError('rescue-other-guest', { name: guestTitle(otherGuest), node, guest: otherGuest.vmid })
}

/**
 * Picks the online node with the most free memory, preferring nodes that aren't closed. We compare whole GiB, because
 * the exact value changes every second and the user has to confirm the choice.
 */
function chooseTarget(nodes: readonly Node[], closed: ClosedNodes): string {
  const freeGib = (node: Node): number => Math.floor(freeMemoryOf(node) / GiB)
  const online = nodes.filter(isUp)
  online.sort((a, b) => freeGib(b) - freeGib(a) || a.name.localeCompare(b.name))
  return openFirst(online, closed)[0]?.name ?? ''
}
