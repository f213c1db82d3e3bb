/**
 * Health check: finds guests that Proxmox's high availability (HA) could not recover if their node failed.
 *
 * HA chooses the new node without asking whether the guest can start there. A VM with a disk on a local storage
 * therefore looks protected until its node fails. So each guest is checked against the nodes that its rules would
 * select. The check also reports what stops HA as a whole: no working manager, a dead agent (LRM) on a node, or HA
 * being disarmed. And it reports a failover that no longer fits in memory, which HA's default scheduler does not look at.
 */
import { parseConfig } from '../../../cluster/guests/config/parse.ts'
import { diskContent, storagesFor } from '../../../cluster/guests/create/choose-storage.ts'
import { guestTitle } from '../../../cluster/guests/guest.ts'
import { sidOf } from '../../../cluster/guests/ha-state.ts'
import { receivingNodes } from '../../../cluster/guests/receiving-nodes.ts'
import { findStartBlockers, type StartBlocker } from '../../../cluster/guests/start-blockers.ts'
import { readStartFacts } from '../../../cluster/guests/start-facts.ts'
import { type Affinities, preferredNodes, toAffinities } from '../../../cluster/ha/affinity.ts'
import { readCapacityFacts } from '../../../cluster/ha/capacity/facts.ts'
import { findWorstOverfill, mayOverfill } from '../../../cluster/ha/capacity/node-loss.ts'
import { findUnknownReason, listGuestsWithGap } from '../../../cluster/ha/describe-protection.ts'
import { judgeHa } from '../../../core/evidence/ha-protection.ts'
import { listAbsentNodes } from '../../../core/evidence/node-liveness.ts'
import { hasSecondNode } from '../../../core/evidence/second-node.ts'
import { observe } from '../../../core/observed.ts'
import { formatSize } from '../../../core/values/args.ts'
import type { Proxmox, Resources, StorageOnNode } from '../../../proxmox/port.ts'
import {
  type Check,
  type CheckContext,
  defineFindingKind,
  finding,
  findingWithFix,
  type InspectedGuest,
  type Result,
} from '../check.ts'
import { unknown } from '../unknown.ts'

const localDisk = defineFindingKind({
  id: 'ha-local-disk',
  severity: 'warning',
  en: {
    says: 'HA could not start {guest} on another node: {key} is on the local storage {source}.',
    button: 'Move disk',
    advice: 'Move the disk to a shared storage, or replicate it with ZFS.',
  },
  es: {
    says: 'HA no podría iniciar {guest} en otro nodo: {key} está en el almacenamiento local {source}.',
    button: 'Mover disco',
    advice: 'Mueve el disco a un almacenamiento compartido, o replícalo con ZFS.',
  },
})
const blocked = defineFindingKind({
  id: 'ha-blocked',
  severity: 'warning',
  en: {
    says: 'HA could not start {guest} on {nodes}: {part} is not available there.',
    button: 'Eject',
    advice: 'Details: `/pve impact {node}`',
  },
  es: {
    says: 'HA no podría iniciar {guest} en {nodes}: {part} no está disponible allí.',
    button: 'Expulsar',
    advice: 'Detalles: `/pve impact {node}`',
  },
})
const pinned = defineFindingKind({
  id: 'ha-pinned',
  severity: 'notice',
  en: { says: 'HA may run {guest} only on {node}.', advice: 'Add another node to its group: `/pve ha groups`' },
  es: { says: 'HA solo puede ejecutar {guest} en {node}.', advice: 'Agrega otro nodo a su grupo: `/pve ha groups`' },
})
const overfills = defineFindingKind({
  id: 'ha-overfills',
  severity: 'warning',
  mayBeIntended: true,
  en: {
    says: 'If {node} fails, HA puts {missing} more on {target} than it has free in memory.',
    button: 'If it fails',
  },
  es: {
    says: 'Si falla {node}, HA pone en {target} {missing} más de lo que tiene libre en memoria.',
    button: 'Si falla',
  },
})
const noManager = defineFindingKind({
  id: 'ha-no-manager',
  severity: 'warning',
  isPostedElsewhere: true,
  en: { says: 'HA has no working manager, so it recovers nothing.', advice: 'Details: `/pve ha status`' },
  es: { says: 'HA no tiene un gestor que funcione, así que no recupera nada.', advice: 'Detalles: `/pve ha status`' },
})
export const deadLrm = defineFindingKind({
  id: 'ha-dead-lrm',
  severity: 'warning',
  isPostedElsewhere: true,
  en: { says: 'HA starts nothing on {node}: its HA service does not work.', advice: 'Details: `/pve ha status`' },
  es: { says: 'HA no inicia nada en {node}: su servicio de HA no funciona.', advice: 'Detalles: `/pve ha status`' },
})
const disarmed = defineFindingKind({
  id: 'ha-disarmed',
  severity: 'warning',
  isPostedElsewhere: true,
  en: { says: 'HA is disarmed, so it recovers nothing.', advice: 'Details: `/pve ha status`' },
  es: { says: 'HA está desarmada, así que no recupera nada.', advice: 'Detalles: `/pve ha status`' },
})
const inError = defineFindingKind({
  id: 'ha-error',
  severity: 'warning',
  isPostedElsewhere: true,
  en: { says: 'HA does nothing for {count} guests in the state "error".', advice: 'Details: `/pve ha status`' },
  es: { says: 'HA no hace nada por {count} guests en el estado «error».', advice: 'Detalles: `/pve ha status`' },
})

const maxNamedNodes = 4

