/**
 * Describes what `cluster shutdown` will do to Quorum itself, for the command's confirmation message.
 *
 * Quorum may be running on a node or in a guest of the cluster that it shuts down. It then has to come back
 * automatically, so that it can start the other guests. We therefore warn if its guest doesn't have `onboot` set, is
 * managed by HA, or has a disk on the cluster's own Ceph.
 */
import { isOnOwnCeph } from '../../../cluster/ceph/read.ts'
import { storagesInUse } from '../../../cluster/guests/config/parse.ts'
import type { BotLocation } from '../../../cluster/hosts/own-place.ts'
import { listAbsentNodes } from '../../../core/evidence/node-liveness.ts'
import type { Guest, Proxmox, Resources } from '../../../proxmox/port.ts'
import type { TranslateInPlan } from './plan-texts.ts'

export interface OwnShutdownNotice {
  /** Where Quorum runs and what happens to it. Undefined unless we found it on an online node of the cluster. */
  text?: string
  warnings: string[]
}

export async function describeOwnShutdown(
  { proxmox, translate, signal }: { proxmox: Proxmox; translate: TranslateInPlan; signal: AbortSignal },
  location: BotLocation,
  { nodes }: Resources,
): Promise<OwnShutdownNotice> {
  if (location.kind === 'not-found') return { warnings: [translate('ownNotStated')] }
  // quorum.yaml says where Quorum runs (`stated`), but we can't find that place running in the cluster.
  if (location.kind === 'unknown') return { warnings: [translate('ownMissing', { place: location.stated })] }
  if (listAbsentNodes(nodes).includes(location.node))
    return { warnings: [translate('ownMissing', { place: location.node })] }
  if (location.kind === 'node') return { text: translate('ownNode', { node: location.node }), warnings: [] }

  const { guest } = location
  const values = { name: guest.name, vmid: guest.vmid, node: guest.node }
  const risks = await readRisks(proxmox, guest, signal)
  return { text: translate('ownGuest', values), warnings: risks.map((risk) => translate(risk, values)) }
}

type OwnRisk = 'ownNoBoot' | 'ownInHa' | 'ownOnCeph'

async function readRisks(proxmox: Proxmox, guest: Guest, signal: AbortSignal): Promise<OwnRisk[]> {
  const [config, storages] = await Promise.all([
    proxmox.guestConfig(guest, { signal }),
    proxmox.storageConfig({ signal }),
  ])
  const cephStorages = storages.filter(isOnOwnCeph).map(({ storage }) => storage)

  const risks: OwnRisk[] = []
  if (config.onboot !== '1') risks.push('ownNoBoot')
  if (guest.haState !== undefined && guest.haState !== 'ignored') risks.push('ownInHa')
  if (storagesInUse(config).some(({ storage }) => cephStorages.includes(storage))) risks.push('ownOnCeph')
  return risks
}
