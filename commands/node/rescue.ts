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
import { defineTexts } from '../../src/core/language.ts'
import { readPermissions } from '../../src/core/permissions.ts'
import { arg, GiB } from '../../src/core/values/args.ts'
import { wholeNode } from '../../src/core/work/subjects.ts'
import type { Guest, Node } from '../../src/proxmox/port.ts'
import nodeRescue from '../../workers/nodes/node-rescue.ts'

/** How many guests to move at a time, so that their `mv` commands fit in one message on every chat platform. */
const maxGuestCount = 15

const text = defineTexts({
  en: {
    summary: 'Move the guests on shared storage from a dead node to another',
    act: 'Rescue guests of [a node]',
    args: {
      node: 'The dead node',
      target: 'The node that takes them. Default: the one with the most free memory',
      guests: 'Only these: 100,101. Default: all without HA',
    },
    strings: {
      title: 'Move guests from the dead node {node} to {target}',
      shared: '→ {target}, disks on {storages}',
      copy: '→ {target}, from a copy on {storages}: what was written since its last sync is lost',
      how: 'How',
      howText:
        'The API cannot do this. You get lines to run as root on {target}. Quorum then checks which guests can start there.',
      risk: 'Confirm only if you have seen that the power of {node} is off. If only its network has failed, its guests still run, and a second copy destroys their data.',
      noDisks: 'Not moved, because {target} sees none of their disks: {guests}. See: backup list {first}',
      disksUnread: 'Not moved: {guests}. Their disks may be on storages that cannot be read: {storages}.',
      more: '{count} more guests can follow afterwards: node rescue {node}',
    },
    errors: {
      'rescue-online': {
        says: 'Node {node} is online, so its guests can migrate normally.',
        hint: '{next}',
      },
      'rescue-no-quorum': { says: 'Without quorum no guest can change its node.', hint: 'node recover {node}' },
      'rescue-nothing': { says: 'Node {node} has no guests without HA.', hint: 'node recover {node}' },
      'rescue-other-guest': { says: '{name} is not on {node}, or HA manages it.', hint: 'why {guest}' },
      'rescue-closed-target': {
        says: 'Every online node is in maintenance mode or not ready for HA. To use one all the same, name it.',
        hint: 'node rescue {node} target:{target}',
      },
      'rescue-no-disks': {
        says: '{target} sees no disk of {guests}. Choose a target that has their storage, or restore them from a backup.',
        hint: 'backup list {first}',
      },
    },
  },
  es: {
    summary: 'Pasar los guests en almacenamiento compartido de un nodo caído a otro',
    act: 'Rescatar guests',
    args: {
      node: 'El nodo caído',
      target: 'El nodo que los recibe. Por defecto: el que tiene más memoria libre',
      guests: 'Solo estos: 100,101. Por defecto: todos los que no tienen HA',
    },
    strings: {
      title: 'Pasar guests del nodo caído {node} a {target}',
      shared: '→ {target}, discos en {storages}',
      copy: '→ {target}, desde una copia en {storages}: se pierde lo escrito desde su última sincronización',
      how: 'Cómo',
      howText:
        'La API no puede hacerlo. Recibes líneas para ejecutar como root en {target}. Después Quorum revisa qué guests pueden iniciar allí.',
      risk: 'Confirma solo si viste que {node} no tiene energía. Si solo falla su red, sus guests siguen en ejecución, y una segunda copia destruye sus datos.',
      noDisks: 'Sin mover, porque {target} no ve ninguno de sus discos: {guests}. Mira: backup list {first}',
      disksUnread: 'Sin mover: {guests}. Sus discos pueden estar en almacenamientos que no se pueden leer: {storages}.',
      more: 'Después pueden seguir {count} guests más: node rescue {node}',
    },
    errors: {
      'rescue-online': 'El nodo {node} está en línea, así que sus guests pueden migrar normalmente.',
      'rescue-no-quorum': 'Sin quórum ningún guest puede cambiar de nodo.',
      'rescue-nothing': 'El nodo {node} no tiene guests sin HA.',
      'rescue-other-guest': '{name} no está en {node}, o tiene HA.',
      'rescue-closed-target':
        'Todos los nodos en línea están en modo de mantenimiento o no están listos para HA. Para usar uno de todos modos, indícalo.',
      'rescue-no-disks':
        '{target} no ve ningún disco de {guests}. Elige un destino que tenga su almacenamiento, o restáuralos de un respaldo.',
    },
  },
})

type CommandError = UserErrorFactory<typeof text.en.errors>

export default defineCommand({
  aliases: { es: ['rescatar'] },
  role: 'admin',
  risk: 'endangers',
  subjects: wholeNode,
  // A rescue is urgent, so it waits for no other commands than these.
  waitsOnlyFor: ['node shutdown', 'node rescue'],
  // The user has to run the `mv` commands, so the job can't be scheduled for later.
  needsPerson: true,
  permissions: [readPermissions.cluster, readPermissions.nodes, readPermissions.guests, readPermissions.storages],
  workers: [nodeRescue],
  args: z.object({ node: arg.node(), target: arg.node().optional(), guests: arg.text().optional() }),
  positionals: ['node', 'target'],
  text,
  phrases: {
    en: ['rescue (|the vms of) {node}'],
    es: ['rescatar las máquinas de {node}'],
  },
  examples: [{ input: 'node rescue pve1', refuses: 'rescue-online' }],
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