export const ha: Check = {
  id: 'ha',
  title: { en: 'HA', es: 'HA' },
  kinds: [localDisk, blocked, pinned, overfills, noManager, deadLrm, disarmed, inError],
  async checkCluster(context) {
    const { proxmox, cluster, resources, signal } = context
    const [entries, results] = await Promise.all([proxmox.haStatus({ signal }), checkMemory(context)])
    const verdict = judgeHa(entries, listAbsentNodes(resources.nodes))

    for (const [gap, kind] of [
      ['no-manager', noManager],
      ['disarmed', disarmed],
      ['error', inError],
    ] as const) {
      const count = listGuestsWithGap(verdict, gap).length
      if (count > 0) results.push(finding(kind, cluster, { count }))
    }
    for (const [node, lrm] of verdict.lrms) {
      if (lrm.verdict === 'dead') results.push(finding(deadLrm, node, { node }))
    }

    const reason = findUnknownReason(verdict)
    if (reason) results.push(unknown(reason.kind, cluster, reason.detail))
    return results
  },
  async checkGuests({ proxmox, resources, signal }, guests) {
    const managed = guests.filter(({ guest: { haState } }) => haState && !['ignored', 'disabled'].includes(haState))
    if (managed.length === 0 || !hasSecondNode(resources.nodes)) return []

    const facts = await readStartFacts(
      proxmox,
      managed.map(({ config }) => config),
      signal,
    )
    const affinities = await readGuestAffinities(proxmox, signal)
    const manager = await proxmox.managerStatus({ signal })
    const receiving = receivingNodes({ nodes: resources.nodes, manager })

    return managed.flatMap((inspected) => {
      const { guest, config } = inspected
      const otherNodes = resources.nodes.map(({ name }) => name).filter((name) => name !== guest.node)
      // HA chooses among these without asking whether the guest can start there.
      const targets = preferredNodes(affinities, sidOf(guest), otherNodes)
      if (targets.length === 0)
        return finding(pinned, guest.vmid, { guest: guestTitle(guest), name: guest.name, node: guest.node })

      // While the preferred nodes are offline or in maintenance mode, HA takes the next ones.
      const receivingNow = otherNodes.filter((name) => receiving.includes(name))
      const possibleTargets = new Set([...targets, ...preferredNodes(affinities, sidOf(guest), receivingNow)])
      return findStartBlockers(guest, config, facts, [...possibleTargets]).map((blocker) =>
        describeBlocker(blocker, inspected, resources),
      )
    })
  },
}

async function checkMemory({ proxmox, cluster, resources, signal }: CheckContext): Promise<Result[]> {
  if (!mayOverfill(resources)) return []

  const facts = await observe(readCapacityFacts(proxmox, [], signal))
  if (!facts.isKnown) return [unknown(facts.reason.kind, cluster, facts.reason.detail)]

  const overfill = findWorstOverfill(facts.value)
  if (!overfill) {
    const { votesUnread } = facts.value.model
    return votesUnread ? [unknown(votesUnread.kind, cluster, votesUnread.detail)] : []
  }

  // The subject is the cluster, so that the finding is not new, and stays hidden, when another node becomes the worst.
  const { node, target, missingBytes } = overfill
  return [findingWithFix(overfills, cluster, { node, target, missing: formatSize(missingBytes) }, `impact ${node}`)]
}

/** Before Proxmox VE 9, each guest's resource names its group. */
async function readGuestAffinities(proxmox: Proxmox, signal: AbortSignal): Promise<Affinities> {
  const definitions = await proxmox.haAffinities({ signal })
  return toAffinities({ ...definitions, managed: definitions.groups ? await proxmox.haResources({ signal }) : [] })
}

function describeBlocker(
  { code, isLate, values: { key, storage: source, nodes } }: StartBlocker,
  inspected: InspectedGuest,
  resources: Resources,
): Result {
  const { vmid, name, node } = inspected.guest
  const subject = `${vmid}/${key}`
  const values = { guest: guestTitle(inspected.guest), name, node }
  if (code === 'ha-start-unknown') return unknown(isLate ? 'no-answer' : 'unread-placement', subject)

  if (code === 'ha-local-disk') {
    const result = finding(localDisk, subject, { ...values, key, source })
    const target = findMoveTarget(inspected, key, resources)
    return target ? { ...result, fix: `vm disk move ${vmid} ${key} storage:${target.storage}` } : result
  }

  const part = source === '' ? key : `${key} (${source})`
  const result = finding(blocked, subject, { ...values, part, nodes: nodes.split(', ', maxNamedNodes).join(', ') })
  return code === 'ha-cdrom' ? { ...result, fix: `vm cdrom ${vmid} eject drive:${key}` } : result
}

/** A shared storage with room that all nodes have, if Proxmox can move the disk as the guest is now. */
function findMoveTarget(
  { guest, config, snapshots }: InspectedGuest,
  key: string,
  { storages, nodes }: Resources,
): StorageOnNode | undefined {
  const { kind, bytes = 0 } = parseConfig(config).disks.find((disk) => disk.key === key)!
  const mustStopFirst = guest.status !== 'stopped' && (guest.kind === 'lxc' || kind === 'tpm')
  if (mustStopFirst || snapshots.length > 0) return undefined

  const isOnAllNodes = (name: string): boolean =>
    storages.filter(({ storage }) => storage === name).length === nodes.length
  return storagesFor(storages, guest.node, diskContent(guest.kind)).find(
    ({ storage, shared, total = 0, used = 0 }) => shared && total - used > bytes && isOnAllNodes(storage),
  )
}
